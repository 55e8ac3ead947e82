using System.Collections.Immutable;
using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Operations;

/// <summary>The components that a <see cref="BulkRead"/> uses.</summary>
internal sealed record BulkReadServices(
    NodeContext Node, ReplicaClient Replicas, AcceptorClient Acceptors, FailureDetector Detector, IOperationObserver? Observer);

/// <summary>
/// Serves many reads of keys at rest with one message to each replica. A key is at rest if the replicas that are asked store the same
/// record, and none has an accepted proposal. Any other key is left to the path of a single read, which repairs, hedges and fails over.
/// <para>
/// A quorum read asks as many replicas as its quorum needs. A strong read asks all, and is then linearizable without its proposer:
/// </para>
/// <list type="bullet">
/// <item>A completed write, and a transaction's lock, is on a majority, so the record lacks none, and no later read can miss it.</item>
/// <item>No replica holds a proposal that recovery could still complete, and each rejects one whose proposer lacks the record. A proposer
/// would therefore have no rival to preempt.</item>
/// </list>
/// A value with an expiry still needs its proposer, because acceptors do not notice that a proposal has missed a renewal.
/// </summary>
/// <param name="isStrong">Whether all reads are linearizable; otherwise none is.</param>
internal sealed class BulkRead(BulkReadServices services, ClusterView view, BatchResults results, Deadline deadline, bool isStrong)
{
    private readonly List<Read> _reads = [];
    private readonly Func<string, bool> _isAvoided = services.Replicas.IsAvoidedByReads;
    private OperationTrace? _traceOfCalls;

    private NodeContext Node => services.Node;

    private int MaxRecordSizeBytes => Node.Options.Capacity.MaxSmallRecordSizeBytes;

    internal static bool CanServe(KeyOperation operation, bool isStrong) => operation.IsRead && operation.IsLinearizable == isStrong;

    /// <summary>Sets the results of those reads whose keys are at rest.</summary>
    /// <param name="indexes">Positions in the batch. The ring must not be changing.</param>
    /// <returns>False if a replica has not responded in time, so that further reads should not wait for it.</returns>
    internal async Task<bool> RunAsync(int[] indexes)
    {
        _reads.Capacity = indexes.Length;
        foreach (var index in indexes)
        {
            Add(index);
        }

        // The local replica responds first, because that spares the peers the keys that are not at rest.
        foreach (var nodeIds in (ImmutableArray<string>[])[[Node.SelfId], view.MemberIds.Remove(Node.SelfId)])
        {
            var isInTime = await AskAsync(nodeIds);
            if (!isInTime)
            {
                return false;
            }
        }

        var now = Node.ClusterTime.Read();
        _reads.ForEach(read => CompleteIfAgreed(read, now));
        return true;
    }

    private void Add(int index)
    {
        var operation = results.Operations[index];
        var replicaIds = view.PreferenceListOf(operation.Key).ReplicaIds;
        var quorum = view.Settings.Quorum;
        var required = Math.Min(quorum.EffectiveQuorum(operation.Quorum, quorum.ReadQuorum), replicaIds.Length);
        var askedIds = isStrong ? replicaIds : [.. CollectionsMarshal.AsSpan(services.Replicas.OrderForRead(replicaIds))[..required]];
        if (results.IsLeftOut(index) || askedIds.Any(_isAvoided))
        {
            return;
        }

        var trace = OperationTrace.Begin(services.Observer, operation, isForwarded: false, _traceOfCalls is null, Node.Time);
        _traceOfCalls ??= trace;
        _reads.Add(new(index, askedIds, required, replicaIds.Length, trace));
    }

    /// <returns>False if a replica has not responded within its hedge delay.</returns>
    private async Task<bool> AskAsync(ImmutableArray<string> nodeIds)
    {
        List<(string NodeId, List<Read> Reads, Task<PeerResponse?[]> Responses)> calls = [];
        var maxWait = TimeSpan.Zero;
        foreach (var nodeId in nodeIds)
        {
            var reads = _reads.FindAll(read => read.MayBeAtRest && read.AskedIds.Contains(nodeId));
            if (reads.Count > 0)
            {
                calls.Add((nodeId, reads, SendAsync(nodeId, reads)));
                maxWait = TimeSpan.FromTicks(Math.Max(maxWait.Ticks, services.Detector.BundleHedgeDelay(nodeId).Ticks));
            }
        }

        var all = Task.WhenAll(calls.Select(static call => call.Responses));
        await ResponseSignal.WaitForAsync(all, deadline.Min(Deadline.After(maxWait, Node.Time)), Node.TimeoutTimer);
        if (!all.IsCompleted)
        {
            // Record the replicas that are late, or the single reads that follow would wait for them again.
            var hadTime = !deadline.HasPassed(Node.Time);
            foreach (var late in calls.Where(call => hadTime && !call.Responses.IsCompleted && call.NodeId != Node.SelfId))
            {
                services.Detector.ObserveLateRead(late.NodeId);
            }

            return false;
        }

        foreach (var (_, reads, pending) in calls)
        {
            foreach (var (read, response) in reads.Zip(await pending))
            {
                read.Add(FindRecordAtRest(response));
            }
        }

        return true;
    }

