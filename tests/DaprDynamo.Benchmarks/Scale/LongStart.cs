using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.Scale;

/// <summary>Waits for a node that needs longer to become ready than a test may wait.</summary>
internal static class LongStart
{
    /// <summary>Waits for as long as the node keeps reading.</summary>
    public static Task WaitUntilReadyAsync(NodeProcess node) =>
        Poll.UntilAsync(() => IsReadyAsync(node), () => node.Output(lines: 20), progress: () => node.ReadSizeBytes);

    private static async ValueTask<bool> IsReadyAsync(NodeProcess node)
    {
        // Probe rarely, because the probes count towards the measured CPU time.
        await Task.Delay(TimeSpan.FromMilliseconds(200));
        return await node.IsReadyAsync();
    }
}
