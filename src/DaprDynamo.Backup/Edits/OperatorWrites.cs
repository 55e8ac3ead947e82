using System.Net.Http.Headers;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Edits;

/// <summary>
/// Decides how an operator's writes without a condition are sent, for the tool and the portal. They are linearizable, because a concurrent
/// transaction can override any other write. They are unconditional only if the operator has chosen a clock or a quorum, or if the cluster
/// has rejected the linearizable way. An unknown outcome is thrown instead, because a second write could then destroy a newer value.
/// Conditional writes have no such choice, and do not pass through here. Use one instance per action. Thread-safe.
/// </summary>
public sealed class OperatorWrites(DaprDynamoClient client)
{
    private const string ClockReason = "it has an explicit clock";
    private const string QuorumReason = "it has an explicit quorum";

    // A key whose transaction has lost its coordinator stays locked for about as long as one request waits.
    private const int MaxProbes = 2;

    private static readonly string[] ObstacleTypes = [ProblemTypes.NoMajority, ProblemTypes.StoreFull];

    private volatile string? _reason;

    /// <summary>The warning for the operator, even if the action has failed; null if no unconditional write was sent.</summary>
    public string? Warning => _reason is { } reason
        ? $"This change is not linearizable, because {reason}. A concurrent transaction or conditional write can override it."
        : null;

    /// <summary>Deletes all of a key's values, or those that <paramref name="clock"/> covers.</summary>
    /// <returns>False if the key had no value.</returns>
    public Task<bool> DeleteAsync(string key, string? clock, int? quorum, CancellationToken cancellationToken)
    {
        if (clock is null && quorum is null)
        {
            return WriteAsync(
                key, DeleteLinearizablyAsync, seen => client.DeleteAsync(key, seen, quorum: null, cancellationToken), cancellationToken);
        }

        _reason = clock is null ? QuorumReason : ClockReason;
        return client.DeleteAsync(key, clock, quorum, cancellationToken);

        async Task<bool> DeleteLinearizablyAsync(bool? exists)
        {
            if (exists == false)
            {
                return false;
            }

            var delete = KeyRequest.DeleteIfMatch(key, EntityTagHeaderValue.Any, quorum: null);
            using var response = await client.KeyConnection.SendIdempotentAsync(StoppingAtObstacles(delete), cancellationToken);
            return response.ToConditionalDeleteResult();
        }
    }

    /// <summary>Replaces the values that <paramref name="clock"/> covers. Those written since remain as siblings.</summary>
    /// <returns>The key's new clock.</returns>
    public Task<string> PutAsync(
        string key, JsonElement value, string clock, ValueExpiry expiry, int? quorum, CancellationToken cancellationToken)
    {
        _reason ??= ClockReason;
        return client.PutAsync(key, value, clock, expiry, quorum, cancellationToken);
    }

    /// <summary>Gives a deleted key its siblings back.</summary>
    /// <param name="clock">The clock that was read before the delete.</param>
    /// <returns>False if the key has a value.</returns>
    public Task<bool> TryRestoreSiblingsAsync(
        string key, IReadOnlyList<SiblingValue<JsonElement>> siblings, string clock, CancellationToken cancellationToken) => WriteAsync(
        key,
        async exists => exists != true && (await client.TryCreateSiblingsAsync(key, siblings, cancellationToken)).Created,
        async _ =>
        {
            await PutSiblingsAsync(key, siblings, clock, cancellationToken);
            return true;
        },
        cancellationToken);

    /// <summary>Writes several values with one clock. The writes are then concurrent, so the values become siblings.</summary>
    public async Task PutSiblingsAsync(
        string key, IEnumerable<SiblingValue<JsonElement>> siblings, string clock, CancellationToken cancellationToken)
    {
        foreach (var sibling in siblings)
        {
            await PutAsync(key, sibling.Value, clock, ValueExpiry.At(sibling.ExpiresAt), quorum: null, cancellationToken);
        }
    }

    /// <summary>Returns the number of keys that <see cref="DeleteAllAsync"/> would delete.</summary>
    public Task<long> CountAllAsync(KeyRange range, int? quorum, CancellationToken cancellationToken) =>
        new PrefixOperations(client.KeyConnection).DeleteAsync(range, quorum, isDryRun: true, cancellationToken);

    /// <summary>Has the nodes delete all keys of a range, which they also write to their audit log.</summary>
    /// <param name="onProgress">Called every few seconds, with the number of keys so far. Null for no reports.</param>
    /// <returns>The number of deleted keys.</returns>
    public Task<long> DeleteAllAsync(KeyRange range, int? quorum, Action<long>? onProgress, CancellationToken cancellationToken) =>
        DeletePagesAsync(range, quorum, onProgress, stopping: CancellationToken.None, cancellationToken);

