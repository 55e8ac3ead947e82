using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Transfers;
using DaprDynamo.Core.Membership;
using DaprDynamo.Storage;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.SimulationTests.Cluster;

public class RecordHandoffTests
{
    [Fact]
    public async Task Handoff_counts_a_record_as_transferred_when_its_owner_confirms_the_merge() =>
        Assert.Equal((IsConfirmed: true, Transferred: 1), await HandOffOneRecordAsync(ReplicaMerged.Instance));

    [Theory]
    [InlineData(PeerFailureKind.StoreFull)]
    [InlineData(PeerFailureKind.Failed)]
    [InlineData(PeerFailureKind.Unreachable)]
    [InlineData(PeerFailureKind.NoAnswer)]
    public async Task Record_that_the_owner_does_not_acknowledge_does_not_count_as_transferred(PeerFailureKind kind) =>
        Assert.Equal((IsConfirmed: false, Transferred: 0), await HandOffOneRecordAsync(new PeerFailure(kind, "The merge failed.")));

    /// <summary>An owner that accepts fewer concurrent merges than it is sent rejects some in every round of the handoff.</summary>
    [Fact]
    public async Task Record_that_an_overloaded_owner_rejects_is_sent_again() => Assert.Equal(
        (IsConfirmed: true, Transferred: 1),
        await HandOffOneRecordAsync(new PeerFailure(PeerFailureKind.Overloaded, "The owner is busy."), ReplicaMerged.Instance));

    private static async Task<(bool IsConfirmed, long Transferred)> HandOffOneRecordAsync(params PeerResponse[] mergeResponses)
    {
        var node = await IdleNode.CreateAsync();
        var options = node.Options;
        await using var store = new MemoryRecordStore(node.Space);
        var records = new LocalRecords(store, node.Space, node.Time, node.ClusterTime, options);
        var key = Key("orphan");
        await store.ChangeAsync(key, Write("v"), CancellationToken.None);

        // Pass no local replica: the partition's owner is another node, so the local one is never used.
        var peers = PeerServices.Create(node, local: null!, new EmptyOwner(mergeResponses));
        var pushed = await new RecordHandoff(node, records, peers.Client).PushAsync(
            node.Members.Current, node.Space.PartitionOf(key), ["node-2"], _ => Task.FromResult(0), new BackgroundThrottle(node.Time),
            CancellationToken.None);
        return (pushed.IsComplete, node.Statistics.OrphanedRecordsTransferred);
    }

    /// <summary>A fake owner that holds no record, and responds to merges as given. It repeats the last response.</summary>
    private sealed class EmptyOwner(PeerResponse[] mergeResponses) : IReplicaTransport
    {
        private int _merges;

        public string? NotReadyReason => null;

        public Task<PeerResponse> SendAsync(
            MemberRecord target, PeerRequest request, Deadline deadline, CancellationToken cancellationToken) =>
            Task.FromResult(request switch
            {
                Ping => new Pong(new ClockEcho(Session: 2, ClockMs: 60_000), new MemberStatus(0, 0, 0, 0, TransferProgress.None)),
                CompareKeys => new KeysCompared([Key("orphan")], ComparedUpTo: null),
                MergeReplica => mergeResponses[Math.Min(_merges++, mergeResponses.Length - 1)],
                _ => throw new InvalidOperationException($"Unexpected request {request}."),
            });
    }
}
