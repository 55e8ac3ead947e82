namespace DaprDynamo.Backup.Chains;

/// <summary>Ways to wait and to cancel that stay on the caller's synchronization context, as the simulator requires.</summary>
internal static class Awaiting
{
    /// <summary>Waits for a task, and ignores its failure.</summary>
    internal static async Task QuietlyAsync(this Task task) =>
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    /// <summary>Cancels on this thread, whereas <see cref="CancellationTokenSource.CancelAsync"/> would use the thread pool.</summary>
    internal static void CancelHere(this CancellationTokenSource source) => source.Cancel();
}
