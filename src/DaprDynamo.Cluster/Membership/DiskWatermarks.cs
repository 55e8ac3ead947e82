using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// Detects a data directory that was restored from a backup or snapshot. While its data changes, a node increments a watermark, persists
/// it, and only then reports it in heartbeat responses. A peer that remembers a higher watermark than the one with which the node started
/// is a witness of a rollback.
/// <para>
/// The comparison is made with each peer separately, whenever that peer first responds. Until then, the node exchanges no records with the
/// peer, and reports only the old watermark to it. Neither time, writes nor further restarts can therefore hide a rollback.
/// </para>
/// </summary>
internal sealed class DiskWatermarks
{
    private const string MetadataName = "disk-marks";

    /// <summary>
    /// The number of low bits of a watermark that hold the count. The higher bits hold the disk generation, which increases when the node's
    /// disk is replaced, so a new, empty disk is not mistaken for a rollback.
    /// </summary>
    private const int DiskGenerationShift = 40;

    private readonly IRecordStore _store;
    private readonly AsyncSerializer _serializer = new();
    private readonly Lock _lock = new();
    private volatile SavedWatermarks _state;
    private volatile SavedWatermarks _durable;
    private volatile ImmutableDictionary<string, RollbackWitness> _witnesses = [];

    // Unconfirmed peers whose own heartbeat showed no rollback. They are served without waiting for this node's link to them.
    private volatile ImmutableHashSet<string> _admittedIds = [];
    private volatile bool _isRestoreDeclared;
    private RestorePoint _thisStart;
    private bool _hasResolvedRollback;
    private long _purgedAt = long.MinValue;

    private DiskWatermarks(IRecordStore store, SavedWatermarks state)
    {
        _store = store;
        _state = state;
        _durable = state;
        _thisStart = new(new(state.HistoryId, state.Own), []);
    }

    /// <summary>
    /// Whether this node shut down cleanly last time, or has never been a member. If false, the data directory may have been restored from
    /// a snapshot of the running node, and may lack dots that the node issued after the snapshot.
    /// </summary>
    internal bool WasShutDownCleanly { get; private init; }

    /// <summary>The witnesses of a rollback that has not been handled yet, by node ID.</summary>
    internal ImmutableDictionary<string, RollbackWitness> Witnesses => _witnesses;

    /// <summary>Whether the operator or a witness has reported a rollback that has not been handled yet.</summary>
    internal bool IsRollbackPending => _isRestoreDeclared || !_witnesses.IsEmpty;

    /// <summary>The watermark with which this process started.</summary>
    internal ulong WatermarkAtStart => _thisStart.Version.Watermark;

    /// <summary>Whether this process has purged restored values.</summary>
    internal bool HasPurged => HasPurgedSince(long.MinValue);

    /// <summary>Loads the watermarks, and makes this start a <see cref="RestorePoint"/> for each peer that has no earlier one.</summary>
    /// <param name="savedView">The persisted membership; null if the node has never belonged to a cluster.</param>
    internal static async Task<DiskWatermarks> OpenAsync(
        IRecordStore store, ClusterView? savedView, string selfId, CancellationToken cancellationToken)
    {
        var bytes = await store.ReadMetadataAsync(MetadataName, cancellationToken);
        var saved = bytes is null ? SavedWatermarks.Empty : SavedWatermarks.Decode(bytes);
        var own = WatermarkOf(saved, savedView?.Members.GetValueOrDefault(selfId));
        var unconfirmed = (savedView?.MemberIds ?? []).Remove(selfId).ToImmutableSortedDictionary(
            nodeId => nodeId,
            nodeId => saved.Unconfirmed.GetValueOrDefault(nodeId) ?? new(new(saved.HistoryId, own), []),
            StringComparer.Ordinal);
        return new(store, saved with { IsShutDown = false, Own = own, Unconfirmed = unconfirmed })
        {
            WasShutDownCleanly = saved.IsShutDown || savedView is null,
        };
    }

    /// <summary>Returns false if this node's records may be stale restores, as far as a peer knows.</summary>
    internal bool MayExchangeRecordsWith(string nodeId) =>
        (!_state.Unconfirmed.ContainsKey(nodeId) || _admittedIds.Contains(nodeId)) && !IsRollbackPending;

