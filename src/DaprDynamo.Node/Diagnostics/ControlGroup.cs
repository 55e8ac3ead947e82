using System.Globalization;

namespace DaprDynamo.Node.Diagnostics;

/// <summary>
/// Reads the CPU and memory limits that Linux control groups (version 1 or 2) impose on this process, as in a container. A limit may be set
/// on any ancestor of the process's group, and the lowest one applies.
/// </summary>
/// <param name="rootFolder">The root of the file system. Tests pass another folder.</param>
internal sealed class ControlGroup(string rootFolder = "/")
{
    private static readonly string[] MemoryLimitFiles = ["memory.max", "memory.high", "memory.limit_in_bytes"];

    /// <summary>Returns the CPU quota and its usage counters; null if there is no quota, or if the system does not report it.</summary>
    internal CpuQuota? ReadCpuQuota() => FoldersOf("cpu").Select(ReadCpuQuota).MinBy(quota => quota?.Cores ?? double.MaxValue);

    /// <summary>
    /// Returns the lowest memory limit in bytes, or else the machine's memory; null if unknown. <c>memory.high</c> counts as a limit,
    /// because the kernel throttles a process that exceeds it.
    /// </summary>
    internal double? ReadMemoryLimitBytes()
    {
        var machineBytes = ReadCounter(ReadLines(rootFolder, "proc/meminfo"), "MemTotal:") * 1024;
        return FoldersOf("memory")
            .SelectMany(folder => MemoryLimitFiles.Select(file => ReadNumber(folder, file)))
            .Append(machineBytes)
            .Min();
    }

    /// <summary>Returns the CPU counters of the whole machine; null if the system does not report them.</summary>
    internal HostCpuTicks? ReadHostCpuTicks()
    {
        // The first line has the form "cpu USER NICE SYSTEM IDLE IOWAIT IRQ SOFTIRQ STEAL ...". The later fields are included in these.
        var line = ReadLines(rootFolder, "proc/stat").FirstOrDefault();
        var idle = ParseWord(line, 4) + ParseWord(line, 5);
        var total = Enumerable.Range(1, 8).Sum(wordIndex => ParseWord(line, wordIndex) ?? 0);
        return idle is null ? null : new HostCpuTicks(total - idle.Value, total);
    }

    private static CpuQuota? ReadCpuQuota(string folder)
    {
        var quota = ReadNumber(folder, "cpu.max") ?? ReadNumber(folder, "cpu.cfs_quota_us");
        var period = ReadNumber(folder, "cpu.max", wordIndex: 1) ?? ReadNumber(folder, "cpu.cfs_period_us");
        if (quota is not > 0 || period is not > 0)
        {
            return null;
        }

        var counters = ReadLines(folder, "cpu.stat");
        return new CpuQuota(quota.Value / period.Value, ReadCounter(counters, "nr_periods"), ReadCounter(counters, "nr_throttled"));
    }

    /// <summary>
    /// Lists the folders of the process's group for a controller, and then those of its ancestors. The innermost comes first, because of
    /// two groups with the same quota, it is the one that counts the throttling. Some folders may not exist, because a container can have
    /// its own group mounted as the root.
    /// </summary>
    private IEnumerable<string> FoldersOf(string controller)
    {
        // Each line has the form "ID:CONTROLLERS:PATH". The line of version 2 names no controllers.
        var groups = ReadLines(rootFolder, "proc/self/cgroup").Select(line => line.Split(':', 3))
            .Where(group => group.Length == 3).ToList();
        var version1 = groups.Find(group => group[1].Split(',').Contains(controller, StringComparer.Ordinal));
        if ((version1 ?? groups.Find(group => group[1].Length == 0)) is not [_, _, var path])
        {
            return [];
        }

        var mount = Path.Combine(rootFolder, "sys/fs/cgroup", version1 is null ? "" : controller);
        var segments = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        return Enumerable.Range(0, segments.Length + 1).Reverse().Select(depth => Path.Combine([mount, .. segments[..depth]]));
    }

    private static double? ReadNumber(string folder, string file, int wordIndex = 0) =>
        ParseWord(ReadLines(folder, file).FirstOrDefault(), wordIndex);

    private static double? ReadCounter(string[] lines, string name) =>
        ParseWord(Array.Find(lines, line => line.StartsWith(name + ' ', StringComparison.Ordinal)), wordIndex: 1);

    private static double? ParseWord(string? line, int wordIndex)
    {
        var word = line?.Split(' ', StringSplitOptions.RemoveEmptyEntries).ElementAtOrDefault(wordIndex);
        return long.TryParse(word, CultureInfo.InvariantCulture, out var number) ? number : null;
    }

    /// <summary>Reads a file; empty if it is missing or cannot be read.</summary>
    private static string[] ReadLines(string folder, string file)
    {
        var path = Path.Combine(folder, file);
        try
        {
            return File.Exists(path) ? File.ReadAllLines(path) : [];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}

/// <summary>A control group's CPU quota.</summary>
/// <param name="Cores">The quota, in cores.</param>
/// <param name="PeriodCount">The number of scheduling periods in which the group has run; null if unknown.</param>
/// <param name="ThrottledPeriodCount">The number of those periods in which the group exhausted its quota; null if unknown.</param>
internal sealed record CpuQuota(double Cores, double? PeriodCount, double? ThrottledPeriodCount);

/// <summary>The time of all processors since the machine started, in clock ticks.</summary>
internal sealed record HostCpuTicks(double Busy, double Total)
{
    /// <summary>Returns the busy share of the time since an earlier sample; null if no tick has passed.</summary>
    internal double? BusyShareSince(HostCpuTicks? earlier) =>
        Total > earlier?.Total ? Math.Clamp((Busy - earlier.Busy) / (Total - earlier.Total), 0, 1) : null;
}
