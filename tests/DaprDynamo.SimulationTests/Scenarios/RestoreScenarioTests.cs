using System.Text;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.Storage;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>The steps for restoring some of three nodes. No regular anti-entropy exchange falls between a snapshot and a restore.</summary>
public abstract class RestoreScenarioTests : IDisposable
{
    private protected static readonly TimeSpan LongerThanAnyTimeout = TimeSpan.FromSeconds(20);
    private protected static readonly Key Deleted = Scenario.SomeKey;
    private protected static readonly Key Kept = Key.FromText("kept");

    private protected Scenario Sim { get; } = Scenario.Start(
        new() { ExchangeIntervalMs = 3_600_000, MembershipSyncTimeoutMs = 1_000, TombstoneGraceMs = 2_000, MessageLifetimeMs = 8_000 },
        nodes: 3);

    private protected List<SimulatedNode> Nodes => [.. Sim.Cluster.Nodes];

    public void Dispose()
    {
        Sim.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected void Put(SimulatedNode at, Key key, int quorum, string value = "1") =>
        Assert.True(Sim.Execute(at, WriteKey.Put(key, quorum, Encoding.UTF8.GetBytes(value), VersionVector.Empty)).HasWritten);

    private protected List<MemoryRecordStore> Snapshot(int count)
    {
        Sim.Run(TimeSpan.FromSeconds(2));
        return [.. Nodes.Take(count).Select(node => node.Disk.TakeSnapshot())];
    }

    private protected void DeleteAndReap()
    {
        Assert.Equal(OperationStatus.Deleted, Sim.Delete(Nodes[0]).Status);
        Sim.RunUntil(() => Nodes.TrueForAll(node => Scenario.StoredAt(node).IsEmpty), "the tombstone is reaped");
    }

    private protected void RestoreFromBeforeDelete(int count, bool isDeclared)
    {
        Put(Nodes[0], Deleted, quorum: 3);
        var copies = Snapshot(count);
        DeleteAndReap();
        StopAllAndRestore(copies, isDeclared);
    }

    private protected void StopAllAndRestore(List<MemoryRecordStore> copies, bool isDeclared)
    {
        Nodes.ForEach(node => node.Crash());
        foreach (var (node, copy) in Nodes.Zip(copies))
        {
            node.RestoreDisk(copy, isDeclared);
        }
    }

    /// <summary>Starts the nodes whose indexes are the digits of a string.</summary>
    private protected void StartSlowly(string order)
    {
        foreach (var digit in order)
        {
            Nodes[digit - '0'].Start();
            Sim.Run(LongerThanAnyTimeout);
        }
    }

    private protected void AssertStaysDeleted() => Assert.All(Nodes, node =>
    {
        Assert.False(Scenario.StoredAt(node).IsLive);
        Assert.Equal(OperationStatus.NotFound, Sim.Get(node, quorum: 3).Status);
    });
}
