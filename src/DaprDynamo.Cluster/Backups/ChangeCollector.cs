using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Backups;

/// <summary>
/// Collects the changes of one <see cref="BackupRound"/>. It reads every member's change log, and then each logged key from all of its
/// replicas. The position passes an entry only after its key has been read. Unlike a watch, it treats all entries alike, renewals included.
/// Unlike a quorum read, it never waits for a proposal: a change is logged when it is committed, and is read then.
/// </summary>
internal sealed class ChangeCollector(
    NodeContext node, ReplicaClient replicas, ChangeLogClient logs, ClusterView view, BackupRoundRequest request)
{
    /// <summary>Bounds a round in which few entries concern the backup.</summary>
    private const int MaxPagesPerLog = 16;

    private readonly Dictionary<Key, DottedVersionVectorSet> _changes = [];
    private BackupPosition _position = request.From!;
    private LogBacklog[] _backlogs = [];
    private long _sizeBytes;
    private int _readCount;
    private bool _isFull;

    /// <summary>Whether all changes have been read that were logged before the last call of <see cref="ReadLogsAsync"/>.</summary>
    internal bool IsCaughtUp { get; private set; }

    /// <summary>Whether the logs have been read to their ends, and their keys leave half of the round for further changes.</summary>
    internal bool IsBacklogSmall => !HasUnreadEntries && ListKeys().Count() <= (MaxKeys + 1) / 2;

    private bool HasUnreadEntries => _backlogs.Any(static backlog => backlog.HasMore);

    private int MaxKeys => node.Options.Watches.MaxKeysPerBackupRound;

    internal BackupRound ToRound(BackupObstacle? obstacle) => new(_position, _changes) { IsCaughtUp = IsCaughtUp, Obstacle = obstacle };

    internal async Task<BackupObstacle?> ReadLogsAsync(CancellationToken cancellationToken)
    {
        IsCaughtUp = false;
        _backlogs = [.. _position.Logs.FeedPositionsByNode.Select(log => new LogBacklog(log.Key, log.Value, IsWanted))];
        var obstacles = await Task.WhenAll(_backlogs.Select(backlog => ReadLogAsync(backlog, cancellationToken)));
        return obstacles.OfType<BackupObstacle>().MaxBy(static obstacle => obstacle.IsPermanent);
    }

    /// <summary>Reads the keys that <see cref="ReadLogsAsync"/> has found, as far as they fit in the round.</summary>
    internal async Task<BackupObstacle?> ReadKeysAsync(Deadline deadline)
    {
        var keys = ListKeys().ToList();
        var readKeys = new HashSet<Key>();
        BackupObstacle? obstacle = null;
        foreach (var chunk in keys.Take(MaxKeys - _readCount).Chunk(node.Options.Capacity.ConcurrentBatchOperations))
        {
            obstacle = await ReadChunkAsync(chunk, readKeys, deadline);
            if (obstacle is not null || _isFull || deadline.HasPassed(node.Time))
            {
                break;
            }
        }

        var positions = _backlogs.Select(backlog => KeyValuePair.Create(backlog.NodeId, backlog.PositionAfter(readKeys)));
        _position = _position with { Logs = ChangePosition.Of(positions) };
        IsCaughtUp = readKeys.Count == keys.Count && !HasUnreadEntries;
        return obstacle;
    }

    private bool IsWanted(Key key) => key.StartsWith(request.Prefix) && (request.UpTo is null || key <= request.UpTo);

    /// <summary>Takes keys from the logs in turn, because a write is read again unless all logs that have it pass it together.</summary>
    private IEnumerable<Key> ListKeys() => _backlogs
        .SelectMany(static backlog => backlog.Keys.Index()).OrderBy(static each => each.Index).Select(static each => each.Item).Distinct();

    private async Task<BackupObstacle?> ReadLogAsync(LogBacklog backlog, CancellationToken cancellationToken)
    {
        for (var pageCount = 0; backlog.HasMore && backlog.Keys.Count < MaxKeys && pageCount < MaxPagesPerLog; pageCount++)
        {
            var page = await logs.ReadAsync(backlog.NodeId, backlog.End, prefix: null, waitMs: 0, cancellationToken);
            if (page is null)
            {
                return new($"{backlog.NodeId} does not respond.");
            }

            if (page.WasLogTruncated)
            {
                return new($"{backlog.NodeId} has restarted, or has had more changes than its log holds.", IsPermanent: true);
            }

            backlog.Add(page);
        }

        return null;
    }

    private async Task<BackupObstacle?> ReadChunkAsync(Key[] keys, HashSet<Key> readKeys, Deadline deadline)
    {
        var bundler = replicas.NewBundler();
        Task<PeerResponse[]>[] reads;
        using (bundler.BeginBuffering())
        {
            reads = Array.ConvertAll(keys, key => ReadReplicasAsync(key, node.Options.Capacity.MaxSmallRecordSizeBytes, deadline, bundler));
        }

        foreach (var (key, small) in keys.Zip(await Task.WhenAll(reads)))
        {
            _isFull = _sizeBytes > 0 && _sizeBytes + small.Max(RecordMemory.SizeBytesOf) > request.MaxSizeBytes;
            if (_isFull)
            {
                return null;
            }

            // Large records are loaded one at a time, so that their number does not matter for memory.
            var isLarge = small.Any(static response => response is RecordTooLarge);
            var obstacle = Add(key, isLarge ? await ReadReplicasAsync(key, int.MaxValue, deadline, bundler: null) : small);
            if (obstacle is not null)
            {
                return obstacle;
            }

            readKeys.Add(key);
        }

        return null;
    }

    private Task<PeerResponse[]> ReadReplicasAsync(Key key, int maxSizeBytes, Deadline deadline, RequestBundler? bundler) => Task.WhenAll(
        view.PreferenceListOf(key).ReplicaIds.Select(nodeId => replicas.ReadUpToAsync(view, nodeId, key, maxSizeBytes, deadline, bundler)));

    private BackupObstacle? Add(Key key, PeerResponse[] responses)
    {
        var record = DottedVersionVectorSet.Empty;
        foreach (var (nodeId, response) in view.PreferenceListOf(key).ReplicaIds.Zip(responses))
        {
            if (response is not ReplicaRead read)
            {
                return new($"{nodeId} could not read a changed key in time.");
            }

            record = record.Merge(read.Versions);
        }

        _changes[key] = node.ClusterTime.Read().WithoutExpired(record);
        _sizeBytes += record.ValuesSizeBytes;
        _readCount++;
        return null;
    }
}