    /// <summary>Repeats the requests that a replica omits because its response is full or its disk is slow, while that helps.</summary>
    private async Task<PeerResponse?[]> SendAsync(string nodeId, List<Read> reads)
    {
        var responses = new PeerResponse?[reads.Count];
        var unanswered = Enumerable.Range(0, reads.Count).ToList();
        for (var answeredCount = 1; answeredCount > 0 && unanswered.Count > 0;)
        {
            var call = _traceOfCalls?.Calls?.Begin(nodeId, CallKind.Read);
            var sent = SendOnceAsync(nodeId, [.. unanswered.Select(index => results.Operations[reads[index].Index])]);
            var parts = ResponseBundle.Split(await (call?.AwaitAndRecordAsync(sent) ?? sent), unanswered.Count);
            for (var i = 0; i < unanswered.Count; i++)
            {
                responses[unanswered[i]] = parts[i];
            }

            answeredCount = unanswered.RemoveAll(index => responses[index] is not null);
        }

        return responses;
    }

    private async Task<PeerResponse> SendOnceAsync(string nodeId, ImmutableArray<KeyOperation> reads)
    {
        if (isStrong || nodeId != Node.SelfId)
        {
            return await services.Acceptors.SendSharedAsync(view, nodeId, new RequestBundle([.. reads.Select(RequestOf)]), deadline);
        }

        var local = reads.Select(read => services.Replicas.ReadUpToAsync(view, nodeId, read.Key, MaxRecordSizeBytes, deadline));
        return new ResponseBundle(ImmutableCollectionsMarshal.AsImmutableArray(await Task.WhenAll(local)), OmittedIndexes: []);
    }

    private PeerRequest RequestOf(KeyOperation read) => isStrong
        ? new PrepareRequest(read.Key, Ballot.None)
        {
            SenderId = Node.SelfId,
            Ring = view.RingStep,
            MaxRecordSizeBytes = MaxRecordSizeBytes,
        }
        : new ReadReplica(read.Key) { SenderId = Node.SelfId, Ring = view.RingStep, MaxRecordSizeBytes = MaxRecordSizeBytes };

    private static DottedVersionVectorSet? FindRecordAtRest(PeerResponse? response) => response switch
    {
        ReplicaRead { HasPendingProposal: false } read => read.Versions,
        AcceptorResponse { IsGranted: true, HasCompletePartitionCopy: true, Register.Accepted: null, Versions.EarliestExpiresAtMs: 0 } vote
            => vote.Versions,
        _ => null,
    };

    private void CompleteIfAgreed(Read read, TimeReading now)
    {
        if (read is not { IsAgreed: true, Record: { } record } || !now.CanDetermineExpiry(record))
        {
            return;
        }

        var quorum = new ReadQuorum(IsReached: true, read.AskedIds, read.RequiredResponses, read.ReplicaCount);
        var result = quorum.ResultOf(Node, results.Operations[read.Index], record, now);
        read.Trace?.Complete(result);
        results.Set(read.Index, result);
    }

    /// <param name="Index">The read's position in the batch.</param>
    private sealed record Read(int Index, ImmutableArray<string> AskedIds, int RequiredResponses, int ReplicaCount, OperationTrace? Trace)
    {
        private int _responseCount;

        internal bool IsAgreed => _responseCount == AskedIds.Length && MayBeAtRest;

        /// <summary>The record of the first replica that has responded.</summary>
        internal DottedVersionVectorSet? Record { get; private set; }

        internal bool MayBeAtRest { get; private set; } = true;

        /// <param name="record">Null if the replica has failed, or its copy is not at rest.</param>
        internal void Add(DottedVersionVectorSet? record)
        {
            Record ??= record;
            _responseCount++;
            MayBeAtRest &= record is not null && record.Equals(Record);
        }
    }
}
