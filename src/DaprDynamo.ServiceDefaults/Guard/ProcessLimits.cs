using System.Runtime.InteropServices;

namespace DaprDynamo.ServiceDefaults.Guard;

/// <summary>
/// The memory and file descriptors available to this process. Other limits are derived from these, so that a process in a small container
/// rejects work instead of being killed.
/// </summary>
public static partial class ProcessLimits
{
    // The values of RLIMIT_NOFILE.
    private const int LinuxOpenFilesResource = 7;
    private const int MacOpenFilesResource = 8;

    /// <summary>The memory available to the managed heap, in bytes.</summary>
    public static long MemorySizeBytes { get; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>The maximum number of open files and sockets; null if there is no such limit, as on Windows.</summary>
    public static int? MaxOpenFiles { get; } = OperatingSystem.IsWindows() ? null : ReadMaxOpenFiles();

    /// <summary>Returns a fraction of the available memory, in bytes, capped at <paramref name="maxSizeBytes"/>.</summary>
    /// <param name="fraction">The fraction, between 0 and 1.</param>
    /// <param name="maxSizeBytes">The maximum result, in bytes.</param>
    public static long ShareOfMemory(double fraction, long maxSizeBytes) => Math.Min(maxSizeBytes, (long)(MemorySizeBytes * fraction));

    private static int? ReadMaxOpenFiles()
    {
        // The soft limit comes first, then the hard one. Each takes two words on some 32-bit systems.
        Span<nuint> limits = stackalloc nuint[4];
        var result = GetResourceLimit(OperatingSystem.IsLinux() ? LinuxOpenFilesResource : MacOpenFilesResource, limits);
        return result == 0 && limits[0] <= int.MaxValue ? (int)limits[0] : null;
    }

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetResourceLimit(int resource, Span<nuint> limits);
}
