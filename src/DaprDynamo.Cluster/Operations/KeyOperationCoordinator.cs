using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Operations;

/// <summary>
/// Coordinates an operation on this node: runs the quorum read, quorum write or Paxos round, and builds the client's result.
/// </summary>
internal sealed class KeyOperationCoordinator(
    NodeContext node, ReadCoordinator reads, WriteCoordinator writes, Proposer proposer, OrderedWriteCoordinator ordered, VoteReader votes)
{
    internal Task<AttemptResult> ExecuteAsync(RunningOperation operation, CancellationToken cancellationToken) =>
        operation.Operation.Route switch
        {
            OperationRoute.Proposer => proposer.ExecuteAsync(operation),
            OperationRoute.QuorumRead => ReadAsync(operation, cancellationToken),
            _ => ChangeAsync(operation, cancellationToken),
        };

    private async Task<AttemptResult> ReadAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        var outcome = await reads.ReadAsync(operation, cancellationToken);
        return await FindReasonToStartAgainAsync(operation, outcome) ?? ResultOf(operation, outcome.Progress, node.ClusterTime.Read());
    }

    /// <returns>Null if the operation can use what it has read.</returns>
    private async ValueTask<AttemptResult?> FindReasonToStartAgainAsync(RunningOperation operation, QuorumReadOutcome read)
    {
        if (read.SizeBytesToReserve > 0)
        {
            return new NeedsMemory(read.SizeBytesToReserve);
        }

        var replicaCount = operation.PreferenceList.ReplicaIds.Length;
        var pending = read.Progress.FindPendingWrite(Majority.Of(replicaCount));
        if (pending == PendingWrite.None || operation.FirstRead is not null || read.Progress.Verdict != QuorumVerdict.Reached)
        {
            return null;
        }

        var (record, sizeBytesToReserve) = pending == PendingWrite.ReadAgain
            ? new(read.Progress.MergedRecord, SizeBytesToReserve: 0)
            : await votes.ReadAsync(operation);
        if (sizeBytesToReserve > 0)
        {
            return new NeedsMemory(sizeBytesToReserve);
        }

        // A second read could be served by a majority, and would then promise an intersection although the write is still unresolved.
        if (record is null && pending == PendingWrite.TryToResolve)
        {
            return null;
        }

        var none = new ReadQuorum(IsReached: false, Responders: [], read.Progress.RequiredResponses, replicaCount);
        return new MetPendingWrite(record, none.ResultOf(node, operation.Operation, DottedVersionVectorSet.Empty, now: default));
    }

    /// <summary>Reads a key and extends the expiry of its values. The values keep their dots, so the renewal creates no sibling.</summary>
    private async Task<AttemptResult> ReadAndRenewAsync(RunningOperation operation, long untilMs, CancellationToken cancellationToken)
    {
        var read = await ReadAsync(operation, cancellationToken);
        if (read is not OperationResult { Status: OperationStatus.Found } found)
        {
            return read;
        }

        var renewed = found.Versions.ExtendExpiry(untilMs);
        if (ReferenceEquals(renewed, found.Versions))
        {
            return found;
        }

        if (LateWrites.RejectionOf(operation.Operation.NotAfterMs, node) is { } late)
        {
            return late;
        }

        var outcome = await writes.WriteAsync(operation, (current, _) => new(current.Merge(renewed), found.CausalContext));
        var result = ResultOf(outcome, OperationStatus.Found, found.CausalContext, renewed);

        // The values come from the read, so a fallback that served it must not disappear from the result.
        return result.Status == OperationStatus.Found
            ? result with { Responders = [.. result.Responders.Union(found.Responders)] }
            : result;
    }

    private async Task<AttemptResult> ChangeAsync(RunningOperation operation, CancellationToken cancellationToken)
    {
        var stalled = node.Disk.CancelledOnStall;
        if (stalled.IsCancellationRequested)
        {
            return OperationResult.NotExecuted(OperationStatus.Overloaded, node.SelfId);
        }

        try
        {
            var change = operation.Operation switch
            {
                { Route: OperationRoute.OrderedWrite } => ordered.ExecuteAsync(operation, cancellationToken),
                WriteKey write => WriteAsync(operation, write, cancellationToken),
                var renewal => ReadAndRenewAsync(operation, ((ReadKey)renewal).ExtendExpiryToMs, cancellationToken),
            };

            // Stop waiting if the disk stalls. Store calls have no deadline, so the client would otherwise never get a response.
            return await change.WaitAsync(stalled);
        }
        catch (OperationCanceledException cancelled) when (cancelled.CancellationToken == stalled)
        {
            return CreateUnknownOutcomeResult(operation);
        }
        catch (StoreException failure)
        {
            node.Logger.LogWarning("Storage failed for key {KeyHash}: {Reason}", operation.Key.HashText, failure.Message);
            return failure switch
            {
                StoreFullException => OperationResult.NotExecuted(OperationStatus.StoreFull, node.SelfId),
                StoreBusyException => OperationResult.NotExecuted(OperationStatus.Overloaded, node.SelfId),

                // Report an unknown outcome: after an I/O error the write may still be in the write-ahead log, and reappear when the node
                // restarts.
                StoreCorruptException { Key: null } => CreateUnknownOutcomeResult(operation),
                _ => new(OperationStatus.Failed, node.SelfId, OperationEffect.Unknown),
            };
        }
    }

    private OperationResult CreateUnknownOutcomeResult(RunningOperation operation) =>
        new(OperationStatus.QuorumNotReached, node.SelfId, OperationEffect.Unknown)
        {
            RequiredResponses = Math.Min(operation.WriteQuorum, operation.ReplicaCount),
            ReplicaCount = operation.ReplicaCount,
        };

    private async Task<AttemptResult> WriteAsync(RunningOperation operation, WriteKey write, CancellationToken cancellationToken)
    {
        // 1. If the write has a condition, check it against a quorum read.
        ReadProgress? read = null;
        if (write.Expected != Condition.None)
        {
            var readOutcome = await reads.ReadAsync(operation, cancellationToken);
            if (await FindReasonToStartAgainAsync(operation, readOutcome) is { } stopped)
            {
                return stopped;
            }

            read = readOutcome.Progress;
        }

        var now = node.ClusterTime.Read();
        var known = read?.MergedRecord ?? DottedVersionVectorSet.Empty;
        var found = now.WithoutExpired(known);
        if (read is not null && (read.Verdict != QuorumVerdict.Reached || !now.CanDetermineExpiry(known) || !write.Expected.IsMetBy(found)))
        {
            return ResultOf(operation, read, now);
        }

        // The values that the write replaces are fixed from here on, so it cannot remove a later one, however long this node pauses.
        if (LateWrites.RejectionOf(write.NotAfterMs, node) is { } late)
        {
            return late;
        }

        // 2. Change the local record, and replicate it to the write quorum.
        var seen = write.Seen ?? found.Context;
        var plan = new QuorumWritePlan(write, read?.MergedRecord, seen, now, node.Options.Limits);
        var outcome = await writes.WriteAsync(operation, plan.Apply);
        if (outcome.Applied)
        {
            var status = write.Verb switch
            {
                Verb.Create => OperationStatus.Created,
                Verb.Delete => OperationStatus.Deleted,
                _ => OperationStatus.Written,
            };

            // Cap the time just before the new value expires, so that the client sees its own write even if the TTL has run out.
            var shownAt = write.ExpiresAtMs == 0 ? now : now with { UnixTimeMs = Math.Min(now.UnixTimeMs, write.ExpiresAtMs - 1) };

            // Merge into the result the values that were read from a quorum to check the write's condition, because other replicas may hold
            // siblings that the local record lacks.
            return ResultOf(outcome, status, outcome.Seen, shownAt.WithoutExpired(found.Delete(seen).Merge(outcome.Versions)));
        }

        // The write was rejected, because its condition failed or the key has too many siblings. Both reasons depend on which values have
        // expired. If this node cannot tell that, because it does not know the cluster time, return a "time unknown" error instead.
        if (!now.CanDetermineExpiry(outcome.Versions))
        {
            return OperationResult.ClusterTimeUnknown(node.SelfId);
        }

        var current = now.WithoutExpired(outcome.Versions);
        return plan.IsConditionMetBy(outcome.Versions)
            ? new OperationResult(OperationStatus.TooManySiblings, node.SelfId, OperationEffect.None) { Versions = current }
            : ResultOf(outcome, current.IsLive ? OperationStatus.AlreadyExists : OperationStatus.NotFound, current.Context, current);
    }

    private OperationResult ResultOf(RunningOperation operation, ReadProgress read, TimeReading now)
    {
        var responders = ImmutableArray.CreateRange(read.Responses, static response => response.NodeId);
        var replicaCount = operation.PreferenceList.ReplicaIds.Length;
        var quorum = new ReadQuorum(read.Verdict == QuorumVerdict.Reached, responders, read.RequiredResponses, replicaCount);
        return quorum.ResultOf(node, operation.Operation, read.MergedRecord, now);
    }

    private OperationResult ResultOf(
        QuorumWriteOutcome write, OperationStatus statusOnQuorum, VersionVector seen, DottedVersionVectorSet versions)
    {
        var status = write.Progress.Verdict == QuorumVerdict.Reached || !write.Applied ? statusOnQuorum : OperationStatus.QuorumNotReached;
        return new(status, node.SelfId, OperationResult.EffectOf(status))
        {
            Versions = versions,
            CausalContext = seen,
            Responders = write.Progress.StoredOnNodeIds,
            RequiredResponses = Math.Min(write.Progress.RequiredAcknowledgements, write.Progress.ReplicaCount),
            ReplicaCount = write.Progress.ReplicaCount,
        };
    }
}
