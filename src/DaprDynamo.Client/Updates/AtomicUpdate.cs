using System.Net;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Updates;

/// <summary>A read-modify-write loop with compare-and-swap.</summary>
/// <param name="store">The store.</param>
/// <param name="update">The arguments.</param>
/// <param name="time">The clock of the delays between tries.</param>
internal sealed class AtomicUpdate<T>(KeyConnection store, KeyUpdate<T> update, TimeProvider time)
{
    /// <summary>Runs the update.</summary>
    /// <returns>The key's value after the update.</returns>
    internal async Task<Versioned<T>> RunAsync(CancellationToken cancellationToken)
    {
        update.ThrowIfInvalid();
        for (var tries = 1; ; tries++)
        {
            // Retries use a strong read, because after a conflict only a strong read is sure to see the winning write.
            var consistency = tries == 1 ? ReadConsistency.Eventual : ReadConsistency.Strong;

            // Queue each attempt, and not the whole update, so that the delay after a conflict with another process holds up no caller.
            var written = await store.UpdateQueue
                .RunAsync(update.Key, () => AttemptAsync(consistency, cancellationToken), cancellationToken).ConfigureAwait(false);
            if (written is not null)
            {
                return written;
            }

            await KeyUpdate.BackOffAfterConflictAsync(tries, update.MaxTries, time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <returns>The key's value after the update; null if another client wrote first.</returns>
    private async Task<Versioned<T>?> AttemptAsync(ReadConsistency consistency, CancellationToken cancellationToken)
    {
        using var read = await SendAsync(KeyRequest.Read(update.Key, consistency, update.Quorum), cancellationToken).ConfigureAwait(false);
        var current = read.ToGetResult<T>(update.Values.Json);
        if (update.Apply(current.Siblings, current.Exists ? read.ReadRawValues() : []) is not var (value, json))
        {
            // No conditional write will prove that the function has seen the latest value, so a strong read must.
            var isLatest = consistency == ReadConsistency.Strong || await IsLatestAsync(current, cancellationToken).ConfigureAwait(false);
            return isLatest ? current : null;
        }

        var request = current.Exists
            ? KeyRequest.ReplaceIfMatch(update.Key, json, read.Tag ?? throw read.ToException(), update.Quorum, update.Expiry)
            : KeyRequest.CreateIfAbsent(update.Key, json, update.Quorum, update.FirstExpiry);
        using var write = await SendAsync(request, cancellationToken).ConfigureAwait(false);
        return write.Status switch
        {
            HttpStatusCode.OK or HttpStatusCode.Created => write.ToWriteResult(value),
            HttpStatusCode.PreconditionFailed or HttpStatusCode.Conflict => null,
            _ => throw write.ToException(),
        };
    }

    private async Task<bool> IsLatestAsync(Versioned<T> current, CancellationToken cancellationToken)
    {
        var request = KeyRequest.Read(update.Key, ReadConsistency.Strong, update.Quorum);
        using var latest = await SendAsync(request, cancellationToken).ConfigureAwait(false);
        return latest.ToRawGetResult().ETag == current.ETag;
    }

    /// <summary>Sends the read or the conditional write of an atomic update, and throws if the request fails.</summary>
    private async Task<KeyResponse> SendAsync(KeyRequest request, CancellationToken cancellationToken)
    {
        try
        {
            var response = await store.SendIdempotentAsync(request, cancellationToken).ConfigureAwait(false);
            return response.ThrowUnless(response.Verdict.Kind == VerdictKind.Result);
        }
        catch (DaprDynamoException failure) when (failure is { ProblemType: ProblemTypes.NoMajority, Outcome: OperationOutcome.NotApplied })
        {
            failure.SetMessage($"{failure.Message} If the update does not have to be atomic, call {nameof(DaprDynamoClient.MergeAsync)}.");
            throw;
        }
    }
}
