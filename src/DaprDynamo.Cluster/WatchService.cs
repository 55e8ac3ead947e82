using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Operations;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster;

/// <summary>
/// Serves watches: long polls of one key, and streams of the changes under a key prefix. <see cref="ChangeStream"/> describes what they
/// guarantee.
/// </summary>
public sealed class WatchService
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);

    private readonly NodeContext _node;
    private readonly WatchHub _hub;
    private readonly ChangeLogClient _changeLogClient;
    private readonly ExpiryNotifier _expiries;

    // Watches have their own budget of background tasks, so that a burst of events cannot make writes fail.
    private readonly BackgroundWork _background;
    private readonly ReadCoalescer<Key, WatchedKey> _keyStateReads;
    private readonly ReadCoalescer<ReadKey, OperationResult> _readKeyCoalescer;

    internal WatchService(
        NodeContext node, RingEpochTracker epochs, LocalRecords records, ChangeLogStore savedLog, PeerServices peers,
        RecordMemory memory, OperationRouter router, Func<bool> isServing)
    {
        _node = node;
        _background = new(node.Options.MaxBackgroundTasks, node.Logger);
        _hub = new WatchHub(node);
        var recorder = records.ChangeLogRecorder;
        ChangeLogServer = new ChangeLogServer(node, recorder.Log, savedLog.EarlierRunEndPositions);
        _changeLogClient = new ChangeLogClient(node, peers.Client, peers.Detector, ChangeLogServer);
        var states = new KeyStateReader(node, epochs, peers.Client, peers.Detector, memory);
        _keyStateReads = new(states.ReadAsync, _background, node.Time, node.Logger);
        _readKeyCoalescer = new(ReadAsync, _background, node.Time, node.Logger);
        _expiries = new ExpiryNotifier(node, records, savedLog.ExpiriesLoggedUpToMs);
        var follower = new ChangeFeedFollower(node, _changeLogClient, _hub, isServing);
        Loops =
        [
            new("change-feed", follower.RunAsync),
            new("expiry-events", _expiries.RunLoggingLoopAsync),
            new("expiry-counts", _expiries.RunCountingLoopAsync),
            new("saved-change-log-cleanup", savedLog.RunAsync),
        ];

        async Task<OperationResult?> ReadAsync(ReadKey read) =>
            await router.ExecuteAsync(read, Deadline.After(ReadTimeout, node.Time), CancellationToken.None);
    }

    /// <summary>Serves this node's change log.</summary>
    internal ChangeLogServer ChangeLogServer { get; }

    /// <summary>Whether the node has begun to log expiries. If the time jumps before that, it reports none for the skipped time.</summary>
    public bool LogsExpiries => _expiries.HasStarted;

    /// <summary>The background loops that the node must run for watches.</summary>
    internal IReadOnlyList<NamedLoop> Loops { get; }

    /// <summary>Completes when no key read on behalf of a watch is in flight.</summary>
    internal Task WhenIdleAsync() => _background.WhenIdleAsync();

    /// <summary>Watches one key, for a long poll.</summary>
    /// <param name="read">How the key is read after a change.</param>
    public KeyWatch Watch(ReadKey read) => new(_node, _hub, _readKeyCoalescer, read);

    /// <summary>Streams the newest state of each key that changes. Changes in quick succession may cause only one event.</summary>
    /// <param name="prefix">The keys' prefix; null for all keys.</param>
    /// <param name="from">Where to resume, from any node; null to start now.</param>
    /// <param name="cancellationToken">Ends the stream.</param>
    /// <returns>
    /// The batches of events. The first has no events: it either carries the position from which the client can resume, or reports a gap
    /// (changes may have been missed). If the stream ends without a gap, even before its first batch, this node cannot serve it for now,
    /// and the client should resume on another node.
    /// </returns>
    public IAsyncEnumerable<ChangeBatch> ReadChangesAsync(Key? prefix, ChangePosition? from, CancellationToken cancellationToken) =>
        new ChangeStream(_node, _hub, _changeLogClient, _keyStateReads, prefix).ReadAsync(from, cancellationToken);

    /// <summary>Completes the peers' pending long polls of this node's change log, so that they do not delay its shutdown.</summary>
    public void CancelLongPolls() => ChangeLogServer.CancelLongPolls();

    /// <summary>
    /// Returns the current end of each member's change log. A client that takes this position, lists the keys, and then streams from the
    /// position misses no change. For an unreachable member, the last known position is used, or else the beginning of its log. While
    /// the ring has fewer than W members, the position names only those; see <see cref="StreamCursor"/>.
    /// </summary>
    public async Task<ChangePosition> ReadChangePositionAsync(CancellationToken cancellationToken)
    {
        var ring = _node.Members.Current.ReadPlacement.Members;
        var tails = await _changeLogClient.ReadTailsAsync(cancellationToken);
        var followed = _hub.Feeds;
        var view = _node.Members.Current;
        var namedIds = ring.Length < view.Settings.Quorum.WriteQuorum ? ring.Select(static member => member.NodeId) : view.MemberIds;
        return ChangePosition.Of(namedIds.Select(nodeId => KeyValuePair.Create(nodeId, PositionOf(nodeId))));

        FeedPosition PositionOf(string nodeId)
        {
            if (tails.TryGetValue(nodeId, out var tail))
            {
                return tail;
            }

            return followed.GetValueOrDefault(nodeId)?.Position ?? default;
        }
    }
}
