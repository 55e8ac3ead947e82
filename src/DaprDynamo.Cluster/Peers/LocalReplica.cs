using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Peers;

/// <summary>Reads and merges this node's replica of each key, for local coordinators and for peers alike.</summary>
internal sealed class LocalReplica(
    NodeContext node,
    IRecordStore store,
    LocalRecords records,
    HintStore hints,
    LostRecordLedger losses,
    PendingProposals pending,
    RecordMemory memory)
{
    private int _backgroundMergesInFlight;

    /// <summary>Handles a peer's read request.</summary>
    internal Task<PeerResponse> HandleReadAsync(ReadReplica read, CancellationToken cancellationToken)
    {
        if (read.FailsIfLost && losses.Current.MayInclude(read.Key))
        {
            return Task.FromResult<PeerResponse>(new PeerFailure(PeerFailureKind.Failed, "The record is lost.") { IsCorrupt = true });
        }

        var view = node.Members.Current;
        if (RejectIfStillCopyingPartitions(view, read.Ring, view.Settings.Space.PartitionOf(read.Key)) is { } rejection)
        {
            return Task.FromResult<PeerResponse>(rejection);
        }

        return ReadAsync(view, read.Key, read.EffectiveMaxRecordSizeBytes, cancellationToken);
    }

    /// <summary>Checks that a peer's listing request includes no partition that this node is still copying for a ring change.</summary>
    /// <returns>The rejection; null if the listing may proceed.</returns>
    internal PeerFailure? RejectIfStillCopyingPartitions(ListKeys list)
    {
        var view = node.Members.Current;
        foreach (var partition in list.Partitions)
        {
            if (view.Settings.Space.Contains(partition) && RejectIfStillCopyingPartitions(view, list.Ring, partition) is { } rejection)
            {
                return rejection;
            }
        }

        return null;
    }

    /// <summary>
    /// Rejects a read of a partition that this node is still copying. Such a read can arrive if a ring change completed while this node was
    /// offline: the sender is then at the next step, and already treats this node as an owner.
    /// </summary>
    /// <returns>The rejection; null if the read may proceed.</returns>
    private PeerFailure? RejectIfStillCopyingPartitions(ClusterView view, RingStep senderRing, int partition)
    {
        if (!view.Ring.IsChanging || senderRing.RelationTo(view.RingStep) != RingRelation.Next)
        {
            return null;
        }

        var isNewOwner = !view.Ring.OldRing.PreferenceListOf(partition).ReplicaIds.Contains(node.SelfId)
            && view.Ring.NewRing.PreferenceListOf(partition).ReplicaIds.Contains(node.SelfId);
        return isNewOwner && !node.Recovery.State.Transfer.HasCopiedForRingChange(view.ChangingMembers, partition)
            ? new PeerFailure(PeerFailureKind.NotCopied, "The node was offline during a ring change and has not copied this partition yet.")
            : null;
    }

    /// <summary>
    /// Reads this node's stored record of a key. If this node is not a replica of the key, the result also includes the writes to the key
    /// that it holds as hints for other nodes. If the values exceed <paramref name="maxSizeBytes"/>, only their size is returned.
    /// </summary>
    internal async Task<PeerResponse> ReadAsync(ClusterView view, Key key, int maxSizeBytes, CancellationToken cancellationToken)
    {
        if (!node.Recovery.State.MayRead(view.Settings.Space.PartitionOf(key)))
        {
            return new PeerFailure(PeerFailureKind.NotCopied, "The node lost its data and is still copying this partition.");
        }

        var hasPendingProposal = await pending.MayExistForAsync(key);
        SizedRecord stored;
        try
        {
            var started = node.Time.GetTimestamp();
            stored = await records.ReadUpToAsync(key, maxSizeBytes, cancellationToken);
            node.ClientLatency.AddRead(node.Time.GetElapsedTime(started));
        }
        catch (StoreException failure)
        {
            return FailureOf(failure);
        }

        if (stored.SizeBytes > maxSizeBytes)
        {
            return new RecordTooLarge(stored.SizeBytes);
        }

        var versions = stored.Record?.Versions ?? DottedVersionVectorSet.Empty;
        return view.IsReplica(node.SelfId, key)
            ? new ReplicaRead(versions) { HasPendingProposal = hasPendingProposal }
            : await AddHintsAsync(key, versions, maxSizeBytes, cancellationToken);
    }

    /// <summary>Returns the size of a key's stored values. A small record is loaded too, so that the cache can serve it next.</summary>
    /// <param name="isForPaxos">Whether the register is needed next. Its uncommitted proposal then counts if it is larger.</param>
    internal async ValueTask<int> ReadSizeAsync(Key key, bool isForPaxos)
    {
        try
        {
            var register = isForPaxos ? await store.ReadRegisterAsync(key, CancellationToken.None) : null;
            var proposal = register is null ? null : RegisterStore.TryDecode(register)?.Accepted;
            var stored = await store.ReadUpToAsync(key, memory.SmallSizeBytes, CancellationToken.None);
            return Math.Max(stored.SizeBytes, proposal?.SizeBytes ?? 0);
        }
        catch (StoreException)
        {
            // The caller hits the same error when it uses the record, and then repairs it or reports the failure.
            return 0;
        }
    }

    private async Task<PeerResponse> AddHintsAsync(
        Key key, DottedVersionVectorSet stored, int maxSizeBytes, CancellationToken cancellationToken)
    {
        try
        {
            var versions = stored.Merge(await hints.ReadAsync(key, cancellationToken));
            return versions.ValuesSizeBytes > maxSizeBytes ? new RecordTooLarge((int)versions.ValuesSizeBytes) : new ReplicaRead(versions);
        }
        catch (StoreException failure)
        {
            return FailureOf(failure);
        }
    }

    /// <summary>Merges a record from a peer. The number of concurrent background merges is limited; client writes are exempt.</summary>
    internal Task<PeerResponse> HandleMergeAsync(MergeReplica merge) => merge.Cause == MergeCause.Write
        ? StoreAsync(ownerId: null, merge.Key, merge.Versions, merge.ReceiverClockReading, merge.Cause, isForeground: true)
        : MergeInBackgroundAsync(merge);

    private async Task<PeerResponse> MergeInBackgroundAsync(MergeReplica merge)
    {
        var running = Interlocked.Increment(ref _backgroundMergesInFlight);
        if (running > node.Options.MaxBackgroundMerges)
        {
            Interlocked.Decrement(ref _backgroundMergesInFlight);
            return new PeerFailure(PeerFailureKind.Overloaded, "The node is busy with too many updates of outdated records (repairs).");
        }

        try
        {
            return await MergeAsync(merge.Key, merge.Versions, merge.ReceiverClockReading, merge.Cause);
        }
        finally
        {
            Interlocked.Decrement(ref _backgroundMergesInFlight);
        }
    }

    internal Task<PeerResponse> MergeAsync(Key key, DottedVersionVectorSet versions, ClockEcho echo, MergeCause cause = MergeCause.Write) =>
        StoreAsync(ownerId: null, key, versions, echo, cause);

    internal async Task<PeerResponse> StoreHintAsync(string ownerId, Key key, DottedVersionVectorSet versions, ClockEcho echo) =>
        await hints.HasCapacityAsync()
            ? await StoreAsync(ownerId, key, versions, echo)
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
        IsCorrupt = failure is StoreCorruptException { Key: not null },
        IsRegisterCorrupt = failure is StoreCorruptException { IsPaxosStateCorrupt: true },
    };

    /// <summary>Merges a record into the local record or into a hint, and responds once the result is durable.</summary>
    /// <param name="ownerId">The replica that the hint is for; null to merge into the local record.</param>
    /// <param name="versions">The record.</param>
    /// <param name="echo">Bounds the age of the record; see <see cref="ClockEcho"/>.</param>
    /// <param name="cause">Why the record was sent.</param>
    /// <param name="isForeground">Whether a client waits for the merge, so that its duration counts as foreground latency.</param>
    private async Task<PeerResponse> StoreAsync(
        string? ownerId,
        Key key,
        DottedVersionVectorSet versions,
        ClockEcho echo,
        MergeCause cause = MergeCause.Write,
        bool isForeground = false)
    {
        var started = node.Time.GetTimestamp();
        var changedAtMs = node.Time.GetUtcNow().ToUnixTimeMilliseconds();
        var merge = new MergeUnlessMessageIsStale(node.Clock, versions, echo, changedAtMs);
        try
        {
            _ = ownerId is null
                ? await records.UpdateRecordAsync(key, merge.Apply, cause)
                : await hints.UpdateHintAsync(ownerId, key, merge.Apply);
            if (isForeground)
            {
                node.ClientLatency.AddWrite(node.Time.GetElapsedTime(started));
            }

            return merge.WasMergeAccepted
                ? ReplicaMerged.Instance
                : new PeerFailure(PeerFailureKind.Stale, "The node rejected the record, because it took too long to arrive.");
        }
        catch (StoreException failure)
        {
            return FailureOf(failure);
        }
    }

    /// <summary>Merges incoming versions into a stored record. Returns the same instance if they add nothing.</summary>
    internal static StoredRecord? MergeIntoRecord(StoredRecord? current, DottedVersionVectorSet incoming, long changedAtMs)
    {
        if (current is null)
        {
            return incoming.IsEmpty ? null : new StoredRecord(incoming, ActorEpoch: 0, changedAtMs);
        }

        var merged = current.Versions.Merge(incoming);
        return merged.Equals(current.Versions) ? current : current with { Versions = merged, ChangedAtMs = changedAtMs };
    }

    /// <summary>
    /// A store callback that merges an incoming record, unless its message is so old that it could resurrect a deleted value. If the store
    /// runs the callback more than once, <see cref="WasMergeAccepted"/> reflects the last run.
    /// </summary>
    private sealed class MergeUnlessMessageIsStale(NodeClock clock, DottedVersionVectorSet versions, ClockEcho echo, long changedAtMs)
    {
        internal bool WasMergeAccepted { get; private set; }

        internal StoredRecord? Apply(StoredRecord? current)
        {
            // Check the message's age inside this store callback, which is serialized with all other changes of the key. The key's
            // tombstone then cannot be reaped between the check and the merge.
            WasMergeAccepted = clock.IsFresh(echo);
            return WasMergeAccepted ? MergeIntoRecord(current, versions, changedAtMs) : current;
        }
    }
}
