using DaprDynamo.Cluster.Records;

namespace DaprDynamo.Cluster;

/// <summary>
/// Groups the components that hold the node's local state, for the classes that wire up the node. Other classes receive only the components
/// that they use.
/// </summary>
/// <param name="Store">The store, for components that keep their own metadata.</param>
/// <param name="Records">The node's replica of each key.</param>
/// <param name="Registers">The Paxos state of each key.</param>
/// <param name="Hints">The records that the node holds for unreachable replicas.</param>
/// <param name="Losses">The records that no replica could restore.</param>
/// <param name="Pending">The uncommitted proposals, as readers see them.</param>
internal sealed record LocalState(
    IRecordStore Store, LocalRecords Records, RegisterStore Registers, HintStore Hints, LostRecordLedger Losses, PendingProposals Pending);
