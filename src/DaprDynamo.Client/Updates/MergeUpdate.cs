using System.Net;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Updates;

/// <summary>
/// A read-modify-write loop that needs no majority. It prefers conditional writes, because a put with a clock brings back what a
/// concurrent delete has removed. Otherwise it writes with the clock, and merges the resulting siblings.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="update">The arguments.</param>
/// <param name="time">The clock of the delays between tries.</param>
internal sealed class MergeUpdate<T>(KeyConnection store, KeyUpdate<T> update, TimeProvider time)
{
    /// <summary>
    /// The failures of a conditional write that a put with a clock can survive. If both take effect, they leave two equal siblings.
    /// </summary>
    private static readonly string[] ObstacleTypes = [ProblemTypes.NoMajority, ProblemTypes.QuorumNotReached];

    // Whether to write with a clock instead of a condition. True for a quorum of one, whose caller must not wait for a majority, and after
    // an obstacle, which further conditional writes would meet again.
    private bool _needsClock = update.Quorum == 1;

    /// <summary>
    /// Reads the key, writes the merged value, and repeats both steps while concurrent writes leave the key with several values.
    /// </summary>
    internal async Task<Versioned<T>> RunAsync(CancellationToken cancellationToken)
    {
        update.ThrowIfInvalid();
        return await store.UpdateQueue.RunAsync(update.Key, () => MergeAsync(cancellationToken), cancellationToken).ConfigureAwait(false);
    }

    private async Task<Versioned<T>> MergeAsync(CancellationToken cancellationToken)
    {
        var (current, stored) = await ReadAsync(cancellationToken).ConfigureAwait(false);
        Versioned<T>? written = null;
        for (var tries = 1; ; tries++)
        {
            if (update.Apply(current.Siblings, stored) is not var (value, json))
            {
                return current;
            }

            try
            {
                var isLastTry = tries == update.MaxTries;
                written = await WriteAsync(current, value, json, isLastTry, cancellationToken).ConfigureAwait(false) ?? written;
                (current, stored) = await ReadAsync(cancellationToken).ConfigureAwait(false);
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

    private async Task<(Versioned<T> Current, IReadOnlyList<RawJson> Stored)> ReadAsync(CancellationToken cancellationToken)
    {
        var read = KeyRequest.Read(update.Key, ReadConsistency.Eventual, update.Quorum);
        using var response = await store.SendIdempotentAsync(read, cancellationToken).ConfigureAwait(false);
        var current = response.ToGetResult<T>(update.Values.Json);
        return (current, current.Exists ? response.ReadRawValues() : []);
    }

    /// <summary>Writes a value that replaces the values in <paramref name="current"/>, or creates the key if there were none.</summary>
    /// <returns>The value as it was written; null if another client has changed the key first, and nothing was written.</returns>
    private async Task<Versioned<T>?> WriteAsync(
        Versioned<T> current, T value, RawJson json, bool isLastTry, CancellationToken cancellationToken)
    {
        if (_needsClock || current.ETag is not { } etag || store.NodeHealth.IsMajorityDown(update.Key))
        {
            return await WriteUnconditionallyAsync(current, value, json, cancellationToken).ConfigureAwait(false);
        }

        // Send the write without an idempotency key, so that the nodes store no receipt for it.
        var replace = KeyRequest.ReplaceIfMatch(update.Key, json, EntityTags.Parse(etag), update.Quorum, update.Expiry) with
        {
            ProblemTypesHandledByCaller = ObstacleTypes,
        };
        using var response = await store.SendAtMostOnceAsync(replace, cancellationToken).ConfigureAwait(false);
        if (response.Status == HttpStatusCode.OK)
        {
            return response.ToWriteResult(value);
        }

        // The last try leaves a sibling, so that a busy key does not lose the update.
        var isConflict = response.Status == HttpStatusCode.PreconditionFailed;
        _needsClock = isConflict ? isLastTry && response.Tag is not null : ObstacleTypes.Contains(response.ProblemType);
        if (!_needsClock)
        {
            return isConflict ? null : throw response.ToException();
        }

        try
        {
            return await WriteUnconditionallyAsync(current, value, json, cancellationToken).ConfigureAwait(false);
        }
        catch (DaprDynamoException) when (response.ProblemType == ProblemTypes.QuorumNotReached)
        {
            // The conditional write may have taken effect, so report its unknown outcome.
            throw response.ToException();
        }
    }

    /// <inheritdoc cref="WriteAsync"/>
    private async Task<Versioned<T>?> WriteUnconditionallyAsync(
        Versioned<T> current, T value, RawJson json, CancellationToken cancellationToken)
    {
        var write = new KeyRequest(current.Exists ? HttpMethod.Put : HttpMethod.Post, update.Key, update.Quorum)
        {
            Value = json,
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
