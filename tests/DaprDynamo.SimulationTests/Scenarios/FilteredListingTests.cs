using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>A filtered listing returns the keys for which a read finds a matching value, although single replicas differ.</summary>
public sealed class FilteredListingTests : IDisposable
{
    private static readonly ValueFilter IsTwo = ValueFilter.Parse("@ == 2");

    // Only read repair makes replicas converge.
    private readonly Scenario _scenario = Scenario.Start(new StorageNodeOptions { ExchangeIntervalMs = 3_600_000, SloppyQuorum = false });

    private IReadOnlyList<SimulatedNode> Nodes => _scenario.PreferenceList;

    public void Dispose() => _scenario.Dispose();

    [Fact]
    public void Replica_that_has_missed_writes_neither_adds_nor_hides_a_key()
    {
        var (keys, stale, writer) = (ManyKeys.Of(40), Nodes[0], Nodes[1]);
        var before = keys.Select((key, i) => Put(writer, key, i % 2 == 0 ? "1" : "2", VersionVector.Empty)).ToList();
        stale.Crash();
        _ = keys.Select((key, i) => Put(writer, key, i % 2 == 0 ? "2" : "1", before[i].CausalContext)).ToList();
        stale.Start();
        _scenario.RunUntil(() => stale.Engine is { NotServingReason: null }, "it serves again");
        writer.Crash();

        Assert.Equal(keys.Where((_, i) => i % 2 == 0).Order(), FindAll(stale));
    }

    [Fact]
    public void Write_that_is_acknowledged_but_not_committed_is_found()
    {
        Put(Nodes[0], Scenario.SomeKey, "1", VersionVector.Empty);
        _scenario.Cluster.Network.Conditions.Block((from, _, request) => from == Nodes[0].NodeId && request.IsCommit());
        var write = WriteKey.Linearizable(Scenario.SomeKey, null, "2"u8.ToArray(), Condition.None);
        Assert.Equal(OperationStatus.Written, _scenario.Execute(Nodes[0], write).Status);
        Nodes[0].Crash();

        Assert.Equal([Scenario.SomeKey], FindAll(Nodes[1]));
    }

    [Fact]
    public void Key_matches_only_until_its_matching_sibling_expires()
    {
        var expiresAtMs = _scenario.Invoke(Nodes[0], static node => Task.FromResult(node.Engine!.ClusterTimeMs!.Value)) + 5_000;
        Put(Nodes[0], Scenario.SomeKey, "1", VersionVector.Empty);
        var sibling = WriteKey.Put(Scenario.SomeKey, 3, "2"u8.ToArray(), VersionVector.Empty) with { ExpiresAtMs = expiresAtMs };
        Assert.Equal(OperationStatus.Written, _scenario.Execute(Nodes[1], sibling).Status);
        Assert.Equal([Scenario.SomeKey], FindAll(Nodes[3]));

        _scenario.Run(TimeSpan.FromSeconds(7));

        Assert.Empty(FindAll(Nodes[3]));
    }

    private OperationResult Put(SimulatedNode at, Key key, string value, VersionVector seen)
    {
        var result = _scenario.Execute(at, WriteKey.Put(key, null, Encoding.UTF8.GetBytes(value), seen));
        Assert.Equal(OperationStatus.Written, result.Status);
        return result;
    }

    private List<Key> FindAll(SimulatedNode at)
    {
        var found = new List<Key>();
        Key? after = null;
        do
        {
            var page = _scenario.Invoke(at, node => node.Engine!.Keys.FindKeysAsync(
                new(After: after), IsTwo, limit: 7, ScanEffort.Thorough, default, Deadline.After(TimeSpan.FromSeconds(5), node.Clock!),
                CancellationToken.None));
            Assert.Empty(page.PartitionsBelowReadQuorum);
            found.AddRange(page.Keys.Select(static listed => listed.Key));
            after = page.ContinueAfter;
        }
        while (after is not null);
        return found;
    }
}
