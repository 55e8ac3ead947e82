using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Leaves that an operator cancels, or that lack space.</summary>
public sealed class CancelledLeaveTests : IDisposable
{
    private static readonly StorageNodeOptions Engine = new() { HeartbeatIntervalMs = 200, HeartbeatTimeoutMs = 300, DownAfterMs = 2_000 };

    private readonly Scenario _scenario = Scenario.Start(Engine, nodes: 4);
    private readonly SimulatedNode _leaver;
    private readonly SimulatedNode _successor;

    public CancelledLeaveTests() => (_leaver, _successor) = (_scenario.PreferenceList[0], _scenario.PreferenceList[3]);

    private MemberState State => _leaver.Engine!.Membership.Current.Members[_leaver.NodeId].State;

    public void Dispose() => _scenario.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Cancellation_restores_the_ring_and_frees_the_successor(bool isRestarted)
    {
        var digest = _scenario.Cluster.View.Ring.OldRing.Digest;
        var release = HoldTransfers();
        _scenario.Leave(_leaver);
        _scenario.Run(TimeSpan.FromSeconds(2));
        Assert.True(_scenario.Put(_scenario.PreferenceList[1], "kept", VersionVector.Empty, quorum: 3).HasWritten);
        Assert.True(Scenario.StoredAt(_successor).IsLive);
        if (isRestarted)
        {
            _leaver.Crash();
            _leaver.Start();
            _scenario.Run(TimeSpan.FromSeconds(5));
        }

        Assert.Equal(Approval.Granted, Cancel());
        release();

        _scenario.RunUntil(() => !Scenario.StoredAt(_successor).IsLive, "the successor deletes its copy");
        AssertStays();
        Assert.Equal(digest, _scenario.Cluster.View.Ring.NewRing.Digest);
        Assert.True(Scenario.StoredAt(_leaver).IsLive);
    }

    [Fact]
    public void Leave_that_is_cancelled_during_its_vote_does_not_start()
    {
        _scenario.Cluster.Network.Conditions.AddLatency(_leaver.NodeId, TimeSpan.FromMilliseconds(50));
        _scenario.Leave(_leaver);
        _scenario.Run(TimeSpan.FromMilliseconds(30));
        Assert.Equal(MemberState.Ready, State);

        Assert.Equal(Approval.Granted, Cancel());

        AssertStays();
    }

    [Fact]
    public void Cancellation_that_cannot_be_saved_keeps_the_request()
    {
        HoldTransfers();
        _scenario.Leave(_leaver);
        _scenario.Run(TimeSpan.FromSeconds(2));
        _leaver.Disk.AreWritesFailing = true;

        Assert.ThrowsAny<StoreException>(() => Cancel());

        Assert.Equal((MemberState.Leaving, true), (State, _leaver.Engine!.Admin.IsLeaveRequested));
    }

    [Fact]
    public void Cancellation_is_rejected_before_the_request_and_after_the_switch()
    {
        Assert.True(Cancel().IsDenied);
        _scenario.Leave(_leaver);
        var release = _scenario.HoldRingChangeAtSwitch(_leaver);

        Assert.True(Cancel().IsDenied);

        release();
        _scenario.RunUntil(() => _leaver.Engine!.Admin.HasLeftCluster, "the member has left");
    }

    [Fact]
    public void Leave_that_has_waited_for_another_change_starts_only_once_it_fits()
    {
        var release = HoldTransfers();
        _scenario.Join();
        _scenario.RunUntil(() => _leaver.Engine!.Membership.Current.Ring.IsChanging, "the join has started");
        _scenario.Leave(_leaver);
        ReportSpace(new(DataBytes: 1000, AvailableBytes: 1));
        _scenario.Run(TimeSpan.FromSeconds(1));
        release();
        _scenario.RunUntil(() => _scenario.Cluster.IsRingStable, "the join has ended");
        AssertStays();

        ReportSpace(new(DataBytes: 1000, AvailableBytes: 1000));

        _scenario.RunUntil(() => _leaver.Engine!.Admin.HasLeftCluster, "the member has left");
    }

    [Fact]
    public void Members_that_report_no_space_do_not_prevent_a_leave()
    {
        ReportSpace(null);
        _leaver.Engine!.Admin.Reports.Reporter = new SpaceReporter(new(DataBytes: 1000, AvailableBytes: 0));
        _scenario.Run(TimeSpan.FromSeconds(1));

        _scenario.Leave(_leaver);

        _scenario.RunUntil(() => _leaver.Engine!.Admin.HasLeftCluster, "the member has left");
    }

    private Action HoldTransfers() => _scenario.Cluster.Network.Conditions.Block((_, _, request) => request is PullRecords);

    private Approval Cancel() => _scenario.Invoke(_leaver, node => node.Engine!.Admin.CancelLeaveAsync());

    private void AssertStays()
    {
        _scenario.Run(TimeSpan.FromSeconds(10));
        Assert.Equal(MemberState.Ready, State);
        Assert.True(_scenario.Cluster.IsRingStable);
    }

    private void ReportSpace(StoreSpace? space)
    {
        foreach (var node in _scenario.Cluster.Nodes)
        {
            node.Engine!.Admin.Reports.Reporter = new SpaceReporter(space);
        }
    }

    private sealed class SpaceReporter(StoreSpace? space) : INodeReporter
    {
        public NodeBulletin ReadBulletin() => new(LastBackup: null, IsLowOnSpace: false, 0, 0, 0) { Space = space };

        public Task<ReadOnlyMemory<byte>> EncodeProblemsAsync() => throw new NotSupportedException();
    }
}
