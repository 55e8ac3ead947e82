using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Spreads member records. Every heartbeat carries a digest of what its sender knows; two nodes whose digests differ tell
/// each other their versions, and then only the records in which one is ahead (Dynamo, section 4.8.1). A node without a
/// cluster looks for one first (see <see cref="ClusterSearch"/>).
/// </summary>
internal sealed class MemberGossip(
    NodeContext node, ReplicaClient replicas, IReplicaTransport transport, ClusterSearch search, MemberSync sync, RestoredBackupCheck backupCheck, Random random)
{
    /// <summary>The most members a cluster may have that have not left.</summary>
    internal const int MaxMembers = 256;

    private static readonly TimeSpan TransportLookEvery = TimeSpan.FromMilliseconds(100);

    private long _waitingSince = node.Time.GetTimestamp();

    /// <summary>Compares with single members.</summary>
    internal MemberSync Members => sync;

    /// <summary>Finds members that have moved.</summary>
    internal SeedSync Seeds { get; } = new(node, replicas.Statuses, search, sync);

    /// <summary>Whether the data folder may be shown to others.</summary>
    internal RestoredBackupCheck BackupCheck => backupCheck;

    /// <summary>Whether the node may serve clients: it belongs to a cluster, has heard what went on while it was away, and others know that it is there.</summary>
    internal bool IsSynced { get; private set; }

    /// <summary>What the node waits for before it can serve, in a sentence; null when it waits for nothing.</summary>
    internal string? NotServingReason { get; private set; } = "The node has just started.";

    /// <summary>What needs no other node: one that has no seeds forms its cluster, and the only member of one serves.</summary>
    internal async Task BeginAsync()
    {
        await backupCheck.BeginAsync();
        if (node.Members is { Formation: null, Options.Discovery.IsAlone: true })
        {
            await search.FormAsync();
        }

        if (node.Members.Formation is not null)
        {
            await JudgeTouchAsync();
        }
    }

    internal async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            await LookAfterMembersAsync(stopping);
        }
        finally
        {
            if (stopping.IsCancellationRequested)
            {
                await backupCheck.EndAsync();
            }
        }
    }

    private async Task LookAfterMembersAsync(CancellationToken stopping)
    {
        await WaitForTheTransportAsync(stopping);
        if (!backupCheck.IsOver)
        {
            await backupCheck.RunAsync(nodeId => sync.HearAsync(nodeId, stopping), stopping);
            sync.ForgetSyncs();
        }

        var rounds = 0;
        while (true)
        {
            if (node.Members.Formation is null)
            {
                NotServingReason = await search.LookAsync(++rounds, stopping) ?? NotServingReason;
                if (node.Members.Formation is not null)
                {
                    // However long the node looked for the others, they have just begun to hear of it.
                    _waitingSince = node.Time.GetTimestamp();
                    await JudgeTouchAsync();
                }
            }
            else
            {
                await KeepAsync();
                await backupCheck.TakeLateNewsAsync();
                backupCheck.Marking.Mark();
                await SyncWithThoseWhoDifferAsync(stopping);
                await search.IntroduceAsync(stopping);
                await ReturnAsync();
                await JudgeTouchAsync();
            }

            var jitter = 0.8 + (0.4 * random.NextDouble());
            await node.Members.Changed.WaitAsync(TimeSpan.FromMilliseconds(node.Options.HeartbeatIntervalMs * jitter / 2), stopping);
        }
    }

    /// <summary>This node's part when another looks for its cluster.</summary>
    internal PeerAnswer Answer(FindCluster request) =>
        node.Members.Formation is { } formation ? new MembersSynced(formation, [.. node.Members.Current.Members.Values], []) : search.Answer(request);

    /// <summary>Nobody is asked, and no patience runs out, before requests can be sent at all.</summary>
    private async Task WaitForTheTransportAsync(CancellationToken stopping)
    {
        while (transport.NotReadyReason is { } trouble)
        {
            NotServingReason = trouble;
            node.Alerts.ReportWaiting("transport", trouble);
            await Task.Delay(TransportLookEvery, node.Time, stopping);
        }

        _waitingSince = node.Time.GetTimestamp();
    }

    private async Task KeepAsync()
    {
        try
        {
            await node.Members.KeepAsync();
        }
        catch (StoreException)
        {
            // It was told when it first happened: most likely the disk is full still.
        }
    }

    private async Task SyncWithThoseWhoDifferAsync(CancellationToken stopping)
    {
        var view = node.Members.Current;
        var others = view.Present.Where(nodeId => nodeId != node.SelfId).ToList();
        var differing = others.Where(nodeId => replicas.Statuses[nodeId] is { } status && status.ViewDigest != view.Digest
            ? !replicas.Detector.IsSuspect(nodeId)
            : !IsSynced && !sync.HasSyncedWith(nodeId));
        await Task.WhenAll(differing.Select(nodeId => sync.SyncAsync(view, nodeId, stopping)));
        if (!IsSynced && others.Count > 0 && !others.Exists(sync.HasSyncedWith))
        {
            // All may have moved since: the seeds are where somebody can always be found.
            await Seeds.SyncAsync(stopping);
        }
    }

    /// <summary>A node that had left and is started again joins anew, once nobody goes by its old record any more.</summary>
    private async Task ReturnAsync()
    {
        if (node.Members.MayReturn && node.Members.Own is { State: MemberState.Left } left && node.Members.Current.Present.Any(sync.HasSyncedWith)
            && WhoStillNeeds(left) is null)
        {
            await node.Members.ChangeAsync(view =>
                view.Members[node.SelfId].State == MemberState.Left ? [node.Members.Newcomer(view)] : []);
            node.Members.MayReturn = false;
        }
    }

    /// <summary>A member that goes by what the record of a member that has left says, and could not once it is another; null for none.</summary>
    private string? WhoStillNeeds(MemberRecord left)
    {
        var view = node.Members.Current;
        return RingPlans.HeirWithout([.. view.Members.Values], left)
            ?? left.LeftOut.FirstOrDefault(nodeId => view.Members.GetValueOrDefault(nodeId) is { IsPresent: true } && replicas.Statuses[nodeId]?.ViewDigest != view.Digest);
    }

    /// <summary>
    /// After a start the node serves when it has compared with more than half of the members, or with all that can be had: a
    /// view from before the start may be from before a change of the ring. A new member waits for all who answer: they refuse the
    /// requests of one that they have not heard of (see <see cref="EpochGate"/>).
    /// </summary>
    private async Task JudgeTouchAsync()
    {
        var view = node.Members.Current;
        var own = view.Members.GetValueOrDefault(node.SelfId);
        if (own is null or { State: MemberState.Left })
        {
            IsSynced = false;
            NotServingReason = node.Members.MayReturn && own is not null && WhoStillNeeds(own) is { } needing
                    ? $"{node.SelfId} cannot rejoin until {needing} learns that {node.SelfId} is no longer a member. "
                      + $"If {needing} is down, start or remove it."
                : own is { IsRemoved: true } && !node.Members.MayReturn
                    ? $"{node.SelfId} was removed from the cluster. To rejoin, start it with an empty data directory."
                : $"{node.SelfId} has left the cluster.";
            return;
        }

        if (IsSynced)
        {
            NotServingReason = null;
            return;
        }

        // A node that has just created its cluster must know the time for its first request, not only after the next heartbeat.
        node.UpdateClusterTime();
        var synced = view.Present.Where(nodeId => nodeId == node.SelfId || sync.HasSyncedWith(nodeId)).ToList();
        var isKnown = own.State != MemberState.New || view.Present.Except(synced).All(replicas.Detector.IsSuspect);
        IsSynced = synced.Count * 2 > view.Present.Length && isKnown;
        if (!IsSynced && node.Time.GetElapsedTime(_waitingSince).TotalMilliseconds > node.Options.SyncPatienceMs)
        {
            await backupCheck.GoOnUnheardAsync();
            IsSynced = true;
        }

        NotServingReason = IsSynced ? null : "The node is waiting for the current member list from the other members.";
    }
}
