using System.Diagnostics;
using DaprDynamo.Client;

namespace DaprDynamo.Testing.Hosting;

/// <summary>
/// Waits until a node completes a linearizable write. A process's first one compiles much code and opens the links between the nodes, which
/// can exceed the timeouts on a busy machine.
/// </summary>
internal static class WriteProbe
{
    private const string AbsentKey = "daprdynamo-testing/probe";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    /// <param name="client">A client of only that node.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="TimeoutException">No write has completed within a minute.</exception>
    internal static async Task WaitAsync(DaprDynamoClient client, CancellationToken cancellationToken)
    {
        var startedAt = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                // Probe with a rejected write: the replicas agree on a rejection as they do on a write, but no list or watch shows it.
                await client.TryReplaceAsync(AbsentKey, 0, etag: "*", cancellationToken: cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (Exception failure) when (
                failure is DaprDynamoUnavailableException or QuorumNotReachedException or DaprDynamoOverloadedException)
            {
                if (Stopwatch.GetElapsedTime(startedAt) > Timeout)
                {
                    throw new TimeoutException($"The test cluster has completed no write within {Timeout.TotalSeconds} seconds.", failure);
                }
            }
            catch (DaprDynamoException)
            {
                // Any other error is what the test's settings ask for.
                return;
            }

            await Task.Delay(RetryDelay, cancellationToken).ConfigureAwait(false);
        }
    }
}
