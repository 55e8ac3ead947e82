using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Gossip;

/// <summary>
/// Finds out after a start whether the data folder is an older copy, as when somebody has restored a backup or a snapshot of the
/// volume. Such a folder lacks writes that the node has acknowledged, would give out counts a second time, and holds values that were
/// deleted since.
/// <list type="bullet">
/// <item>No count is ever given out twice: after any end but a good one, when the folder may be a copy of a running node's, the
/// node counts under another storage generation. So it does where too few members answer to be sure.</item>
/// <item>Others know of a later state. Each start gives the node's own member record a new version, and while records change the
/// node marks its disk with every heartbeat (see <see cref="DiskMarks"/>). So a node first asks the others what they know of it, and
/// tells them nothing until then. If that is newer than its folder, it copies what it keeps from the other replicas, as a node that
/// lost its disk does.</item>
/// </list>
/// Of a copy that is younger than a heartbeat nobody knows: repairs bring what it lacks.
/// </summary>
internal sealed class RestoredBackupCheck(NodeContext node, LocalReplica local, ReplicaClient replicas, Random random)
{
    private static readonly TimeSpan RestAfterFailure = TimeSpan.FromSeconds(1);

    private readonly StaleRecords _staleRecords = new(node, local, replicas);
    private readonly AsyncPulse _over = new(node.Time);
    private volatile MemberRecord? _newer;
    private bool _isRenewed;
    private bool _hasRefilledLate;

    /// <summary>Whether the check is over: what the node holds may be shown to others.</summary>
    internal bool IsOver => !node.Members.MustListenFirst;

    /// <summary>What a peer is told that asks for what the node holds before the check is over.</summary>
    internal PeerFailure Refusal => local.Ledger.IsRefilling
        ? new PeerFailure(PeerFailureKind.NotCopied, $"{node.SelfId} cannot respond until it has copied its data from other replicas.")
        : new PeerFailure(PeerFailureKind.StaleView, $"{node.SelfId} has just started and is checking whether its data is up to date.");

    /// <summary>What others know of this node's disk.</summary>
    internal DiskMarking Marking { get; } = new(node, local, replicas);

    private DiskMarks Marks => node.Members.DiskMarks;

    private bool IsOlderCopy => _newer is not null || Marking.IsBehind;

    /// <summary>Sees to it that no count is given out twice. To be called before the node writes anything.</summary>
    /// <exception cref="StoreException">The store fails for another reason than a full disk.</exception>
    internal async Task BeginAsync()
    {
        try
        {
            if (Marks.HasEndedWell)
            {
                await Marks.BeginAsync();
                return;
            }
        }
        catch (StoreFullException)
        {
            // The folder still says that the node has ended: the counts of this life must be told from those of the next.
        }

        try
        {
            await RenewGenerationAsync();
            await Marks.BeginAsync();
        }
        catch (StoreFullException)
        {
            // The generation is in use all the same.
        }
    }

    /// <summary>Writes down that the node has ended in good order: the next start goes on counting where this one stopped.</summary>
    internal async Task EndAsync()
    {
        try
        {
            if (IsOver)
            {
                await Marks.EndAsync();
            }
        }
        catch (StoreException)
        {
            // The next start takes another generation.
        }
    }

    /// <summary>Does some work in the background, beginning when the check is over.</summary>
    internal Func<CancellationToken, Task> Before(Func<CancellationToken, Task> work) => async stopping =>
    {
        while (!IsOver)
        {
            await _over.WaitAsync(RestAfterFailure, stopping);
        }

        await work(stopping);
    };

    /// <summary>Keeps back what others say of this node when it is newer than what the node itself knows.</summary>
    /// <returns>The other records.</returns>
    internal ImmutableArray<MemberRecord> KeepBackNewerSelf(ImmutableArray<MemberRecord> records)
    {
        var newer = records.FirstOrDefault(record => record.NodeId == node.SelfId && !record.IsRemoved && node.Members.Own is { IsRemoved: false } own && record.Supersedes(own));
        if (newer is null)
        {
            return records;
        }

        if (newer.Supersedes(_newer))
        {
            _newer = newer;
        }

        return records.Remove(newer);
    }

    /// <summary>Asks the other members what they know of this node, and acts on it.</summary>
    /// <param name="askAsync">Compares with a member without telling it anything of this node; whether it has answered.</param>
    /// <param name="stopping">Cancels the operation.</param>
    internal async Task RunAsync(Func<string, Task<bool>> askAsync, CancellationToken stopping)
    {
        while (!IsOver)
        {
            var isKnown = await HearAsync(askAsync, stopping);
            try
            {
                if (IsOlderCopy)
                {
                    await StartOverAsync(stopping);
                }
                else if (!isKnown)
                {
                    node.Logger.LogInformation(
                        "{NodeId} skipped the startup check for a data directory that was restored from a backup, "
                        + "because too few members are responding. As a precaution, new writes get a new series of version numbers. "
                        + "No action is needed",
                        node.SelfId);
                    await RenewGenerationAsync();
                }

                node.Members.MustListenFirst = false;
                _over.PulseAll();
            }
            catch (StoreException failure)
            {
                node.Alerts.Warn("older copy",
                    $"{node.SelfId} cannot finish starting, because a disk operation failed; retrying. {failure.Message}");
                await Task.Delay(RestAfterFailure, node.Time, stopping);
            }
        }
    }

