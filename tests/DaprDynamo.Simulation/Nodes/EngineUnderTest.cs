using System.Runtime.CompilerServices;
using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Paxos;

namespace DaprDynamo.Simulation.Nodes;

/// <summary>
/// Collects the simulator's assumptions about the engine's lifecycle and internals, so that they can be updated in one place.
/// </summary>
internal static class EngineUnderTest
{
    /// <summary>The maximum number of pending events on an idle node: the timers of its background loops, plus a few per member.</summary>
    internal static int MaxIdleEvents(int members) => 40 + (4 * members);

    internal static Task<StorageNode> StartAsync(StorageNodeOptions options, MembershipOptions membership, NodePorts ports) =>
        StorageNode.StartAsync(options, membership, ports, CancellationToken.None);

    /// <summary>Stops the engine gracefully.</summary>
    internal static Task StopAsync(StorageNode node) => node.DisposeAsync().AsTask();

    /// <summary>The roots of the node's hash trees by partition.</summary>
    internal static IReadOnlyList<ulong?> HashTreeRootsOf(StorageNode node)
    {
        ArgumentNullException.ThrowIfNull(node);
        return node.Admin.HashTreeRoots;
    }

    internal static IEnumerable<KeyProposer> KeyProposersOf(StorageNode node) =>
        DriversOf(ProposerOf(node)).SelectMany(static driver => TableOf(driver).All);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_proposer")]
    private static extern ref Proposer ProposerOf(StorageNode node);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_drivers")]
    private static extern ref ProposerDriver[] DriversOf(Proposer proposer);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_proposers")]
    private static extern ref KeyProposerTable TableOf(ProposerDriver driver);
}
