using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// Holds this node's copy of the member records, and serializes all changes to it. A change that the node makes is persisted before any
/// peer can see it, so the node's own record never goes back to an older version after a restart.
/// </summary>
internal sealed class MemberTable(
    MembershipOptions options, IRecordStore store, TimeProvider time, ILogger logger, string? initialClusterId, ClusterView initialView,
    ClusterView persistedView) : IMembership
{
    private readonly AsyncSerializer _updateLock = new();
    private volatile ClusterView _current = initialView;
    private volatile ClusterView _persistedView = persistedView;
    private volatile SeedCheck? _seedCheck;
    private volatile string? _claimantId;
    private SeedCheck? _persistedSeedCheck;
    private ulong _minEpoch;
    private bool _hasPublishedSettings;
    private bool _hasReportedPendingZone;
    private ClusterView? _viewCheckedForOwnZone;

    internal MembershipOptions Options { get; } = options;

    /// <summary>Whether the node's data can be trusted. It governs the node's own member record, and learns of each new member.</summary>
    internal required RecoveryLedger Recovery { get; init; }

    /// <summary>The address at which peers reach this node.</summary>
    internal Uri Address { get; private set; } = options.Address;

    /// <summary>Signalled when the view has changed.</summary>
    internal AsyncPulse Changed { get; } = new(time);

    /// <summary>
    /// The cluster ID, which is generated when the cluster is created; null until the node has joined or created a cluster.
    /// </summary>
    internal string? ClusterId { get; private set; } = initialClusterId;

    /// <summary>Whether the data directory shows that this node was already a member of a cluster before the process started.</summary>
    internal bool WasMemberBeforeStartup { get; private init; }

    /// <summary>
    /// Whether this node may rejoin the cluster although its member record says that it has left or was removed. After leaving, it may
    /// rejoin once it has restarted. After a removal, it may rejoin only with an empty data directory, so that it brings back no stale
    /// data.
    /// </summary>
    internal bool MayRejoin { get; set; }

    /// <summary>Whether this node was already a member of a cluster with other members when this process started.</summary>
    internal bool IsRestart { get; private init; }

    /// <inheritdoc/>
    public string SelfId => Options.NodeId;

    /// <inheritdoc/>
    public ClusterView Current => _current;

    /// <summary>The ring epoch of the latest persisted view. It lags behind the current ring epoch while the disk rejects writes.</summary>
    internal ulong PersistedEpoch => _persistedView.RingEpoch;

    /// <summary>This node's own entry in the membership table; null until it has joined or created a cluster.</summary>
    internal MemberRecord? OwnRecord => _current.Members.GetValueOrDefault(SelfId);

    /// <summary>Whether the <see cref="PermanentSettings"/> are persisted. False in a directory of an earlier release, at first.</summary>
    internal bool HasPermanentSettings { get; private set; }

    /// <summary>Null until the node has a cluster, and after all its seeds have confirmed that cluster.</summary>
    internal SeedCheck? SeedCheck => _seedCheck;

    /// <summary>
    /// The name of a node whose older cluster keeps this one from serving; null for none. A node without seeds that may create a cluster
    /// in any case serves, so that an operator can save its writes.
    /// </summary>
    internal string? OlderClusterSeed => Options is { Discovery.IsStandalone: true, Creation: ClusterCreation.IfNoneFound }
        ? null
        : _seedCheck?.OlderClusterSeeds.Min ?? _claimantId;

    /// <summary>Loads the membership that the previous run persisted.</summary>
    /// <exception cref="StoreMismatchException">The store belongs to another node, or a permanent setting has changed.</exception>
    /// <exception cref="StoreException">The store cannot be read, or a write failed for a reason other than a full disk.</exception>
    internal static async Task<MemberTable> OpenAsync(
        MembershipOptions options, IRecordStore store, TimeProvider time, InvariantViolations violations, ILogger logger,
        CancellationToken cancellationToken)
    {
        var saved = await SavedMembership.ReadAsync(store, options.NodeId, cancellationToken);
        var isPredefined = saved is null && options.InitialMembers is not null;
        var clusterId = isPredefined ? options.InitialClusterId : saved?.ClusterId;
        var view = new ClusterView(options.Settings, saved?.Members ?? options.InitialMembers ?? []);
        var sharesKeys = !view.MemberIds.SequenceEqual([options.NodeId])
            && view.Members.GetValueOrDefault(options.NodeId) is not { State: MemberState.Left };
        if (saved?.Settings?.CheckChangeTo(PermanentSettings.Of(options.Settings), sharesKeys) is { IsDenied: true } unsafeChange)
        {
            throw new StoreMismatchException(unsafeChange.Reason);
        }

        var persisted = isPredefined ? new ClusterView(options.Settings, []) : view;
        var isRestart = saved is not null && view.MemberIds.Length > 1 && view.MemberIds.Contains(options.NodeId);
        var table = new MemberTable(options, store, time, logger, clusterId, view, persisted)
        {
            Recovery = await RecoveryLedger.OpenAsync(store, saved is null ? null : view, options.NodeId, violations, cancellationToken),
            HasPermanentSettings = saved is not { Settings: null },
            _seedCheck = saved?.SeedCheck,
            _persistedSeedCheck = saved?.SeedCheck,
            WasMemberBeforeStartup = saved is not null,
            IsRestart = isRestart,
            MayRejoin = view.Members.GetValueOrDefault(options.NodeId) switch
            {
                { State: MemberState.Left, IsRemoved: false } => true,
                { IsRemoved: true } => saved is { MayRejoin: true },
                _ => false,
            },
        };
        try
        {
            await table.FlushAsync();
        }
        catch (StoreFullException)
        {
            // Start despite the full disk; the gossip loop retries the write. Until it succeeds, the node cannot update its own member
            // record, but it can serve reads.
        }

        return table;
    }

    /// <summary>
    /// Changes this node's address and publishes it in the node's membership entry. If the startup check for a rollback is still
    /// pending, <see cref="FlushAsync"/> publishes the address after that check.
    /// </summary>
    /// <exception cref="StoreException">The membership entry could not be persisted.</exception>
    internal Task SetAddressAsync(Uri address)
    {
        Address = address;
        if (!Recovery.State.HasCompletedCheck)
        {
            return Task.CompletedTask;
        }

        return UpdateMembersAsync(view =>
            view.Members.GetValueOrDefault(SelfId) is { IsRemoved: false } own ? [own.WithNextVersion() with { Address = address }] : []);
    }

    /// <summary>
    /// Builds the record with which this node enters the cluster, in the state New. If the view has an earlier record with this node's ID,
    /// the new record supersedes it.
    /// </summary>
    internal MemberRecord CreateNewMemberRecord(ClusterView view)
    {
        var newcomer = new MemberRecord(SelfId, Address, Options.Zone, MemberState.New, Incarnation: 1, Version: 0, [])
        {
            Replaces = Options.ReplacedNodeId,
            NewestSupportedFeature = FeatureToAnnounce(view),
        };
        var next = view.Members.GetValueOrDefault(SelfId) is not { } earlier ? newcomer.WithNextVersion() : newcomer with
        {
            Incarnation = RingPlans.IncarnationForRejoin(view.Members.Values, earlier),
            Version = earlier.WithNextDiskGeneration().Version,
            RingChangeStepCount = earlier.RingChangeStepCount,
            ZoneTable = earlier.ZoneTable,
            Changes = earlier.Changes,
        };
        return next.WithNewChange(ChangeKind.Join, ChangeStage.Waiting);
    }

    internal Feature FeatureToAnnounce(ClusterView view) => view.Upgrade.FeatureToAnnounce(Options.HoldsUpgrade);

    /// <summary>Merges records received from peers. They take effect even if they cannot be persisted yet.</summary>
    /// <returns>Whether the view changed.</returns>
    internal Task<bool> MergeAsync(IReadOnlyCollection<MemberRecord> records) => UpdateMembersAsync(_ => records, mustPersist: false);

    /// <summary>Makes this node a member of a cluster, by persisting the cluster ID and the member records.</summary>
    /// <exception cref="StoreException">The membership could not be persisted.</exception>
    internal Task<bool> AdoptClusterAsync(string clusterId, IReadOnlyCollection<MemberRecord> records, SeedCheck seedCheck)
    {
        _seedCheck = seedCheck;
        return UpdateMembersAsync(_ => records, clusterId: clusterId);
    }

    /// <summary>Changes the <see cref="SeedCheck"/>. If the disk rejects the write, <see cref="FlushAsync"/> repeats it.</summary>
    internal Task SetSeedCheckAsync(SeedCheck? seedCheck) => _updateLock.RunAsync(async () =>
    {
        if (seedCheck == _seedCheck)
        {
            return false;
        }

        _seedCheck = seedCheck;
        await PersistOrRetryLaterAsync(_current, ClusterId!);
        return true;
    });

    /// <summary>
    /// Records that an older cluster lists this node. Only a node without seeds persists that, because any other asks its seeds at the next
    /// start, and its operator may have changed them.
    /// </summary>
    internal Task SetClaimedByAsync(string nodeId)
    {
        _claimantId = nodeId;
        return Options.Discovery.IsStandalone && _seedCheck is { } check
            ? SetSeedCheckAsync(check with { OlderClusterSeeds = check.OlderClusterSeeds.Add(nodeId) })
            : Task.CompletedTask;
    }

    /// <summary>
    /// Applies a local change to this node's record, or to the record of a removed member. The callback receives the latest view and runs
    /// serialized with all other changes, so it can compare and swap. It returns no records to change nothing.
    /// </summary>
    /// <returns>Whether the view changed.</returns>
    /// <exception cref="StoreException">The change could not be persisted. It has not taken effect, and no peer has seen it.</exception>
    internal Task<bool> UpdateMembersAsync(Func<ClusterView, IEnumerable<MemberRecord>> change) =>
        UpdateMembersAsync(change, mustPersist: true);

    /// <summary>Persists the configured settings as the cluster's <see cref="PermanentSettings"/>.</summary>
    /// <exception cref="StoreException">The settings could not be persisted.</exception>
    internal Task AdoptSettingsAsync() => _updateLock.RunAsync(async () =>
    {
        await PersistAsync(_current, ClusterId!, withSettings: true);
        HasPermanentSettings = true;
        return true;
    });

    /// <summary>
    /// Performs deferred writes: persists a membership view that could not be saved earlier and, once after each process start, updates
    /// this node's own membership entry from its settings. It also keeps that entry's zone up to date.
    /// </summary>
    /// <exception cref="StoreException">A write failed.</exception>
    internal async Task FlushAsync()
    {
        if (!ReferenceEquals(_persistedView, _current) || _persistedSeedCheck != _seedCheck)
        {
            await _updateLock.RunAsync(async () =>
            {
                await PersistAsync(_current, ClusterId!, HasPermanentSettings);
                return true;
            });
        }

        // Another process may have served as this member while this one was cut off, so publish the address again.
        var hasLostAddress = OwnRecord is { IsInCluster: true, IsRemoved: false } own && own.Address != Address;
        if ((!_hasPublishedSettings || hasLostAddress) && Recovery.State.HasCompletedCheck)
        {
            await PublishSettingsAsync();
            _hasPublishedSettings = true;
        }

        var current = _current;
        if (Recovery.State.HasCompletedCheck && !ReferenceEquals(current, _viewCheckedForOwnZone))
        {
            if (UpdateOwnZone(current) is not null)
            {
                await UpdateMembersAsync(view => UpdateOwnZone(view) is { } updated ? [updated] : []);
            }

            _viewCheckedForOwnZone = current;
        }

        ReportPendingZone();
    }

    private MemberRecord? UpdateOwnZone(ClusterView view) =>
        view.Members.GetValueOrDefault(SelfId) is { } own ? ZonePlans.UpdateOwnZone([.. view.Members.Values], own, Options.Zone) : null;

    private void ReportPendingZone()
    {
        if (!_hasReportedPendingZone && !ZonePlans.IsUnset(Options.Zone)
            && OwnRecord is { State: MemberState.Ready } && _current.ZoneOf(SelfId) != Options.Zone)
        {
            _hasReportedPendingZone = true;
            logger.LogWarning(
                "Dynamo:Zone is {ConfiguredZone}, but the ring has {NodeId} in the zone {Zone}. "
                + "Once every member has a zone, run 'daprdynamo rebalance' to apply the zones",
                Options.Zone, SelfId, _current.ZoneOf(SelfId));
        }
    }

    /// <summary>
    /// Updates this node's member record from its settings, which may have changed while it was down. Every restart increments the record's
    /// version, even if no setting has changed. If the node is later restored from an older backup, its outdated version then reveals the
    /// restore.
    /// </summary>
    private async Task PublishSettingsAsync()
    {
        await UpdateMembersAsync(view => view.Members.GetValueOrDefault(SelfId) is { IsRemoved: false } own
            && (IsRestart || own.Address != Address || own.NewestSupportedFeature != FeatureToAnnounce(view))
            ? [own.WithNextVersion() with { Address = Address, NewestSupportedFeature = FeatureToAnnounce(view) }]
            : []);
        await UpdateMembersAsync(view => view.Members.GetValueOrDefault(SelfId) is { State: MemberState.New } newcomer
            && newcomer.Replaces != Options.ReplacedNodeId
            ? [newcomer.WithNextVersion() with { Replaces = Options.ReplacedNodeId }]
            : []);
    }

    private async Task<bool> UpdateMembersAsync(
        Func<ClusterView, IEnumerable<MemberRecord>> change, bool mustPersist = true, string? clusterId = null)
    {
        var isChanged = await _updateLock.RunAsync(async () =>
        {
            var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            var changed = _current.With(change(_current).Select(record => record.WithChangeTimes(nowMs).WithFingerprint()));
            var minEpoch = MinEpochOf(changed);
            var view = RaiseEpoch(changed, minEpoch);
            if (ReferenceEquals(view, _current) && (clusterId is null || clusterId == ClusterId))
            {
                return false;
            }

            var effectiveClusterId = clusterId ?? ClusterId ?? throw new InvalidOperationException(
                "The member list cannot be changed before the node has joined a cluster.");
            await (mustPersist
                ? PersistAsync(view, effectiveClusterId, HasPermanentSettings)
                : PersistOrRetryLaterAsync(view, effectiveClusterId));
            Recovery.ApplyEvidence(state => state.WithMembers(view.Members.Values.Where(member => member.NodeId != SelfId)));
            ClusterId = effectiveClusterId;
            _minEpoch = minEpoch;
            _current = view;
            return true;
        });
        if (isChanged)
        {
            Changed.PulseAll();
        }

        return isChanged;
    }

    private async Task PersistOrRetryLaterAsync(ClusterView view, string clusterId)
    {
        try
        {
            await PersistAsync(view, clusterId, HasPermanentSettings);
        }
        catch (StoreException failure)
        {
            logger.LogWarning(failure, "Failed to save the member list; retrying");
        }
    }

    private async Task PersistAsync(ClusterView view, string clusterId, bool withSettings)
    {
        var settings = withSettings ? PermanentSettings.Of(Options.Settings) : null;
        var seedCheck = _seedCheck;
        var saved = SavedMembership.Encode(SelfId, clusterId, view.Members.Values, MayRejoin, settings, seedCheck);
        var becomesFinal = HasFinalUpgrade(view) && !HasFinalUpgrade(_persistedView);
        await (becomesFinal
            ? store.FinalizeUpgradeAsync(SavedMembership.MetadataName, saved, CancellationToken.None)
            : store.WriteMetadataAsync(SavedMembership.MetadataName, saved, CancellationToken.None));
        _persistedView = view;
        _persistedSeedCheck = seedCheck;
    }

    private bool HasFinalUpgrade(ClusterView view) => view.Members.GetValueOrDefault(SelfId)?.NewestSupportedFeature >= Feature.Release9;

    /// <summary>
    /// Returns the lowest epoch that a changed view may have. The ring epoch must never decrease, and must increase whenever the ring
    /// changes, because this node's own loops and transfers detect a ring change by the epoch. The epoch is derived from counters of ring
    /// change steps in the membership entries. After a network partition or a restore, gossip may replace an entry with a version whose
    /// counter is lower.
    /// </summary>
    private ulong MinEpochOf(ClusterView view)
    {
        var isLater = view.RingEpoch > _current.RingEpoch || (view.RingEpoch == _current.RingEpoch && view.HasSameRingAs(_current));

        // A node's first ring needs no step. One would make the members reject each other's requests until gossip has spread it.
        return isLater || _current.Members.IsEmpty ? _minEpoch : Math.Max(_minEpoch, _current.RingEpoch + 1);
    }

    /// <summary>
    /// Adds the missing steps to this node's own entry. That entry must not change during the startup check, so the first update after the
    /// check adds them.
    /// </summary>
    private ClusterView RaiseEpoch(ClusterView view, ulong minEpoch) =>
        view.RingEpoch >= minEpoch || !Recovery.State.HasCompletedCheck
        || view.Members.GetValueOrDefault(SelfId) is not { IsInCluster: true, IsRemoved: false } own
            ? view
            : view.With(
                [(own.WithNextVersion() with { RingChangeStepCount = own.RingChangeStepCount + minEpoch - view.RingEpoch })
                    .WithFingerprint()]);
}
