using System.Net;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Updates;

/// <summary>
/// A read-modify-write loop with vector clocks and unconditional writes. It can use fallback nodes, and works with nodes of any release.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="update">The arguments.</param>
/// <param name="time">The clock of the delays between tries.</param>
internal sealed class MergeUpdate<T>(KeyConnection store, KeyUpdate<T> update, TimeProvider time)
{
    /// <summary>
    /// Reads the key, writes the merged value, and repeats both steps while concurrent writes leave the key with several values.
    /// </summary>
    internal Task<Versioned<T>> RunAsync(CancellationToken cancellationToken) =>
        store.UpdateQueue.RunAsync(update.Key, () => MergeAsync(cancellationToken), cancellationToken);

    private async Task<Versioned<T>> MergeAsync(CancellationToken cancellationToken)
    {
        var current = await ReadAsync(cancellationToken).ConfigureAwait(false);
        Versioned<T>? written = null;
        for (var tries = 1; ; tries++)
        {
            var value = update.Resolve(current.Siblings);
            try
            {
                written = await WriteAsync(current, value, cancellationToken).ConfigureAwait(false) ?? written;
                current = await ReadAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (DaprDynamoException) when (written is not null)
            {
                // Report success despite the failure, because an earlier write in this call has already stored the update. The failed
                // request was only needed to merge concurrent values (siblings), and the key's next update will merge them anyway.
                return written;
            }

            if (written is not null && !current.HasConflict)
            {
                // If another client has deleted the key, return the written value instead of writing again, which would recreate the key.
                return current.Exists ? current : written;
            }

            if (tries == update.MaxTries)
            {
                throw new DaprDynamoException(
                    $"The merge did not finish: all {tries} attempts conflicted with other writes. Retry, or increase maxTries.")
                {
                    Outcome = written is null ? OperationOutcome.NotApplied : OperationOutcome.Applied,
                };
            }

            await Task.Delay(Backoff.DelayAfterAttempts(tries), time, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<Versioned<T>> ReadAsync(CancellationToken cancellationToken)
    {
        var read = KeyRequest.Read(update.Key, ReadConsistency.Eventual, update.Quorum);
        using var response = await store.SendIdempotentAsync(read, cancellationToken).ConfigureAwait(false);
        return response.ToGetResult<T>(update.Json);
    }

    /// <summary>Writes a value that replaces the values in <paramref name="current"/>, or creates the key if there were none.</summary>
    /// <returns>The value as it was written; null if another client created the key first, and nothing was written.</returns>
    private async Task<Versioned<T>?> WriteAsync(Versioned<T> current, T value, CancellationToken cancellationToken)
    {
        var write = new KeyRequest(current.Exists ? HttpMethod.Put : HttpMethod.Post, update.Key, update.Quorum)
        {
            Value = ValueJson.Serialize(value, update.Json),
            Clock = current.Clock,
            TimeToLive = (current.ExpiresAt is null ? update.FirstExpiry : update.Expiry).TtlParameter,
        };
        using var response = await store.SendAtMostOnceAsync(write, cancellationToken).ConfigureAwait(false);
        return response.Status switch
        {
            HttpStatusCode.OK or HttpStatusCode.Created => response.ToWriteResult(value),
            HttpStatusCode.Conflict when response.ProblemType == ProblemTypes.AlreadyExists => null,
            _ => throw response.ToException(),
        };
    }
}
