using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Configuration;

namespace DaprDynamo.Node.PublicApi.Responses;

/// <summary>
/// Sends responses that hold a reservation in the budget for responses. While that budget is exhausted, it disconnects a client that has
/// stopped reading. Kestrel's minimum data rate alone would let that client keep its reservation for hours.
/// </summary>
internal sealed class LargeResponseSender(NodeOptions options, MemoryBudget responses, TimeProvider time)
{
    /// <summary>A client counts as stalled if it does not accept a chunk of this size within the request timeout.</summary>
    private const int ChunkSizeBytes = 64 * 1024;

    private readonly TimeSpan _timeout = TimeSpan.FromMilliseconds(options.RequestTimeoutMs);

    /// <summary>Sends all or part of a response.</summary>
    internal async Task SendAsync(HttpContext context, ReadOnlyMemory<byte> bytes)
    {
        for (var offset = 0; offset < bytes.Length; offset += ChunkSizeBytes)
        {
            var chunk = bytes.Slice(offset, Math.Min(ChunkSizeBytes, bytes.Length - offset));
            var writing = context.Response.Body.WriteAsync(chunk, context.RequestAborted).AsTask();
            while (!writing.IsCompleted)
            {
                await writing.WaitAsync(_timeout, time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!writing.IsCompleted && (responses.HasWaiters || responses.AvailableSizeBytes < KeyApi.MaxBatchSizeBytes))
                {
                    context.Abort();
                }
            }

            await writing;
        }
    }
}
