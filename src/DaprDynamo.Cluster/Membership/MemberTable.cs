using DaprDynamo.Cluster.Gossip;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// The node's own copy of the member records, and the only place where it changes. What the node says of itself is on disk
/// before anybody hears of it: after a restart it never says less.
/// </summary>
internal sealed class MemberTable : IMembership
{
    private readonly IRecordStore _store;
    private readonly ILogger _logger;
    private readonly AsyncSerializer _serializer = new();
    private volatile ClusterView _current;
    private volatile ClusterView _kept;
    private bool _saysWhatIsSet;

    private MemberTable(MembershipOptions options, IRecordStore store, ILogger logger, AsyncPulse changed, string? formation, ClusterView current, ClusterView kept)
    {
        (Options, _store, _logger, Changed, Formation, _current, _kept) = (options, store, logger, changed, formation, current, kept);
        Address = options.Address;
    }

    internal MembershipOptions Options { get; }

    /// <summary>Tells an older copy of the node's disk from the newest.</summary>
    internal required DiskMarks DiskMarks { get; init; }

    /// <summary>Where peers reach the node.</summary>
    internal Uri Address { get; private set; }

    /// <summary>Raised when the view has changed.</summary>
    internal AsyncPulse Changed { get; }

    /// <summary>Tells this cluster from all others ever formed; null while the node belongs to none.</summary>
    internal string? Formation { get; private set; }

    /// <summary>Whether an earlier run on this disk was a member of a cluster.</summary>
    internal bool WasMember { get; private init; }

    /// <summary>Whether the node, having left, may join anew: it was started since, and holds nothing from before.</summary>
    internal bool MayReturn { get; set; }

    /// <summary>Whether the node was a member among others before this start.</summary>
    internal bool IsStartedAgain { get; private init; }

    /// <summary>Whether the node, started again, has to hear the others before it says anything new of itself: see <see cref="RestoredBackupCheck"/>.</summary>
    internal bool MustListenFirst { get; set; }

    /// <inheritdoc/>
    public string SelfId => Options.NodeId;

    /// <inheritdoc/>
    public ClusterView Current => _current;

    /// <summary>The epoch of the view that is on disk.</summary>
    internal ulong KeptEpoch => _kept.Epoch;

    /// <summary>The node's own record; null while it belongs to no cluster.</summary>
    internal MemberRecord? Own => _current.Members.GetValueOrDefault(SelfId);

    /// <summary>Reads what the node knew before its last end.</summary>
    /// <exception cref="StoreException">The store could not be read, or fails for another reason than a full disk.</exception>
    internal static async Task<MemberTable> OpenAsync(MembershipOptions options, IRecordStore store, AsyncPulse changed, ILogger logger, CancellationToken cancellationToken)
    {
        var saved = await SavedMembership.ReadAsync(store, options.NodeId, cancellationToken);
        if (saved is not null && saved.SelfId != options.NodeId)
        {
            throw new StoreMismatchException(
                $"The data directory belongs to {saved.SelfId}, but this node's ID is {options.NodeId}. "
                + $"Set Dynamo:NodeId to {saved.SelfId}, or use a different directory.");
        }

        var isGiven = saved is null && options.InitialMembers is not null;
        var (formation, members) = isGiven ? ("given", options.InitialMembers!) : saved is { } known ? (known.Formation, known.Members) : (null, []);
        var view = new ClusterView(options.Settings, members);
        var isStartedAgain = saved is not null && view.Present.Length > 1 && view.Present.Contains(options.NodeId);
        var table = new MemberTable(options, store, logger, changed, formation, view, kept: isGiven ? new ClusterView(options.Settings, []) : view)
        {
            DiskMarks = await DiskMarks.OpenAsync(store, wasMember: saved is not null, cancellationToken),
            WasMember = saved is not null,
            IsStartedAgain = isStartedAgain,
            MustListenFirst = isStartedAgain,
            MayReturn = view.Members.GetValueOrDefault(options.NodeId) is { } own
                && (own is { State: MemberState.Left, IsRemoved: false } || (saved is { MayReturn: true } && (own.IsRemoved || own.State == MemberState.Left))),
        };
        try
        {
            await table.KeepAsync();
        }
        catch (StoreFullException)
        {
            // Gossip tries it again. Until then others hear nothing new of this node, which serves reads all the same.
        }

        return table;
    }

    /// <summary>Peers reach the node elsewhere from now on.</summary>
    /// <exception cref="StoreException">It could not be written down.</exception>
    internal Task SetAddressAsync(Uri address)
    {
        Address = address;
        return MustListenFirst ? Task.CompletedTask : ChangeAsync(view => view.Members.GetValueOrDefault(SelfId) is { IsRemoved: false } own ? [own.Next() with { Address = address }] : []);
    }

