using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>Tests which replicas a linearizable read contacts.</summary>
public sealed class MajorityReadTests : IDisposable
{
    private static readonly StorageNodeOptions Engine = new();

    private readonly Scenario _scenario = Scenario.Start(Engine, nodes: 3);
    private readonly List<string> _contactedIds = [];

    public MajorityReadTests()
    {
        WriteLinearizable(_scenario, First, Scenario.SomeKey, "value", Condition.NoValue);
        _scenario.Run(TimeSpan.FromSeconds(1));
        _scenario.Cluster.Network.OnRequestSending = (_, to, request) => _contactedIds.AddRange(request is PrepareRequest ? [to] : []);
    }

    private SimulatedNode First => _scenario.PreferenceList[0];

    private SimulatedNode Second => _scenario.NodeOf(ReadOrder[1]);

    private SimulatedNode Third => _scenario.NodeOf(ReadOrder[2]);

    private List<string> ReadOrder => new ReadPreference(First.NodeId).Order(_scenario.Cluster.View.MemberIds, memberCount: 3);

    public void Dispose() => _scenario.Dispose();

    [Fact]
    public void Strong_read_contacts_only_a_majority()
    {
        Assert.Equal(["value"], Read());

        Assert.Equal([Second.NodeId], _contactedIds);
    }

    [Fact]
    public void Strong_read_hedges_when_a_replica_does_not_respond()
    {
        _scenario.Cluster.Network.Conditions.Isolate(new HashSet<string> { Second.NodeId });
        var startedAt = _scenario.Now;

        Assert.Equal(["value"], Read());

        Assert.Equal([Second.NodeId, Third.NodeId], _contactedIds);
        Assert.InRange((_scenario.Now - startedAt).TotalMilliseconds, 0, Engine.MaxHedgeDelayMs);
    }

    [Fact]
    public void Strong_read_replaces_a_replica_that_fails()
    {
        Put(Second, Scenario.SomeKey, new StoredRegister(new byte[] { 0xFF }));

        Assert.Equal(["value"], Read());

        Assert.Equal([Second.NodeId, Third.NodeId], _contactedIds.Take(2));
    }

    [Fact]
    public void Strong_reads_learn_to_avoid_a_slow_replica()
    {
        _scenario.Cluster.Network.Conditions.AddLatency(Second.NodeId, TimeSpan.FromMilliseconds(150));
        for (var i = 0; i < 20; i++)
        {
            Read();
        }

        _contactedIds.Clear();
        Read();

        Assert.Equal([Third.NodeId], _contactedIds);
    }

    private string[] Read() => ReadLinearizable(_scenario, First, Scenario.SomeKey);
}
