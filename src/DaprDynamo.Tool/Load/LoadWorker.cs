using System.Text.Json;
using DaprDynamo.Client;

namespace DaprDynamo.Tool.Load;

/// <summary>Sends a benchmark's requests sequentially. Each worker has its own keys, so that writes never create siblings.</summary>
/// <remarks>Writes in flight are never cancelled, because a node could still store one after the keys have been deleted.</remarks>
internal sealed class LoadWorker(
    DaprDynamoClient client, IReadOnlyList<string> keys, JsonElement value, RequestRecorder reads, RequestRecorder writes)
{
    // The TTL of the benchmark's keys, so that they disappear even if the process is killed before it can delete them.
    private static readonly TimeSpan TimeToLive = TimeSpan.FromHours(1);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(50);

    private readonly string?[] _vectorClocks = new string?[keys.Count];

    internal string? FirstFailure { get; private set; }

    /// <summary>Creates the worker's keys. These writes are not measured.</summary>
    /// <exception cref="DaprDynamoException">A key could not be created.</exception>
    internal async Task CreateKeysAsync(CancellationToken cancellationToken)
    {
        for (var i = 0; i < keys.Count; i++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            _vectorClocks[i] = (await client.CreateAsync(keys[i], value, TimeToLive, quorum: null, CancellationToken.None)).Current.Clock;
        }
    }

    /// <summary>Sends requests until the token is cancelled.</summary>
    internal async Task RunAsync(int readPercent, CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            var index = Random.Shared.Next(keys.Count);
            var isRead = Random.Shared.Next(100) < readPercent;
            var recorder = isRead ? reads : writes;
            var startedAt = TimeProvider.System.GetTimestamp();
            try
            {
                await (isRead
                    ? client.GetAsync<JsonElement>(keys[index], cancellationToken: cancellationToken)
                    : WriteAsync(index));
                recorder.RecordSuccess(TimeProvider.System.GetElapsedTime(startedAt));
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                // Ignore a read that was cancelled by the end of the benchmark: it counts as neither a success nor a failure.
            }
            catch (DaprDynamoException failure)
            {
                FirstFailure ??= failure.Message;
                recorder.RecordFailure();
                await Task.Delay(PauseAfterFailure, CancellationToken.None);
            }
        }
    }

    private async Task WriteAsync(int index) =>
        _vectorClocks[index] =
            await client.PutAsync(keys[index], value, _vectorClocks[index]!, TimeToLive, quorum: null, CancellationToken.None);
}