    /// <summary>The node is about to serve though few members know of its start: what it counts now it must not count under a generation that an older copy goes by.</summary>
    internal async Task GoOnUnheardAsync()
    {
        if (!node.Members.IsStartedAgain)
        {
            return;
        }

        try
        {
            await RenewGenerationAsync();
        }
        catch (StoreException failure)
        {
            node.Logger.LogWarning(failure,
                "{NodeId} failed to write to its disk while switching to a new series of version numbers, a precaution at startup. "
                + "The switch still took effect, and the node keeps running. Check the disk", node.SelfId);
        }
    }

    /// <summary>Acts on what is told after the check by a member that was away until then.</summary>
    internal async Task TakeLateNewsAsync()
    {
        if (!IsOlderCopy)
        {
            return;
        }

        var newer = _newer;
        if ((newer is null || newer.Supersedes(node.Members.Own)) && !_hasRefilledLate)
        {
            // Clients have written here since, so that nothing may be dropped. Once a life: another node may run under the same id.
            _hasRefilledLate = true;
            Warn();
            await local.Ledger.BeginRefillAnewAsync();
            await RenewGenerationAsync();
        }

        await TakeOverAsync(newer);
    }

    /// <summary>From now on the node says what others know of it.</summary>
    private async Task TakeOverAsync(MemberRecord? newer)
    {
        if (newer is not null)
        {
            await node.Members.ChangeAsync(_ => [newer]);
        }

        await Marking.CatchUpAsync();
        _newer = null;
    }

    /// <returns>Whether so many have answered that one of them knows of the node's last start.</returns>
    private async Task<bool> HearAsync(Func<string, Task<bool>> askAsync, CancellationToken stopping)
    {
        var beganAt = node.Time.GetTimestamp();
        var heard = new HashSet<string>(StringComparer.Ordinal);
        while (true)
        {
            var present = node.Members.Current.Present;
            var asked = present.Where(nodeId => nodeId != node.SelfId && !heard.Contains(nodeId))
                .Select(async nodeId => (NodeId: nodeId, HasAnswered: await HearOneAsync(nodeId))).ToList();
            while (!IsKnown() && !IsOlderCopy && asked.Count > 0)
            {
                var answered = await Task.WhenAny(asked);
                asked.Remove(answered);
                if (await answered is (var nodeId, true))
                {
                    heard.Add(nodeId);
                }
            }

            // Members that are started together come one after the other. With most of them there the node could serve already.
            var patienceMs = (heard.Count + 1) * 2 > present.Length ? node.Options.SyncPatienceMs / 5.0 : node.Options.SyncPatienceMs;
            if (IsKnown() || IsOlderCopy || node.Time.GetElapsedTime(beganAt).TotalMilliseconds > patienceMs)
            {
                return IsKnown();
            }

            await Task.Delay(TimeSpan.FromMilliseconds(node.Options.HeartbeatIntervalMs / 4.0), node.Time, stopping);

            // More than half of the members, the node itself among them, knew of its last start: half of them without it are enough.
            bool IsKnown() => heard.Count * 2 >= present.Length;
        }

        // The answer to a heartbeat tells the mark.
        async Task<bool> HearOneAsync(string nodeId)
        {
            var heartbeat = replicas.PingAsync(node.Members.Current, nodeId, stopping);
            var hasAnswered = await askAsync(nodeId);
            return await heartbeat is Pong && hasAnswered;
        }
    }

    /// <summary>Begins anew as after the loss of a disk. A crash in the middle leaves the folder as old as it was, so that the next start does it again.</summary>
    private async Task StartOverAsync(CancellationToken stopping)
    {
        var newer = _newer;
        Warn();
        await local.Ledger.BeginRefillAnewAsync();
        await RenewGenerationAsync();
        await _staleRecords.DropAsync(newer is null ? node.Members.Current : node.Members.Current.With([newer]), stopping);
        await TakeOverAsync(newer);
    }

    /// <summary>Has the node count under another storage generation: once a life is enough.</summary>
    private async Task RenewGenerationAsync()
    {
        if (!_isRenewed)
        {
            // In use from the call on, whether or not it can be written down.
            _isRenewed = true;
            await local.Records.RenewGenerationAsync(random);
        }
    }

    private void Warn() => node.Logger.LogWarning(
        "The data directory of {NodeId} is an old copy, such as a restored backup: other members know of later activity on this node. "
        + "The node is automatically copying the current data from the other replicas",
        node.SelfId);
}
