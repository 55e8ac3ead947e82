using System.Collections.Immutable;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Operations;

/// <summary>The components that a <see cref="BulkStrongRead"/> uses.</summary>
internal sealed record BulkReadServices(
    NodeContext Node, AcceptorClient Acceptors, FailureDetector Detector, IOperationObserver? Observer);

/// <summary>
/// Serves many strong reads with one message to each replica, and without their proposers. That is linearizable if every replica of a key
/// stores the same record, and none has an accepted proposal:
/// <list type="bullet">
/// <item>A completed write, and a transaction's lock, is on a majority, so the record lacks none, and no later read can miss it.</item>
/// <item>No replica holds a proposal that recovery could still complete, and each rejects one whose proposer lacks the record. A proposer
/// would therefore have no rival to preempt.</item>
/// </list>
/// Any other key is left to its proposer. So is a value with an expiry, because acceptors do not notice that a proposal has missed a
/// renewal.
/// </summary>
internal sealed class BulkStrongRead(BulkReadServices services, ClusterView view, BatchResults results, Deadline deadline)
{
    private readonly List<Read> _reads = [];
    private OperationTrace? _traceOfCalls;

    private NodeContext Node => services.Node;

    internal static bool CanServe(KeyOperation operation) => operation is ReadKey { IsLinearizable: true, ExtendExpiryToMs: 0 };

    /// <summary>Sets the results of those reads that need no proposer.</summary>
    /// <param name="indexes">Positions in the batch. The ring must not be changing.</param>
    /// <returns>False if a replica has not responded in time, so that further reads should not wait for it.</returns>
    internal async Task<bool> RunAsync(int[] indexes)
    {
        foreach (var index in indexes)
        {
            Add(index);
        }

        // The local replica responds first, because that spares the peers the keys that need their proposer anyway.
        foreach (var nodeIds in (ImmutableArray<string>[])[[Node.SelfId], view.MemberIds.Remove(Node.SelfId)])
        {
            var isInTime = await AskAsync(nodeIds);
            if (!isInTime)
            {
                return false;
            }
        }

        _reads.ForEach(CompleteIfAgreed);
        return true;
    }

    private void Add(int index)
    {
        var operation = results.Operations[index];
        var replicaIds = view.PreferenceListOf(operation.Key).ReplicaIds;
        if (results.IsLeftOut(index) || replicaIds.Any(services.Detector.IsSuspect))
        {
            return;
        }

        var request = new PrepareRequest(operation.Key, Ballot.None)
        {
            SenderId = Node.SelfId,
            RingEpoch = view.RingEpoch,
            MaxRecordSizeBytes = Node.Options.Capacity.MaxSmallRecordSizeBytes,
        };
        var trace = OperationTrace.Begin(services.Observer, operation, isForwarded: false, _traceOfCalls is null, Node.Time);
        _traceOfCalls ??= trace;
        _reads.Add(new(index, request, replicaIds, trace));
    }

    /// <returns>False if a replica has not responded within its hedge delay.</returns>
    private async Task<bool> AskAsync(ImmutableArray<string> nodeIds)
    {
        List<(List<Read> Reads, Task<PeerResponse?[]> Responses)> calls = [];
        var maxWait = TimeSpan.Zero;
        foreach (var nodeId in nodeIds)
        {
            var reads = _reads.FindAll(read => !read.NeedsProposer && read.ReplicaIds.Contains(nodeId));
            if (reads.Count > 0)
            {
                calls.Add((reads, SendAsync(nodeId, reads)));
                maxWait = TimeSpan.FromTicks(Math.Max(maxWait.Ticks, services.Detector.BundleHedgeDelay(nodeId).Ticks));
            }
        }

        var all = Task.WhenAll(calls.Select(static call => call.Responses));
        await ResponseSignal.WaitForAsync(all, deadline.Min(Deadline.After(maxWait, Node.Time)), Node.TimeoutTimer);
        if (!all.IsCompleted)
        {
            return false;
        }

        foreach (var (reads, pending) in calls)
        {
            foreach (var (read, response) in reads.Zip(await pending))
            {
                read.Add(response);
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
            var bundle = new RequestBundle([.. unanswered.Select(index => reads[index].Request)]);
            var call = _traceOfCalls?.BeginCall(nodeId, CallKind.Read);
            var sent = services.Acceptors.SendSharedAsync(view, nodeId, bundle, deadline);
            var parts = ResponseBundle.Split(await (call?.AwaitAndRecordAsync(sent) ?? sent), unanswered.Count);
            for (var i = 0; i < unanswered.Count; i++)
            {
                responses[unanswered[i]] = parts[i];
            }

            answeredCount = unanswered.RemoveAll(index => responses[index] is not null);
        }

        return responses;
    }

    private void CompleteIfAgreed(Read read)
    {
        if (read is not { IsAgreed: true, Record: { } record })
        {
            return;
        }

        var quorum = view.Settings.Quorum;
        var required = quorum.EffectiveQuorum(results.Operations[read.Index].Quorum, quorum.ReadQuorum);
        var status = record.IsLive ? OperationStatus.Found : OperationStatus.NotFound;
        var result = new OperationResult(status, Node.SelfId, OperationEffect.None)
        {
            Versions = record,
            CausalContext = record.Context,
            Responders = read.ReplicaIds,
            RequiredResponses = Math.Min(required, read.ReplicaIds.Length),
            ReplicaCount = read.ReplicaIds.Length,
        };
        read.Trace?.Complete(result);
        results.Set(read.Index, result);
    }

    /// <param name="Index">The read's position in the batch.</param>
    private sealed record Read(int Index, PrepareRequest Request, ImmutableArray<string> ReplicaIds, OperationTrace? Trace)
    {
        private int _voteCount;

        internal bool IsAgreed => _voteCount == ReplicaIds.Length && !NeedsProposer;

        /// <summary>The record of the first replica that has responded.</summary>
        internal DottedVersionVectorSet? Record { get; private set; }

        internal bool NeedsProposer { get; private set; }

        internal void Add(PeerResponse? response)
        {
            var vote = response as AcceptorResponse;
            Record ??= vote?.Versions;
            _voteCount++;
            NeedsProposer |= vote is not { IsGranted: true, HasCompletePartitionCopy: true, Register.Accepted: null }
                || vote.Versions.EarliestExpiresAtMs != 0
                || !vote.Versions.Equals(Record);
        }
    }
}
