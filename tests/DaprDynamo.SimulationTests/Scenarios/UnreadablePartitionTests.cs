using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Watches;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Background work continues for the other partitions if the index of the first one is unreadable.</summary>
public sealed class UnreadablePartitionTests : IDisposable
{
    // The scrub at a start would find the proposal too.
    private readonly Scenario _scenario =
        Scenario.Start(new() { TombstoneGraceMs = 20_000, MessageLifetimeMs = 40_000, Capacity = new() { StartupScrubSizeBytes = 0 } }, 1);

    public UnreadablePartitionTests() => Node.Disk.UnreadablePartition = 0;

    private SimulatedNode Node => _scenario.Cluster.Nodes[0];

    private List<Key> ReadableKeys => [.. ManyKeys.Of(100).Where(key => _scenario.Cluster.View.Settings.Space.PartitionOf(key) != 0)];

    public void Dispose() => _scenario.Dispose();

    [Fact]
    public void Proposal_from_before_a_restart_is_recovered()
    {
        var ballot = new Ballot(1, 1);
        Node.Crash();
        Node.Start();
        Put(Node, ReadableKeys[0], new Register { PromisedBallot = ballot, Accepted = ProposalOf(ballot, "value") });

        _scenario.Run(TimeSpan.FromSeconds(10));

        Assert.Null(RegisterAt(Node, ReadableKeys[0])!.Accepted);
    }

    [Fact]
    public void Expired_values_are_reported_and_reaped()
    {
        var reader = _scenario.Watch(Node);
        _scenario.WriteAll(Node, ManyKeys.Of(100), ttlSeconds: 10);

        _scenario.Run(TimeSpan.FromSeconds(15));
        Assert.All(ReadableKeys, key => Assert.Equal(ChangeKind.Expired, reader.EventsFor(key)[^1].Kind));

        _scenario.Run(TimeSpan.FromSeconds(30));
        Assert.Equal(ReadableKeys.Count, Node.Engine!.Admin.Statistics.TombstonesReaped);
    }

    [Fact]
    public void Expired_values_are_reaped_without_an_index()
    {
        _scenario.WriteAll(Node, ManyKeys.Of(100), ttlSeconds: 10);
        Node.Disk.IsBuildingIndex = true;

        _scenario.Run(TimeSpan.FromSeconds(45));

        Assert.Equal(ReadableKeys.Count, Node.Engine!.Admin.Statistics.TombstonesReaped);
    }
}
