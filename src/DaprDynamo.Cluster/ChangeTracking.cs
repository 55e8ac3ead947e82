using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Operations;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster;

/// <summary>Assembles the parts that serve watches. <see cref="ChangeStream"/> states their invariant.</summary>
internal sealed class ChangeTracking
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);

    private readonly NodeContext _node;
    private readonly WatchHub _hub;
    private readonly ChangeLogClient _logs;

    // Separate from the write path's, so that a burst of events cannot make writes fail.
    private readonly BackgroundWork _background;
    private readonly SharedReads<Key, KeyState> _states;
    private readonly SharedReads<ReadKey, OperationResult> _reads;

    internal ChangeTracking(
        NodeContext node, EpochTracker views, LocalRecords records, ChangeLogStore savedLog, ReplicaClient replicas, OperationRouter router,
        Func<bool> isServing)
    {
        _node = node;
        _background = new(node.Options.MaxBackgroundTasks, node.Logger);
        _hub = new WatchHub(node);
        Source = new ChangeSource(node, records.Recorder.Log, savedLog.EarlierFeeds);
        _logs = new ChangeLogClient(node, replicas, Source);
        _states = new(new KeyStateReader(node, views, replicas).ReadAsync, _background, node.Time, node.Logger);
        _reads = new(ReadAsync, _background, node.Time, node.Logger);
        var expiries = new ExpiryNotifier(node, records, Source, savedLog.ExpiriesUpToMs);
        Loops = [new ChangeFollower(node, _logs, _hub, isServing).RunAsync, expiries.AdvanceAsync, expiries.LoadAsync, savedLog.RunAsync];

        async Task<OperationResult?> ReadAsync(ReadKey read) =>
            await router.ExecuteAsync(read, Deadline.After(ReadTimeout, node.Time), CancellationToken.None);
    }

    /// <summary>Serves this node's change log.</summary>
    internal ChangeSource Source { get; }

    /// <summary>The background loops.</summary>
    internal IReadOnlyList<Func<CancellationToken, Task>> Loops { get; }

    /// <summary>Completes when no read is in flight.</summary>
    internal Task WhenIdleAsync() => _background.WhenIdleAsync();

    internal KeyWatch Watch(ReadKey read) => new(_node, _hub, _reads, read);

    internal IAsyncEnumerable<ChangeBatch> ReadAsync(Key? prefix, ChangePosition? from, CancellationToken cancellationToken) =>
        new ChangeStream(_node, _hub, _logs, _states, prefix).ReadAsync(from, cancellationToken);

    /// <summary>Returns the ends of all logs. For an unreachable member, that is the last known position, or else the beginning.</summary>
    internal async Task<ChangePosition> PositionAsync(CancellationToken cancellationToken)
    {
        var ends = await _logs.ReadEndsAsync(cancellationToken);
        var followed = _hub.Feeds;
        return ChangePosition.Of(_node.Members.Current.Present.Select(nodeId => KeyValuePair.Create(
            nodeId, ends.TryGetValue(nodeId, out var end) ? end : followed.GetValueOrDefault(nodeId)?.At ?? default)));
    }
}
