using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Executes a <see cref="OperationRoute.OrderedWrite">delete or renewal</see> with this node's proposer, and gives it the result of a
/// quorum write. Paxos reads and writes a majority, so a larger quorum takes further steps:
/// <list type="number">
/// <item>If R exceeds a majority, a quorum read adds the writes that only the other replicas have to the local record.</item>
/// <item>The proposer, which starts from that record, executes the operation.</item>
/// <item>If W exceeds a majority, a quorum write replicates the resulting record, to fallbacks if necessary.</item>
/// </list>
/// </summary>
internal sealed class OrderedWriteCoordinator(
    NodeContext node, ReadCoordinator reads, WriteCoordinator writes, LocalRecords records, Proposer proposer)
{
    /// <summary>Puts that set a shorter TTL of their own look like those that have missed the renewal, and might never end.</summary>
    private const int MaxRepeatedRenewals = 3;

    /// <exception cref="StoreException">The first step could not store what it has read. Nothing was changed.</exception>
    internal async Task<AttemptResult> ExecuteAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        var majority = Majority.Of(operation.ReplicaCount);
        var onMajority = operation.Operation.Quorum is null && operation.WriteQuorum <= majority
            ? operation
            : operation with { Operation = operation.Operation with { Quorum = majority } };
        var obstacle = operation.ReadQuorum > majority ? await CollectWritesAsync(operation, onMajority, cancellationToken) : null;
        if (obstacle is not null)
        {
            return obstacle;
        }

        var attempt = operation.Operation is ReadKey renewal
            ? await RenewAsync(onMajority, renewal.ExtendExpiryToMs)
            : await proposer.ExecuteAsync(onMajority);
        return attempt switch
        {
            OperationResult { Status: OperationStatus.ConditionFailed } rejection => AsNotFound(rejection),
            OperationResult result when operation.WriteQuorum > majority && HasChangedKey(operation.Operation, result) =>
                await ReplicateAsync(operation, result),
            _ => attempt,
        };
    }

    /// <summary>A rejection shows the record after the proposer's whole batch, so omit a value that a later write has created.</summary>
    private static OperationResult AsNotFound(OperationResult rejection)
    {
        var earlier = rejection.Versions.Context.Without(rejection.Versions.Siblings.Select(static value => value.Dot));
        var found = DottedVersionVectorSet.FromParts(earlier, []);
        return rejection with { Status = OperationStatus.NotFound, Versions = found, CausalContext = found.Context };
    }

    private static bool HasChangedKey(KeyOperation operation, OperationResult result) => operation is ReadKey renewal
        ? result.Status == OperationStatus.Found && result.Versions.Siblings.Any(value => value.ExpiresAtMs == renewal.ExtendExpiryToMs)
        : result.HasWritten;

    /// <returns>Null if the proposer will see every write that the read quorum has.</returns>
    private async Task<AttemptResult?> CollectWritesAsync(
        RunningOperation operation, RunningOperation onMajority, CancellationToken cancellationToken)
    {
        var outcome = await reads.ReadAsync(operation, cancellationToken);
        if (outcome.SizeBytesToReserve > 0)
        {
            return new NeedsMemory(outcome.SizeBytesToReserve);
        }

        var read = outcome.Progress;
        if (read.Verdict != QuorumVerdict.Reached)
        {
            var failure = operation.CreateResult(OperationStatus.QuorumNotReached, node.SelfId, OperationEffect.None);
            return failure with
            {
                Responders = [.. read.Responses.Select(static response => response.NodeId)],
                RequiredResponses = read.RequiredResponses,
            };
        }

        if (read.HasStaleReplicas)
        {
            await MergeAsync(onMajority, read.MergedRecord);
        }

        return null;
    }

    /// <summary>
    /// Renews the key, and repeats that if a put with a clock has replaced the value without inheriting the new expiry. Such a put bypasses
    /// Paxos, but is coordinated here too. So it either starts from the renewed local record, or is in that record by now.
    /// </summary>
    private async Task<AttemptResult> RenewAsync(RunningOperation operation, long untilMs)
    {
        var attempt = await proposer.ExecuteAsync(operation);
        for (var i = 0; i < MaxRepeatedRenewals && await HasMissedPutAsync(operation.Key, attempt, untilMs); i++)
        {
            var repeated = await proposer.ExecuteAsync(operation);
            attempt = repeated is OperationResult result
                ? result.After(OperationEffect.Unknown, operation.ReplicaCount)
                : repeated with { Effect = OperationEffect.Unknown };
        }

        return attempt;
    }

    private async ValueTask<bool> HasMissedPutAsync(Key key, AttemptResult attempt, long untilMs)
    {
        if (attempt is not OperationResult { Status: OperationStatus.Found, Versions.EarliestExpiresAtMs: not 0 } renewed)
        {
            return false;
        }

        var stored = await records.ReadAsync(key, CancellationToken.None);
        foreach (var value in stored?.Versions.Siblings ?? [])
        {
            var isNewPut = value.ContextHash != 0 && !renewed.CausalContext.Contains(value.Dot);
            if (isNewPut && value.ExpiresAtMs != 0 && value.ExpiresAtMs < untilMs)
            {
                return true;
            }
        }

        return false;
    }

    private async Task<OperationResult> ReplicateAsync(RunningOperation operation, OperationResult result)
    {
        var failure = operation.CreateResult(OperationStatus.QuorumNotReached, node.SelfId, OperationEffect.Unknown);
        try
        {
            var progress = (await MergeAsync(operation, result.Versions)).Progress;
            return (progress.Verdict == QuorumVerdict.Reached ? result : failure) with
            {
                Responders = progress.StoredOnNodeIds,
                RequiredResponses = Math.Min(progress.RequiredAcknowledgements, progress.ReplicaCount),
            };
        }
        catch (StoreException)
        {
            // The operation has taken effect, so the failure must not let another replica execute it again.
            return failure with { Responders = result.Responders };
        }
    }

    private Task<QuorumWriteOutcome> MergeAsync(RunningOperation operation, DottedVersionVectorSet record) =>
        writes.WriteAsync(operation, (current, _) => new(current.Merge(record), record.Context));
}
