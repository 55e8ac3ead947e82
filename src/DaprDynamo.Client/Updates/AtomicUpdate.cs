using System.Net;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Updates;

/// <summary>A read-modify-write loop with compare-and-swap.</summary>
/// <param name="store">The store.</param>
/// <param name="update">The arguments.</param>
/// <param name="time">The clock of the delays between tries.</param>
/// <param name="mayFallBack">Whether a cluster without conditional writes is reported by a null result instead of an exception.</param>
internal sealed class AtomicUpdate<T>(KeyConnection store, KeyUpdate<T> update, TimeProvider time, bool mayFallBack)
{
    private const string NonAtomicAlternativesMessage =
        $"If the update does not have to be atomic, call {nameof(DaprDynamoClient.MergeAsync)}, or set "
        + $"{nameof(DaprDynamoClientOptions)}.{nameof(DaprDynamoClientOptions.UpdateMode)} to {nameof(UpdateMode.Merge)}.";

    private readonly string[] _fallbackProblemTypes = mayFallBack ? [ProblemTypes.NotSupportedYet] : [];

    /// <summary>Runs the update.</summary>
    /// <returns>The value as it was written; null if the cluster has no conditional writes and nothing was written.</returns>
    internal async Task<Versioned<T>?> RunAsync(CancellationToken cancellationToken)
    {
        for (var tries = 1; ; tries++)
        {
            // Choose the read's consistency. Retries use a strong read, because after a conflict only a strong read is sure to see the
            // winning write. If the update must be atomic, the first read is strong too. Release 0.1.0 has no compare-and-swap, and a
            // strong read fails while any node runs that release, so a successful one proves that all nodes support compare-and-swap.
            var consistency = tries == 1 && mayFallBack ? ReadConsistency.Eventual : ReadConsistency.Strong;

            // Queue each attempt, and not the whole update, so that the delay after a conflict with another process holds up no caller.
            var (isConflict, written) = await store.UpdateQueue
                .RunAsync(update.Key, () => AttemptAsync(consistency, cancellationToken), cancellationToken).ConfigureAwait(false);
            if (!isConflict)
            {
                return written;
            }

            if (tries == update.MaxTries)
            {
                throw KeyUpdate.CreateConflictException(tries);
            }

            await Task.Delay(Backoff.DelayAfterAttempts(tries), time, cancellationToken).ConfigureAwait(false);
        }
    }

    private static DaprDynamoException CreateNotSupportedException(DaprDynamoException? cause) =>
        new($"A node runs an older release that does not support conditional writes. Upgrade all nodes. {NonAtomicAlternativesMessage}",
            cause?.Status, cause)
        {
            ProblemType = ProblemTypes.NotSupportedYet,
            TraceId = cause?.TraceId,
            Outcome = OperationOutcome.NotApplied,
        };

    private async Task<(bool IsConflict, Versioned<T>? Written)> AttemptAsync(
        ReadConsistency consistency, CancellationToken cancellationToken)
    {
        var request = KeyRequest.Read(update.Key, consistency, update.Quorum).WithHeaderRejectedByOldNodes();
        using var read = await SendAsync(request, cancellationToken).ConfigureAwait(false);
        var current = read?.ToGetResult<T>(update.Values.Json);
        if (current is null or { Exists: true, ETag: null })
        {
            return mayFallBack ? (IsConflict: false, Written: null) : throw CreateNotSupportedException(cause: null);
        }

        var (value, json) = update.Apply(current.Siblings, current.Exists ? read!.ReadRawValues() : []);
        using var write = await SendAsync(CreateConditionalWrite(current, json), cancellationToken).ConfigureAwait(false);
        if (write is null or { Status: HttpStatusCode.OK or HttpStatusCode.Created })
        {
            return (IsConflict: false, write?.ToWriteResult(value));
        }

        ThrowUnlessWriteConflict(write);
        return (IsConflict: true, Written: null);
    }

    private KeyRequest CreateConditionalWrite(Versioned<T> current, RawJson json) => current.ETag is { } etag
        ? KeyRequest.ReplaceIfMatch(update.Key, json, EntityTags.Parse(etag), update.Quorum, update.Expiry)
        : KeyRequest.CreateIfAbsent(update.Key, json, update.Quorum, update.FirstExpiry);

    /// <summary>Throws unless the response proves that another client wrote first.</summary>
    private void ThrowUnlessWriteConflict(KeyResponse write)
    {
        if (write.Status is not (HttpStatusCode.PreconditionFailed or HttpStatusCode.Conflict))
        {
            throw write.ToException();
        }

        // If the key now exists but the response has no ETag, report an unknown outcome. Such a response comes from a node of an older
        // release, which does not deduplicate retries, so an earlier attempt of this update may have created the key.
        if (write.Tag is null && write.Read<T>(update.Values.Json).Exists)
        {
            throw new DaprDynamoUnavailableException(
                $"The key '{update.Key}' now exists, but either this update or another client may have created it. "
                + "The node that responded runs an older release and cannot report which. Read the key before you retry.")
            {
                Outcome = OperationOutcome.Unknown,
            };
        }
    }

    /// <summary>Sends the read or the conditional write of an atomic update, and throws if the request fails.</summary>
    /// <returns>The response; null if the caller should fall back to a merge, because the cluster does not support conditional writes and
    /// nothing was written.</returns>
    private async Task<KeyResponse?> SendAsync(KeyRequest request, CancellationToken cancellationToken)
    {
        try
        {
            var response = await store.SendIdempotentAsync(
                request with { ProblemTypesHandledByCaller = _fallbackProblemTypes }, cancellationToken)
                .ConfigureAwait(false);
            if (response.Verdict.Kind == VerdictKind.Result)
            {
                return response;
            }

            using (response)
            {
                throw response.ToException();
            }
        }
        catch (DaprDynamoException failure) when (failure.Outcome == OperationOutcome.NotApplied)
        {
            switch (failure.ProblemType)
            {
                case ProblemTypes.NotSupportedYet or ProblemTypes.UnknownPrecondition when mayFallBack:
                    return null;
                case ProblemTypes.UnknownPrecondition:
                    throw CreateNotSupportedException(failure);
                case ProblemTypes.NotSupportedYet or ProblemTypes.NoMajority:
                    failure.SetMessage($"{failure.Message} {NonAtomicAlternativesMessage}");
                    throw;
                default:
                    throw;
            }
        }
    }
}
