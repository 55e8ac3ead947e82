using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Clients;

/// <summary>Adds and removes an index of the clients' values at random nodes, and keeps some nodes from building it.</summary>
internal sealed class IndexChanger(Simulator simulator, SimulatedCluster cluster, Random random)
{
    private const double UnindexedNodeShare = 0.3;
    private const double RemovalShare = 0.15;

    private static readonly IndexDefinition Index = new(Prefix: null, IndexedPath.Parse("@"));
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private TimeSpan _nextChangeAt;

    internal void ChangeIfDue()
    {
        var node = random.Pick(cluster.Nodes);
        if (simulator.Now < _nextChangeAt || node is not { Process: { } process, Engine: { NotServingReason: null } engine })
        {
            return;
        }

        _nextChangeAt = simulator.Now + Interval;
        random.Pick(cluster.Nodes).Disk.RefusesValueIndexes = random.Chance(UnindexedNodeShare);
        var isRemoval = random.Chance(RemovalShare);
        simulator.Schedule(TimeSpan.Zero, process, () => _ = ChangeAsync(engine, isRemoval));
    }

    private async Task ChangeAsync(StorageNode engine, bool isRemoval)
    {
        try
        {
            await (isRemoval ? engine.Indexes.RemoveAsync(Index) : engine.Indexes.AddAsync(Index));
        }
        catch (StoreException)
        {
            // The node's disk is faulty, and a later change goes to another node.
        }
        catch (Exception failure)
        {
            simulator.Fail($"{engine.Membership.SelfId} threw while changing an index: {failure}");
        }
    }
}
