using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Mirrors;

/// <summary>
/// A client that keeps a local copy (mirror) of the ETags of all keys with a prefix. It lists the keys, watches for changes from the time
/// of that listing, and applies every event. When its stream ends, it resumes on a random node. It lists the keys again only if a node
/// reports that changes were missed.
/// </summary>
internal sealed class SimulatedMirror(
    string name, Simulator simulator, SimulatedCluster cluster, MirrorOptions options, MirrorLog log, Random random)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private Dictionary<Key, MirroredKey> _keys = [];
    private TimeSpan _listedAt;
    private ChangePosition? _position;
    private TimeSpan _positionReceivedAt;
    private MirrorConnection? _connection;
    private ScheduledEvent? _nextConnect;
    private TimeSpan? _openedAt;
    private TimeSpan _disconnectAt;
    private bool _isSlow;
    private bool _isHealed;
    private bool _isOver;

    /// <summary>The names of this mirror and of the node that it is connected to, for violation messages.</summary>
    internal string Name => $"{name} at {_connection?.NodeId ?? "no node"}";

    /// <summary>
    /// How long the current watch stream has been open; zero if there is none, or if the mirror deliberately reads it slowly.
    /// </summary>
    internal TimeSpan StreamOpenFor => _openedAt is { } openedAt && !_isSlow ? simulator.Now - openedAt : TimeSpan.Zero;

    internal MirroredKey this[Key key] => _keys.GetValueOrDefault(key, new(Tag: null, _listedAt));

    internal void Start()
    {
        ConnectAfter(random.BetweenMs(0, 2_000));
        CheckConnection();
    }

    /// <summary>
    /// Called once all faults have ended. From now on, this watching client reads its stream promptly and no longer disconnects on purpose.
    /// It keeps its copy of the keys and its position in the change feed.
    /// </summary>
    internal void OnFaultsHealed()
    {
        _isHealed = true;
        if (_connection is null || _isSlow)
        {
            Reconnect();
        }
    }

    internal void End()
    {
        _isOver = true;
        Disconnect();
    }

    private void CheckConnection()
    {
        if (_isOver)
        {
            return;
        }

        if (_connection is { IsBroken: true })
        {
            Reconnect();
        }
        else if (_openedAt is not null && !_isHealed && simulator.Now >= _disconnectAt)
        {
            ConnectAfter(random.Between(TimeSpan.Zero, options.MaxDisconnectedTime));
        }

        simulator.Schedule(CheckInterval * (0.5 + random.NextDouble()), null, CheckConnection);
    }

    private void Reconnect() => ConnectAfter(random.BetweenMs(10, 500));

    private void ConnectAfter(TimeSpan delay)
    {
        Disconnect();
        _nextConnect = simulator.Schedule(delay, null, Connect);
    }

    private void Disconnect()
    {
        if (_nextConnect is not null)
        {
            Simulator.Cancel(_nextConnect);
        }

        _connection?.Close();
        _connection = null;
        _openedAt = null;
    }

    private void Connect()
    {
        var node = random.Pick(cluster.Nodes);
        if (!node.IsUp)
        {
            Reconnect();
            return;
        }

        _connection = new MirrorConnection(simulator, node, options.Prefix, Reconnect);
        if (_position is null)
        {
            var beganAt = simulator.Now;
            Trace($"lists");
            _connection.List((position, tags) => OnListed(position, tags, beganAt));
            return;
        }

        _isSlow = !_isHealed && random.Chance(options.SlowShare);
        _disconnectAt = options.MeanConnectedTime is { } mean ? simulator.Now + random.Exponential(mean) : TimeSpan.MaxValue;
        Trace($"watches from {string.Join(", ", _position.FeedPositionsByNode.Select(feed => $"{feed.Key}:{feed.Value.Number}"))}");
        _connection.Watch(_position, _isSlow ? random.BetweenMs(50, 3_000) : TimeSpan.Zero, OnBatch);
    }

    private void OnListed(ChangePosition position, Dictionary<Key, RecordTag?> tags, TimeSpan beganAt)
    {
        Trace($"has listed {string.Join(", ", tags)}");
        _keys = tags.ToDictionary(static pair => pair.Key, pair => new MirroredKey(pair.Value, beganAt));
        _listedAt = beganAt;
        _position = position;
        _positionReceivedAt = beganAt;
    }

    private void OnBatch(ChangeBatch batch)
    {
        _openedAt ??= simulator.Now;
        foreach (var change in batch.Changes)
        {
            Trace($"receives {change.Kind} '{change.Key}' {change.Tag}");
            log.Events.Add(new(Name, simulator.Now, change, this[change.Key], StreamOpenFor));
            _keys[change.Key] = new(change.Tag, simulator.Now);
        }

        if (batch.IsGap)
        {
            Trace($"receives a gap");
            log.Gaps.Add(new(Name, simulator.Now, simulator.Now - _positionReceivedAt));
        }

        _position = batch.ResumePosition;
        _positionReceivedAt = simulator.Now;
    }

    private void Trace(FormattableString what)
    {
        simulator.Digest.Add(simulator.NowTicks);
        simulator.Trace.Write(simulator.NowTicks, name, $"({_connection?.NodeId}) {what}");
    }
}
