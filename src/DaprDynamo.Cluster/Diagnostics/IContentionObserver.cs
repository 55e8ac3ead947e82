using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Diagnostics;

/// <summary>Learns for which keys operations compete at this node's proposers.</summary>
public interface IContentionObserver
{
    /// <summary>Called once for an operation that queues with others behind a transaction's lock. Must not block.</summary>
    void OnContended(Key key);
}
