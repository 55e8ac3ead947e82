using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Watches;

/// <summary>Lets a long poll wait for a change of one key on any member. Dispose of it afterwards.</summary>
public sealed class KeyWatch : IDisposable
{
    private readonly NodeContext _node;
    private readonly WatchHub _hub;
    private readonly ReadCoalescer<ReadKey, OperationResult> _reads;
    private readonly ReadKey _readOperation;
    private readonly SingleKeyWatch _watch = new();
    private readonly IDisposable _registration;

    internal KeyWatch(NodeContext node, WatchHub hub, ReadCoalescer<ReadKey, OperationResult> reads, ReadKey read)
    {
        _node = node;
        _hub = hub;
        _reads = reads;
        _readOperation = read;
        _registration = hub.Add(_watch, read.Key.Utf8);
    }

    /// <summary>Whether changes would be missed, because this node has left the cluster or reaches too few members.</summary>
    public bool IsDisconnectedFromCluster => _hub.IsDisconnectedFromCluster;

    /// <summary>Completes once the watch is active. From then on, every change is either visible to a read or wakes the watch.</summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task WaitUntilActiveAsync(CancellationToken cancellationToken) => _hub.WaitUntilLogPollingStartsAsync(cancellationToken);

    /// <summary>Completes when the key may have changed, the watch is interrupted, or the deadline has passed.</summary>
    /// <returns>False if the deadline has passed.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<bool> WaitAsync(Deadline deadline, CancellationToken cancellationToken) =>
        IsDisconnectedFromCluster
            ? Task.FromResult(true)
            : _watch.Changed.WaitAsync(deadline.Remaining(_node.Time), _node.Time, cancellationToken);

    /// <summary>Reads the watched key again. If one change wakes several watches of this key, they share a single read.</summary>
    /// <returns>Null if the read failed.</returns>
    public Task<OperationResult?> ReadAsync() => _reads.ReadAsync(_readOperation);

    /// <inheritdoc/>
    public void Dispose() => _registration.Dispose();
}
