using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Peers;

/// <summary>What the node itself keeps of each key: reads it and merges into it, for itself and for its peers alike.</summary>
internal sealed class LocalReplica(
    NodeContext node, TransferLedger ledger, LocalRecords records, Registers registers, HintStore hints, TombstoneFences fences)
{
    private int _backgroundMerges;

    /// <summary>What the node may not be trusted with yet.</summary>
    internal TransferLedger Ledger => ledger;

    internal LocalRecords Records => records;

    /// <summary>What the node has promised and accepted.</summary>
    internal Registers Registers => registers;

    /// <summary>What the node keeps for others.</summary>
    internal HintStore Hints => hints;

    /// <summary>The tombstones that are being reaped.</summary>
    internal TombstoneFences Fences => fences;

    /// <summary>Reads the node's replica for a member.</summary>
    internal Task<PeerAnswer> AnswerAsync(ReadReplica read, CancellationToken cancellationToken)
    {
        var view = node.Members.Current;
        return RefusalOf(view, read.Epoch, view.Settings.Space.PartitionOf(read.Key)) is { } refusal
            ? Task.FromResult<PeerAnswer>(refusal)
            : ReadAsync(view, read.Key, cancellationToken);
    }

    /// <summary>Why a member may not be told keys; null when it may.</summary>
    internal PeerFailure? RefusalOf(ListKeys list)
    {
        var view = node.Members.Current;
        foreach (var partition in list.Partitions)
        {
            if (partition >= 0 && partition < view.Settings.Space.Count && RefusalOf(view, list.Epoch, partition) is { } refusal)
            {
                return refusal;
            }
        }

        return null;
    }

    /// <summary>
    /// Why a member may not take what the node holds of a partition for a replica of it. One that is further in a change of the ring, as it went
    /// on without this node, reads from it as a new owner while it still copies.
    /// </summary>
    private PeerFailure? RefusalOf(ClusterView view, ulong epoch, int partition) => epoch <= view.Epoch || !view.Ring.IsChanging
        || view.Ring.From.PreferenceListOf(partition).Primaries.Contains(node.SelfId)
        || !view.Ring.To.PreferenceListOf(partition).Primaries.Contains(node.SelfId)
        || ledger.HasCopied(view, partition)
            ? null
            : new PeerFailure(PeerFailureKind.NotCopied,
                "The node was offline during a ring change and has not copied this partition yet.");

    /// <summary>Reads the node's replica of a key; of a key it keeps no replica of, what it keeps for those that do.</summary>
    internal async Task<PeerAnswer> ReadAsync(ClusterView view, Key key, CancellationToken cancellationToken)
    {
        if (ledger.Lacks(view.Settings.Space.PartitionOf(key)))
        {
            return new PeerFailure(PeerFailureKind.NotCopied, "The node lost its data and is still copying this partition.");
        }

        try
        {
            var started = node.Time.GetTimestamp();
            var stored = await records.ReadAsync(key, cancellationToken);
            node.Foreground.AddRead(node.Time.GetElapsedTime(started));
            var versions = stored?.Versions ?? DottedVersionVectorSet.Empty;
            return new ReplicaRead(view.IsReplica(node.SelfId, key) ? versions : versions.Merge(await hints.ReadAsync(key, cancellationToken)));
        }
        catch (StoreException failure)
        {
            return FailureOf(failure);
        }
    }

    /// <summary>Takes a record from a peer: those that no client waits for only up to a limit.</summary>
    internal Task<PeerAnswer> TakeAsync(MergeReplica merge) =>
        merge.Cause == MergeCause.Write ? KeepAsync(ownerId: null, merge.Key, merge.Versions, merge.Echo, merge.Cause, isAwaited: true) : RepairAsync(merge);

    private async Task<PeerAnswer> RepairAsync(MergeReplica merge)
    {
        if (Interlocked.Increment(ref _backgroundMerges) > node.Options.MaxBackgroundMerges)
        {
            Interlocked.Decrement(ref _backgroundMerges);
            return new PeerFailure(PeerFailureKind.Overloaded, "The node is busy with too many updates of outdated records (repairs).");
        }

        try
        {
            return await MergeAsync(merge.Key, merge.Versions, merge.Echo, merge.Cause);
        }
        finally
        {
            Interlocked.Decrement(ref _backgroundMerges);
        }
    }

    internal Task<PeerAnswer> MergeAsync(Key key, DottedVersionVectorSet versions, ClockEcho echo, MergeCause cause = MergeCause.Write) =>
        KeepAsync(ownerId: null, key, versions, echo, cause);

    internal async Task<PeerAnswer> StoreHintAsync(string ownerId, Key key, DottedVersionVectorSet versions, ClockEcho echo) =>
        await hints.HasRoomAsync()
            ? await KeepAsync(ownerId, key, versions, echo)
            : new PeerFailure(PeerFailureKind.Overloaded, "The node has reached its hint limit (Dynamo:MaxHints).");

    internal static PeerFailure FailureOf(StoreException failure) => new(
        failure switch
        {
            StoreFullException => PeerFailureKind.StoreFull,
            StoreBusyException => PeerFailureKind.Overloaded,
            _ => PeerFailureKind.Failed,
        },
        failure.Message)
    {
        IsDamaged = failure is StoreDamagedException { Key: not null },
        IsRegisterCorrupt = failure is StoreDamagedException { IsRegister: true },
    };

    /// <summary>Merges a record into the node's own, or into the hint for its owner, and answers when that is on disk.</summary>
    /// <param name="ownerId">Whom the hint is for; null for the node's own record.</param>
    /// <param name="key">The key.</param>
    /// <param name="versions">The record.</param>
    /// <param name="echo">How old it may be.</param>
    /// <param name="cause">Why it is sent.</param>
    /// <param name="isAwaited">Whether a client waits for it.</param>
    private async Task<PeerAnswer> KeepAsync(string? ownerId, Key key, DottedVersionVectorSet versions, ClockEcho echo, MergeCause cause = MergeCause.Write, bool isAwaited = false)
    {
        var started = node.Time.GetTimestamp();
        var taken = false;
        var changedAtMs = node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        try
        {
            _ = ownerId is null ? await records.ChangeAsync(key, Merge, cause) : await hints.ChangeAsync(ownerId, key, Merge);
            if (isAwaited)
            {
                node.Foreground.AddWrite(node.Time.GetElapsedTime(started));
            }

            return taken
                ? ReplicaMerged.Instance
                : new PeerFailure(PeerFailureKind.Stale, "The node rejected the record, because it took too long to arrive.");
        }
        catch (StoreException failure)
        {
            return FailureOf(failure);
        }

        StoredRecord? Merge(StoredRecord? current)
        {
            // Judged here, where changes of the key stand in line: what is fresh now cannot meet a reaped tombstone.
            var kept = node.Clock.IsFresh(echo) ? fences.Guard(key, versions, echo) : null;
            taken = kept is not null;
            return kept is null ? current : Merged(current, kept, changedAtMs);
        }
    }

    /// <summary>The record when another has been merged into it.</summary>
    internal static StoredRecord? Merged(StoredRecord? current, DottedVersionVectorSet incoming, long changedAtMs)
    {
        if (current is null)
        {
            return incoming.IsEmpty ? null : new StoredRecord(incoming, Epoch: 0, changedAtMs);
        }

        var merged = current.Versions.Merge(incoming);
        return merged.Equals(current.Versions) ? current : current with { Versions = merged, ChangedAtMs = changedAtMs };
    }
}