    /// <summary>Returns whether a peer may still hold values that this node has purged, so that none of its records may be taken.</summary>
    internal bool IsPossiblyStale(string nodeId) => _state.PossiblyStaleIds.Contains(nodeId);

    /// <summary>Returns whether a possible restore of either node stops records from moving between this node and a peer.</summary>
    internal bool BlocksRecordsOf(string nodeId) => !MayExchangeRecordsWith(nodeId) || IsPossiblyStale(nodeId);

    /// <summary>Returns whether a rollback is pending, or a member that may still respond has yet to rule one out.</summary>
    internal bool MayBeRolledBack(Func<string, bool> mayRespond) =>
        IsRollbackPending || (!_state.Unconfirmed.IsEmpty && _state.Unconfirmed.Keys.Any(mayRespond));

    /// <summary>Makes a rollback pending without a witness, because the operator has declared it.</summary>
    internal void DeclareRestore() => _isRestoreDeclared = true;

    /// <summary>Returns whether a record that was read at a timestamp may hold values that have been purged since.</summary>
    internal bool HasPurgedSince(long timestamp) => timestamp < Volatile.Read(ref _purgedAt);

    internal ulong GetDurableWatermark(MemberRecord? self) => WatermarkOf(_durable, self);

    internal DiskVersion GetVersionToReport(string nodeId, MemberRecord? self)
    {
        var durable = _durable;
        return durable.Unconfirmed.GetValueOrDefault(nodeId)?.Version ?? new(durable.HistoryId, WatermarkOf(durable, self));
    }

    internal RememberedWatermarks GetRemembered(string nodeId) => _state.Peers.GetValueOrDefault(nodeId) ?? RememberedWatermarks.None;

    internal void Observe(Ping ping)
    {
        lock (_lock)
        {
            if (ping.Remembered?.Latest <= _state.Unconfirmed.GetValueOrDefault(ping.SenderId)?.Version.Watermark)
            {
                _admittedIds = _admittedIds.Add(ping.SenderId);
            }
        }
    }

    /// <summary>Remembers a peer's watermark, and compares what the peer remembers with this node's.</summary>
    internal void Observe(string nodeId, Pong pong, MemberRecord? self)
    {
        var reported = pong.Status.DiskWatermark;
        var remembered = pong.Remembered;
        lock (_lock)
        {
            var peer = GetRemembered(nodeId);
            if (reported > peer.Latest)
            {
                _state = _state with { Peers = _state.Peers.SetItem(nodeId, peer with { Latest = reported }) };
            }

            if (!pong.MayBeRolledBack && _state.PossiblyStaleIds.Contains(nodeId))
            {
                _state = _state with { PossiblyStaleIds = _state.PossiblyStaleIds.Remove(nodeId) };
            }

            var point = _state.Unconfirmed.GetValueOrDefault(nodeId);
            var own = point?.Version.Watermark ?? WatermarkOf(_state, self);
            if (self is { IsInCluster: true, IsRemoved: false } && remembered.Latest > own)
            {
                _witnesses = _witnesses.SetItem(nodeId, new(remembered, point ?? _thisStart));
                return;
            }

            _witnesses = _witnesses.Remove(nodeId);
            _state = _state with { Unconfirmed = _state.Unconfirmed.Remove(nodeId) };
            RecordGenerationInUse(pong.StorageGeneration);
        }
    }

    /// <summary>Protects the values that are written under a storage generation from the purge after a late detection.</summary>
    internal void RecordGenerationInUse(ulong generation)
    {
        lock (_lock)
        {
            _thisStart = _thisStart.WithGeneration(generation);
            foreach (var (nodeId, point) in _state.Unconfirmed)
            {
                _state = _state with { Unconfirmed = _state.Unconfirmed.SetItem(nodeId, point.WithGeneration(generation)) };
            }
        }
    }

