using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Changes of the indexes reach every member, and need no quorum.</summary>
public sealed class IndexGossipTests : IDisposable
{
    private readonly Scenario _scenario = Scenario.Start(new StorageNodeOptions());

    private IReadOnlyList<SimulatedNode> Nodes => _scenario.PreferenceList;

    public void Dispose() => _scenario.Dispose();

    [Fact]
    public void Member_that_was_down_and_a_new_one_learn_the_changes_by_gossip()
    {
        var (writer, absent) = (Nodes[0], Nodes[1]);
        Assert.Equal(IndexChangeResult.Changed, Add(writer, 1));
        absent.Crash();
        Assert.Equal(IndexChangeResult.Changed, _scenario.Invoke(writer, static node => node.Engine!.Indexes.RemoveAsync(Index(1))));
        Assert.Equal(IndexChangeResult.Changed, Add(writer, 2));
        _scenario.Run(TimeSpan.FromSeconds(1));
        Assert.Equal([absent.NodeId], Assert.Single(List(writer)).PendingNodeIds.AsEnumerable());

        var digest = writer.Engine!.Indexes.Digest;
        absent.Start();
        var joined = _scenario.Join();

        _scenario.RunUntil(() => absent.Engine?.Indexes.Digest == digest && joined.Engine?.Indexes.Digest == digest, "they have it");
        _scenario.Run(TimeSpan.FromSeconds(10));
        var status = Assert.Single(List(absent));
        Assert.Equal(Index(2), status.Index);
        Assert.Empty(status.PendingNodeIds);
    }

    [Fact]
    public void Thirty_third_index_is_rejected_by_any_member()
    {
        Assert.All(Enumerable.Range(0, 32), i => Assert.Equal(IndexChangeResult.Changed, Add(Nodes[i % 3], i)));

        Assert.Equal(IndexChangeResult.TooMany, Add(Nodes[3], 32));
        Assert.Equal(IndexChangeResult.Unchanged, Add(Nodes[3], 31));
    }

    private static IndexDefinition Index(int number) => new(Prefix: null, IndexedPath.Parse($"@.m{number}"));

    private IndexChangeResult Add(SimulatedNode at, int number) =>
        _scenario.Invoke(at, node => node.Engine!.Indexes.AddAsync(Index(number)));

    private IndexStatus[] List(SimulatedNode at) => [.. _scenario.Invoke(at, static node => node.Engine!.Indexes.ListAsync(default))];
}