    /// <summary>The node's record as it begins to belong to a cluster, anew where the cluster has known it before.</summary>
    internal MemberRecord Newcomer(ClusterView view)
    {
        var newcomer = new MemberRecord(SelfId, Address, Options.Zone, MemberState.New, Incarnation: 1, Version: 0, [])
        {
            Replaces = Options.Replaces,
            Knows = MemberRecord.NewestFeature,
        };
        return view.Members.GetValueOrDefault(SelfId) is not { } earlier ? newcomer.Next() : newcomer with
        {
            Incarnation = RingPlans.IncarnationOnReturn(view.Members.Values, earlier),
            Version = earlier.NextLife().Version,
            RingSteps = earlier.RingSteps,
        };
    }

    /// <summary>Takes in records that others tell of.</summary>
    internal Task<bool> MergeAsync(IReadOnlyCollection<MemberRecord> records) => ChangeAsync(_ => records, mustBeKept: false);

    /// <summary>Belongs to a cluster from now on.</summary>
    /// <exception cref="StoreException">It could not be written down.</exception>
    internal Task<bool> AdoptAsync(string formation, IReadOnlyCollection<MemberRecord> records) => ChangeAsync(_ => records, formation: formation);

    /// <summary>Changes the node's own record, or one that the members write together. Judged and done in turn with all other changes.</summary>
    /// <returns>Whether anything changed.</returns>
    /// <exception cref="StoreException">It could not be written down, and nobody has heard of it.</exception>
    internal Task<bool> ChangeAsync(Func<ClusterView, IEnumerable<MemberRecord>> change) => ChangeAsync(change, mustBeKept: true);

    /// <summary>Writes down what could not be written down when it was heard, or when the node started.</summary>
    /// <exception cref="StoreException">Nor can it be now.</exception>
    internal async Task KeepAsync()
    {
        if (!ReferenceEquals(_kept, _current))
        {
            await _serializer.RunAsync(async () =>
            {
                var view = _current;
                await SavedMembership.WriteAsync(_store, SelfId, Formation!, view.Members.Values, MayReturn);
                _kept = view;
                return true;
            });
        }

        if (!_saysWhatIsSet && !MustListenFirst)
        {
            await SayWhatIsSetAsync();
            _saysWhatIsSet = true;
        }
    }

    /// <summary>Brings the node's own record in line with its settings, which may have changed while it was down, and lets others tell this start from the last.</summary>
    private async Task SayWhatIsSetAsync()
    {
        // The zone stays: replicas lie by it. A member that moves leaves and joins.
        await ChangeAsync(view => view.Members.GetValueOrDefault(SelfId) is { IsRemoved: false } own
            && (IsStartedAgain || own.Address != Address || own.Knows != MemberRecord.NewestFeature)
            ? [own.Next() with { Address = Address, Knows = MemberRecord.NewestFeature }]
            : []);
        await ChangeAsync(view => view.Members.GetValueOrDefault(SelfId) is { State: MemberState.New } newcomer && newcomer.Replaces != Options.Replaces
            ? [newcomer.Next() with { Replaces = Options.Replaces }]
            : []);
    }

    private async Task<bool> ChangeAsync(Func<ClusterView, IEnumerable<MemberRecord>> change, bool mustBeKept = true, string? formation = null)
    {
        var isChanged = await _serializer.RunAsync(async () =>
        {
            var view = WithLaterEpoch(_current.With(change(_current).Select(record => record.Sealed())));
            if (ReferenceEquals(view, _current) && (formation is null || formation == Formation))
            {
                return false;
            }

            var named = formation ?? Formation ?? throw new InvalidOperationException(
                "The member list cannot be changed before the node has joined a cluster.");
            try
            {
                await SavedMembership.WriteAsync(_store, SelfId, named, view.Members.Values, MayReturn);
                _kept = view;
            }
            catch (StoreException failure) when (!mustBeKept)
            {
                _logger.LogWarning(failure, "Failed to save the member list; retrying");
            }

            (Formation, _current) = (named, view);
            return true;
        });
        if (isChanged)
        {
            Changed.PulseAll();
        }

        return isChanged;
    }

    /// <summary>
    /// Sees to it that another ring has a later epoch: requests and copies under way are judged by it. Where members who were
    /// cut off from each other changed the same record, the one that holds may count fewer steps than the one this node knew.
    /// Then the node adds the missing ones to its own record.
    /// </summary>
    private ClusterView WithLaterEpoch(ClusterView view)
    {
        var isLater = view.Epoch > _current.Epoch || (view.Epoch == _current.Epoch && view.HasSameRingAs(_current));
        return isLater || MustListenFirst || view.Members.GetValueOrDefault(SelfId) is not { IsPresent: true, IsRemoved: false } own
            ? view
            : view.With([(own.Next() with { RingSteps = own.RingSteps + _current.Epoch - view.Epoch + 1 }).Sealed()]);
    }
}