    /// <summary>
    /// Advances <see cref="RememberedWatermarks.Received"/>, unless the disk rejects the write. Peers reap tombstones on the strength of
    /// these watermarks, so they become visible only after they are durable.
    /// </summary>
    internal Task TryRecordReceivedAsync(ImmutableDictionary<string, DiskVersion> versions, ulong ringEpoch) =>
        TrySaveAsync(state => state with
        {
            Peers = state.Peers.SetItems(state.Peers.Select(peer =>
                KeyValuePair.Create(peer.Key, peer.Value.WithReceived(versions.GetValueOrDefault(peer.Key), ringEpoch)))),
        });

    /// <summary>Records that a rollback has been handled, and raises the watermark above what its witnesses remember.</summary>
    /// <param name="handled">The witnesses whose reports were taken into account.</param>
    /// <param name="purgedAt">When the purge ended; null if there was none, so that another peer may still show the need for one.</param>
    /// <param name="possiblyStaleIds">The peers that may still hold the purged values.</param>
    /// <param name="historyId">A random number that no earlier process has used.</param>
    /// <exception cref="StoreException">The write failed.</exception>
    internal async Task ResolveRollbackAsync(
        ImmutableDictionary<string, RollbackWitness> handled, long? purgedAt, IEnumerable<string> possiblyStaleIds, ulong historyId)
    {
        var highest = handled.Values.Select(static witness => witness.Remembered.Latest).DefaultIfEmpty().Max();
        Volatile.Write(ref _purgedAt, purgedAt ?? _purgedAt);

        // A second process with this node's ID causes reports without end, which must not use up the histories.
        var beginsHistory = purgedAt is not null || !_hasResolvedRollback;
        await SaveAsync(state => state with
        {
            Own = beginsHistory ? DiskVersion.FirstAfterRestore(Math.Max(state.Own, highest)) : Math.Max(state.Own, highest) + 1,
            HistoryId = beginsHistory ? historyId : state.HistoryId,
            Unconfirmed = HasPurged ? state.Unconfirmed.Clear() : state.Unconfirmed.RemoveRange(handled.Keys),
            PossiblyStaleIds = state.PossiblyStaleIds.Union(possiblyStaleIds),
        });
        lock (_lock)
        {
            _hasResolvedRollback = true;
            _isRestoreDeclared = false;
            _witnesses = _witnesses.RemoveRange(handled.Keys);
        }
    }

    /// <summary>Begins a new history, so that an older copy of the disk can bring a lost record back.</summary>
    /// <exception cref="StoreException">The write failed.</exception>
    internal Task RecordLossAsync() => SaveAsync(static state => state with { HistoryId = state.HistoryId + 1 });

    /// <summary>Persists the flag behind the next start's <see cref="WasShutDownCleanly"/>.</summary>
    /// <exception cref="StoreException">The write failed.</exception>
    internal Task SetShutDownAsync(bool isShutDown) => SaveAsync(state => state with { IsShutDown = isShutDown });

    /// <summary>Increments this node's watermark. The new value becomes visible only after it is durable.</summary>
    /// <exception cref="StoreException">The write failed.</exception>
    internal Task IncrementAsync(MemberRecord? self) => SaveAsync(state => state with { Own = WatermarkOf(state, self) + 1 });

    /// <summary>Persists what has been recorded since the last write, unless the disk rejects it.</summary>
    internal Task TryFlushAsync() => _state == _durable ? Task.CompletedTask : TrySaveAsync(static state => state);

    private static ulong WatermarkOf(SavedWatermarks state, MemberRecord? self) =>
        Math.Max(state.Own, (self?.DiskGeneration ?? 0) << DiskGenerationShift);

    private async Task TrySaveAsync(Func<SavedWatermarks, SavedWatermarks> change)
    {
        try
        {
            await SaveAsync(change);
        }
        catch (StoreException)
        {
            // A full disk must not stop reads or anti-entropy. The callers repeat the write periodically.
        }
    }

    /// <summary>Persists a change, and only then applies it to the state, which heartbeats may have updated in the meantime.</summary>
    private Task<bool> SaveAsync(Func<SavedWatermarks, SavedWatermarks> change) => _serializer.RunAsync(async () =>
    {
        var changed = change(_state);
        await _store.WriteMetadataAsync(MetadataName, changed.Encode(), CancellationToken.None);
        lock (_lock)
        {
            _state = change(_state);
            _durable = changed;
        }

        return true;
    });
}
