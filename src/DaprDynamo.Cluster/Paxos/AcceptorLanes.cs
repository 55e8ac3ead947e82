using System.Collections.Concurrent;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Peers;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// The bundlers through which the Paxos requests of all keys share messages. Each acceptor has one for each phase, because a bundle's
/// response waits for its slowest request. Thread-safe.
/// </summary>
internal sealed class AcceptorLanes(ReplicaClient replicas)
{
    private readonly ConcurrentDictionary<(string NodeId, PaxosPhase Phase), RequestBundler> _bundlers = new();

    internal RequestBundler For(string nodeId, PaxosPhase phase) =>
        _bundlers.GetOrAdd((nodeId, phase), static (_, replicas) => replicas.NewBundler(buffersWhileSending: true), replicas);
}
