using System.Globalization;

namespace DaprDynamo.Benchmarks.Load;

/// <summary>
/// Reads the CPU time of child processes from Linux's counters per thread. The runtime's figure for a process advances in ticks of 10 ms,
/// which is too coarse for short turns, and cannot tell threads apart.
/// </summary>
internal sealed class ThreadClocks(IReadOnlyList<string> processIds)
{
    // A thread that has exited keeps its last reading, so that the sum never falls.
    private readonly Dictionary<string, (string Name, long Ns)> _threads = new(StringComparer.Ordinal);

    /// <summary>Returns the clocks of the child processes that a function starts. No other code may start one meanwhile.</summary>
    /// <param name="programs">The names of the programs to include; none for all.</param>
    public static async Task<ThreadClocks> OfStartedAsync(Func<Task> startAsync, params string[] programs)
    {
        var earlier = ListChildren();
        await startAsync();
        var started = ListChildren().Except(earlier).Where(id => programs is [] || programs.Contains(TextOf($"/proc/{id}/comm"))).ToList();
        return started.Count >= Math.Max(1, programs.Length) ? new(started) : throw new InvalidOperationException("A process has exited.");
    }

    /// <param name="threadName">Null for all threads.</param>
    public TimeSpan Read(string? threadName = null)
    {
        foreach (var thread in processIds.SelectMany(static id => Directory.GetDirectories($"/proc/{id}/task")))
        {
            if (long.TryParse(TextOf($"{thread}/schedstat").Split(' ')[0], CultureInfo.InvariantCulture, out var ns))
            {
                _threads[thread] = (TextOf($"{thread}/comm"), ns);
            }
        }

        var chosen = _threads.Values.Where(thread => threadName is null || thread.Name == threadName).ToList();
        return chosen.Count > 0
            ? TimeSpan.FromTicks(chosen.Sum(static thread => thread.Ns) / TimeSpan.NanosecondsPerTick)
            : throw new InvalidOperationException($"No thread is named '{threadName}'.");
    }

    private static List<string> ListChildren() => [.. Directory.GetDirectories("/proc/self/task")
        .SelectMany(static thread => TextOf($"{thread}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries))];

    /// <returns>An empty text if the file's thread has exited.</returns>
    private static string TextOf(string path)
    {
        try
        {
            return File.ReadAllText(path).Trim();
        }
        catch (IOException)
        {
            return "";
        }
    }
}
