using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster;

/// <summary>
/// The dependencies that a host supplies to a node. All I/O, time and randomness pass through them, so that the simulator can replace
/// them.
/// </summary>
/// <param name="Store">Stores the node's records. The host owns it, and disposes of it after the node.</param>
/// <param name="Transport">Sends requests to peers.</param>
/// <param name="Time">Provides clocks and timers.</param>
/// <param name="Random">The node's only source of randomness. It is used only while the node starts.</param>
/// <param name="Logger">Receives messages for operators.</param>
/// <param name="Observer">Is notified of every client operation; null to disable tracing.</param>
public sealed record NodePorts(
    IRecordStore Store, IReplicaTransport Transport, TimeProvider Time, Random Random, ILogger<StorageNode> Logger,
    IOperationObserver? Observer = null)
{
    /// <summary>Is notified of contended keys; null to report none.</summary>
    public IContentionObserver? Contention { get; init; }

    /// <summary>The random ID of this process that the transport sends to peers; null if it sends none.</summary>
    public ulong? ProcessId { get; init; }
}
