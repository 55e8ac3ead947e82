using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>
/// Tests a Paxos proposer that reuses its prepared ballot after it has missed a TTL renewal that a majority of the replicas stored.
/// </summary>
public sealed class MissedRenewalTests : IDisposable
{
    private readonly Scenario _scenario = Scenario.Start(new StorageNodeOptions { SloppyQuorum = false }, nodes: 3);
    private readonly OperationResult _first;
    private readonly long _renewedToMs;

    public MissedRenewalTests()
    {
        var leader = _scenario.PreferenceList[0];
        _first = _scenario.Execute(leader, Write(Condition.NoValue) with { ExpiresAtMs = leader.Engine!.ClusterTimeMs!.Value + 300 });
        _scenario.RunUntil(() => _scenario.Cluster.Nodes.All(static node => Scenario.StoredAt(node).IsLive), "the write is committed");
        _renewedToMs = _first.Versions.ExpiresAtMs + 60_000;
        _scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { leader.NodeId });
        RenewWithoutProposer(_scenario.PreferenceList[1], sender: _scenario.PreferenceList[2]);
        _scenario.Cluster.Network.Conditions.Isolate(null);
    }

    [Fact]
    public void Write_that_keeps_the_TTL_preserves_a_renewal_that_the_proposer_missed()
    {
        var kept = _scenario.Execute(_scenario.PreferenceList[0], Write(IfMatch(_first)) with { KeepsExpiry = true });

        Assert.Equal((OperationStatus.Written, _renewedToMs), (kept.Status, kept.Versions.ExpiresAtMs));
    }

    [Fact]
    public void If_Match_write_to_a_renewed_value_succeeds_after_its_original_expiry_time()
    {
        _scenario.Cluster.Network.Conditions.AddLatency(_scenario.PreferenceList[0].NodeId, TimeSpan.FromMilliseconds(170));

        Assert.Equal(OperationStatus.Written, _scenario.Execute(_scenario.PreferenceList[0], Write(IfMatch(_first))).Status);
    }

    public void Dispose() => _scenario.Dispose();

    private static WriteKey Write(Condition expected) => WriteKey.Linearizable(Scenario.SomeKey, null, "1"u8.ToArray(), expected);

    /// <summary>Forwards the renewal as a quorum write, as a node does that sees no healthy majority.</summary>
    private void RenewWithoutProposer(SimulatedNode coordinator, SimulatedNode sender)
    {
        var clock = Assert.IsType<Pong>(Send(Ping.Instance)).Clock;
        var renewal = new ReadKey(Scenario.SomeKey, Quorum: null) { ExtendExpiryToMs = _renewedToMs };

        Assert.IsType<OperationCoordinated>(Send(new CoordinateOperation(renewal, new OperationId(1, 1), clock)));
        Assert.Equal(_renewedToMs, Scenario.StoredAt(sender).ExpiresAtMs);

        PeerResponse Send(PeerRequest request) => _scenario.Invoke(coordinator, at => at.Engine!.HandleAsync(
            request with { SenderId = sender.NodeId, Ring = at.Engine.Membership.Current.RingStep }, Deadline.Never, default));
    }
}