    /// <summary>Like <see cref="DeleteAllAsync"/>, but a stop waits for the request in flight, so that the last report is exact.</summary>
    /// <exception cref="OperationCanceledException">The delete was stopped, and keys may remain.</exception>
    public Task<long> DeleteAllUntilStoppedAsync(KeyRange range, Action<long> onProgress, CancellationToken stopping) =>
        DeletePagesAsync(range, quorum: null, onProgress, stopping, CancellationToken.None);

    private async Task<long> DeletePagesAsync(
        KeyRange range, int? quorum, Action<long>? onProgress, CancellationToken stopping, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(range.Prefix);
        var countOfRejectedPages = 0L;
        try
        {
            var count = await PrefixOperations.DeleteAsync(
                range, quorum, isDryRun: false, DeletePageAsync, soFar => onProgress?.Invoke(soFar + countOfRejectedPages));
            return count + countOfRejectedPages;
        }
        catch (DaprDynamoException failure) when (countOfRejectedPages > 0)
        {
            failure.SetOutcome(OperationOutcome.Unknown);
            throw;
        }

        // A page is sent at most once, so its response covers every attempt. Nodes report a delete with an unknown outcome first.
        async Task<KeyResponse> DeletePageAsync(KeyRequest page)
        {
            stopping.ThrowIfCancellationRequested();
            if (quorum is not null)
            {
                _reason = QuorumReason;
                return await client.KeyConnection.SendAtMostOnceAsync(page, cancellationToken);
            }

            var strong = page with
            {
                MultiKeyPathAndQuery = $"{page.MultiKeyPathAndQuery}&{KeyApi.ConsistencyParameter}={KeyApi.StrongConsistency}",
            };
            var response = await client.KeyConnection.SendAtMostOnceAsync(StoppingAtObstacles(strong), cancellationToken);
            if (ReasonFor(response.ProblemType) is not { } reason)
            {
                return response;
            }

            _reason = reason;
            countOfRejectedPages += response.CountBeforeFailure;
            response.Dispose();
            return await client.KeyConnection.SendAtMostOnceAsync(page, cancellationToken);
        }
    }

    private static KeyRequest StoppingAtObstacles(KeyRequest request) => request with { ProblemTypesHandledByCaller = ObstacleTypes };

    /// <returns>Null if an unconditional write would fare no better.</returns>
    private static string? ReasonFor(string? problemType) => problemType switch
    {
        ProblemTypes.NoMajority => "a majority of a key's replicas could not be reached, or the key stayed locked",

        // Only a linearizable delete needs space for its ballot.
        ProblemTypes.StoreFull => "a node's store is full",
        _ => null,
    };

    /// <summary>
    /// Whether a failed linearizable write may be followed by an unconditional one. The client reports every 507 as unknown, but a node
    /// sends it only for a write that it has not proposed.
    /// </summary>
    private static bool IsObstacle(DaprDynamoException failure) => failure
        is { ProblemType: ProblemTypes.NoMajority, Outcome: OperationOutcome.NotApplied }
        or { ProblemType: ProblemTypes.StoreFull };

    /// <summary>
    /// Reads the key strongly before it writes. Without a majority, a write would fail over to the silent replicas and end with an unknown
    /// outcome, whereas a read can fail harmlessly.
    /// </summary>
    /// <param name="linearizable">Receives whether the key has a value; null if that is unknown.</param>
    /// <param name="unconditional">
    /// Receives the clock of that read, if it has succeeded. Limited to that clock, it cannot remove a value that was written later.
    /// </param>
    private async Task<bool> WriteAsync(
        string key, Func<bool?, Task<bool>> linearizable, Func<string?, Task<bool>> unconditional, CancellationToken cancellationToken)
    {
        string? seenClock = null;
        try
        {
            var current = await ProbeAsync(key, cancellationToken);
            seenClock = current?.Clock;
            return await linearizable(current?.Exists);
        }
        catch (DaprDynamoException failure) when (IsObstacle(failure))
        {
            _reason = ReasonFor(failure.ProblemType);
            return await unconditional(seenClock);
        }
    }

    /// <returns>Null if the caller may not read the key. The write then finds out whether its own right is missing.</returns>
    private async Task<Versioned<RawJson>?> ProbeAsync(string key, CancellationToken cancellationToken)
    {
        var read = StoppingAtObstacles(KeyRequest.Read(key, ReadConsistency.Strong, quorum: null));
        for (var probes = 1; ; probes++)
        {
            using var response = await client.KeyConnection.SendIdempotentAsync(read, cancellationToken);
            if (response.ProblemType != ProblemTypes.NoMajority || probes == MaxProbes)
            {
                return response.ProblemType == ProblemTypes.MissingRight ? null : response.ToRawGetResult();
            }
        }
    }
}
