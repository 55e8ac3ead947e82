using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Mirrors;

/// <summary>
/// One listing or one watch stream between a mirror (a client that watches a key prefix) and a node. It runs in the node's process, and
/// calls the engine as the node's HTTP API does.
/// </summary>
internal sealed class MirrorConnection(Simulator simulator, SimulatedNode node, Key? prefix, Action ended)
{
    private const int PageLimit = 10;
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(0.3);
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(4);

    /// <summary>
    /// The time without a message after which the connection counts as broken. It is longer than a stream's keep-alive interval.
    /// </summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(15);

    private readonly StorageNode _engine = node.Engine!;
    private readonly SimulatedProcess _process = node.Process!;
    private readonly TimeProvider _clock = node.Clock!;
    private TimeSpan _lastReceivedAt = simulator.Now;
    private Action? _cancel;
    private bool _isClosed;

    internal string NodeId => node.NodeId;

    /// <summary>Whether the node has died, or has sent nothing for too long.</summary>
    internal bool IsBroken => !_process.IsAlive || simulator.Now - _lastReceivedAt > IdleTimeout;

    /// <summary>
    /// Reads the current position in the change feed, lists the keys with their ETags, and passes both to the callback. If the listing
    /// fails, the connection ends without calling it.
    /// </summary>
    internal void List(Action<ChangePosition, Dictionary<Key, RecordTag?>> listed) => Serve(async closed =>
    {
        var position = await _engine.Watches.ReadChangePositionAsync(closed);
        var tags = new Dictionary<Key, RecordTag?>();
        Key? after = null;
        do
        {
            var deadline = Deadline.After(RequestTimeout, _clock);
            var page = await _engine.Keys.ListKeysAsync(new(prefix, after), PageLimit, ScanEffort.Candidates, deadline, closed);
            var reads = await _engine.Keys.ReadListedAsync([.. page.Keys.Select(key => key.Key)], default, long.MaxValue, deadline, closed);

            // Some seeds leave memory for only one read at a time. The HTTP API would return a short page, from which its client
            // continues. Retrying the rejected reads sequentially stands in for that.
            foreach (var index in Enumerable.Range(0, reads.Length).Where(index => reads[index].Status == OperationStatus.Overloaded))
            {
                var retryDeadline = Deadline.After(RequestTimeout, _clock);
                var retried = await _engine.Keys.ReadListedAsync([page.Keys[index].Key], default, long.MaxValue, retryDeadline, closed);
                reads[index] = retried[0];
            }

            var areAllRead = reads.All(static read => read.Status is OperationStatus.Found or OperationStatus.NotFound);
            if (!page.PartitionsBelowReadQuorum.IsEmpty || !areAllRead)
            {
                return;
            }

            foreach (var (key, read) in page.Keys.Zip(reads))
            {
                tags.Add(key.Key, RecordTag.Of(read.Versions));
            }

            after = page.ContinueAfter;
        }
        while (after is not null);
        Send(() => listed(position, tags));
    });

    /// <summary>
    /// Streams batches of changes from the given position to the callback. Waits for <paramref name="readDelay"/> after each batch, to
    /// simulate the backpressure of a slow client.
    /// </summary>
    internal void Watch(ChangePosition from, TimeSpan readDelay, Action<ChangeBatch> received) => Serve(async closed =>
    {
        await foreach (var batch in _engine.Watches.ReadChangesAsync(prefix, from, closed))
        {
            Send(() => received(batch));
            await Task.Delay(readDelay, _clock, closed);
        }
    });

    /// <summary>Closes the connection from the client's side. Messages that are still in transit are lost.</summary>
    internal void Close()
    {
        _isClosed = true;
        simulator.Schedule(Latency, _process, Cancel);
    }

    private void Cancel() => _cancel?.Invoke();

    private void Serve(Func<CancellationToken, Task> handler) => simulator.Schedule(Latency, _process, () => _ = ServeAsync(handler));

    private async Task ServeAsync(Func<CancellationToken, Task> handler)
    {
        using var closed = new CancellationTokenSource();
        using var request = _process.BeginRequest();
        _cancel = closed.Cancel;
        _process.Stopping += Cancel;
        try
        {
            if (!_isClosed && node.Engine is { NotServingReason: null })
            {
                await handler(closed.Token);
            }
        }
        catch (OperationCanceledException) when (closed.IsCancellationRequested)
        {
            // The client has disconnected, or the node is stopping.
        }
        catch (Exception failure)
        {
            simulator.Fail($"{node.NodeId} threw while serving a mirror: {failure}");
        }

        _cancel = null;
        _process.Stopping -= Cancel;
        Send(ended);
    }

    private void Send(Action receive) => simulator.Schedule(Latency, null, () =>
    {
        if (!_isClosed)
        {
            _lastReceivedAt = simulator.Now;
            receive();
        }
    });
}
