using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>Finds on the disks the further keys that need a majority before a transaction's proposal can be recovered.</summary>
internal static class TransactionKeys
{
    /// <summary>Returns an intent's anchor, and the keys that the attempt's decision lists.</summary>
    internal static IEnumerable<Key> AwaitedBy(Proposal proposal, SimulatedCluster cluster) => proposal.Role switch
    {
        Decision decision => decision.Intents.Select(static intent => intent.Key),
        Intent intent => OpenProposalsOf(intent.Anchor, cluster)
            .Where(open => open.Role is Decision decision && decision.AttemptId == intent.AttemptId)
            .SelectMany(open => AwaitedBy(open, cluster))
            .Append(intent.Anchor)
            .Distinct(),
        _ => [],
    };

    internal static IEnumerable<Proposal> OpenProposalsOf(Key key, SimulatedCluster cluster) =>
        cluster.Nodes.Select(node => StoredPages.RegisterOf(node.Disk.DurableStore, key).Accepted).OfType<Proposal>();
}
