using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// Executes a member's side of a <see cref="ReapingRound"/>: reports whether each tombstone may be reaped (confirms it), and deletes those
/// that all members confirmed. A key's Paxos register is deleted with its tombstone. A register without a record is reaped by means of an
/// empty tombstone. Deleting a register never loses or reverses a chosen proposal, for three reasons:
/// <list type="bullet">
/// <item>A member does not confirm while it holds an accepted proposal that is not committed.</item>
/// <item>A replica that confirms closes its register, that is, invalidates all ballots promised so far, so it can no longer accept a
/// proposal with an older ballot.</item>
/// <item>Each replica persists the highest ballot that any replica had promised, and treats it as promised for keys without a register. An
/// old proposal that is retried has a lower ballot, and is rejected (see <see cref="RegisterStore"/>).</item>
/// </list>
/// </summary>
internal sealed class TombstoneResponder(NodeContext node, LocalRecords records, RegisterStore registers, HintStore hints, ReapingGate gate)
{
    private readonly RecordGroups _groups = new(records);
    private long _lastReapedAt = long.MinValue;

    /// <summary>Returns whether this node has deleted a tombstone recently, in any member's round.</summary>
    internal bool HasReapedWithin(TimeSpan time) => Volatile.Read(ref _lastReapedAt) is not long.MinValue and var at
        && node.Time.GetElapsedTime(at) < time;

    /// <summary>Returns, for each tombstone, whether this node agrees that it may be reaped (purged).</summary>
    internal async Task<TombstonesConfirmed> ConfirmAsync(ConfirmTombstones request)
    {
        // A cutoff from before this node's start proves nothing.
        if (request.Cutoff is not { } cutoff || node.Clock.TimestampOf(cutoff.Earliest) is null)
        {
            return new([.. request.Tombstones.Select(static _ => TombstoneVerdict.Busy)]);
        }

        // The order matters. From now on, no older version arrives. One that arrived earlier is either found, or was a recent change.
        var view = node.Members.Current;
        node.Clock.RejectRecordsReadUpTo(cutoff.LatestMs);
        var verdicts = new List<TombstoneVerdict>();
        var closedUpTo = 0UL;
        await foreach (var group in ReadInGroupsAsync(request.Tombstones))
        {
            // Check the records through a store update rather than a read, even if nothing changes. Updates of a key are ordered, so the
            // check also sees a write that is not yet durable.
            var checks = group.ConvertAll(
                tombstone => new RecordTransaction.UpdateWithResult<KeyCheck>(tombstone.Key, held => Check(view, tombstone, held)));
            await records.RunTransactionsAsync(checks);
            foreach (var (tombstone, check) in group.Zip(checks))
            {
                verdicts.Add(check.Failure is { } failure ? VerdictOn(failure) : await JudgeAsync(tombstone, check.Result, cutoff));
                closedUpTo = Math.Max(closedUpTo, check.Result.Register?.PromisedBallot.Number ?? 0);
            }
        }

        return new([.. verdicts]) { PromisedBallotUpperBound = closedUpTo };
    }

    /// <summary>
    /// Handles a peer's request to delete tombstones that all members have agreed to reap; see <see cref="RemoveAsync(ReapTombstones)"/>.
    /// </summary>
    internal async Task<PeerResponse> ReapAsync(ReapTombstones request)
    {
        await RemoveAsync(request);
        return TombstonesReaped.Instance;
    }

    /// <summary>
    /// Deletes each tombstone, and its key's Paxos register, if neither has changed since this node agreed to reap the tombstone.
    /// </summary>
    /// <returns>The number of tombstones deleted. Placeholders for keys that have only a Paxos register and no record are not
    /// counted.</returns>
    internal async Task<int> RemoveAsync(ReapTombstones request)
    {
        await registers.RaiseHighestDroppedBallotAsync(request.PromisedBallotUpperBound);
        var count = 0;
        await foreach (var group in ReadInGroupsAsync(request.Tombstones))
        {
            var removals = group.ConvertAll(tombstone => new RecordTransaction.Removal(
                tombstone.Key, held => MayRemove(tombstone, held, request.Cutoff), includesRegister: true, isReaping: true));
            await records.RunTransactionsAsync(removals);
            count += removals.Count(static removal => removal is { Failure: null, IsRemoved: true, RecordBeforeUpdate: not null });
        }

        if (count > 0)
        {
            Volatile.Write(ref _lastReapedAt, node.Time.GetTimestamp());
        }

        return count;
    }

    /// <summary>Only this tombstone is rejected, so that a corrupt record or page does not hold up the other keys.</summary>
    private static TombstoneVerdict VerdictOn(StoreException failure) =>
        failure is StoreCorruptException ? TombstoneVerdict.Differs : TombstoneVerdict.Busy;

    private static DottedVersionVectorSet VersionsOf(StoredKey held) => held.Record?.Versions ?? DottedVersionVectorSet.Empty;

    /// <summary>The sender's records may be far smaller than this node's, which has perhaps not dropped its expired values yet.</summary>
    private IAsyncEnumerable<List<Tombstone>> ReadInGroupsAsync(IEnumerable<Tombstone> tombstones) =>
        _groups.ReadAsync(tombstones, static tombstone => tombstone.Key).Select(static group => group.ConvertAll(static pair => pair.Item));

    private bool MayRemove(Tombstone tombstone, StoredKey held, ClockInterval? cutoff) => cutoff is not null
        && VersionsOf(held).Equals(tombstone.Versions) && IsUnchanged(tombstone, held.Record, cutoff)
        && (held.Register is null || MayDeleteRegister(tombstone.Key, held.Register));

    /// <summary>An empty tombstone deletes no value, so no message could bring one back.</summary>
    private bool IsUnchanged(Tombstone tombstone, StoredRecord? record, ClockInterval cutoff) => tombstone.Versions.IsEmpty
        || (node.Clock.TimestampOf(cutoff.Earliest) is { } at && records.RecentChanges.IsUnchangedSince(at, tombstone.Key, record));

    /// <summary>
    /// Returns whether a key's Paxos state can be deleted without breaking a promise. It must hold no accepted proposal, and no promise
    /// that was made after tombstone reaping invalidated its ballots. Its promised ballot number must also not exceed the node-wide number
    /// that is treated as promised for all keys without Paxos state.
    /// </summary>
    private bool MayDeleteRegister(Key key, StoredRegister stored) =>
        registers.DecodeOrDefault(key, stored) is { Accepted: null } register && register.InvalidateBallots() == register
            && register.PromisedBallot.Number <= registers.HighestDroppedBallotNumber;

    private async ValueTask<TombstoneVerdict> JudgeAsync(Tombstone tombstone, KeyCheck check, ClockInterval cutoff)
    {
        if (!check.IsAsExpected)
        {
            return TombstoneVerdict.Differs;
        }

        try
        {
            // An accepted proposal and a hint are both writes that may still reach the replicas.
            if (check.Register is { Accepted: not null } || await hints.ContainsAsync(tombstone.Key))
            {
                return TombstoneVerdict.HintPending;
            }
        }
        catch (StoreException failure)
        {
            return VerdictOn(failure);
        }

        if (!IsUnchanged(tombstone, check.Record, cutoff))
        {
            return TombstoneVerdict.Busy;
        }

        var hasPassedGate = check.Record is null || gate.TryPass(check.Record.ChangedAtMs);
        return hasPassedGate ? TombstoneVerdict.Confirmed : TombstoneVerdict.Busy;
    }

    /// <summary>
    /// Compares a key's state with the tombstone. If it is as expected and holds no accepted proposal, invalidates the ballots that its
    /// register has promised, so that the register can later be deleted.
    /// </summary>
    private KeyUpdate<KeyCheck> Check(ClusterView view, Tombstone tombstone, StoredKey held)
    {
        // Only replicas are later told to delete a register, so any other member must have none.
        var register = held.Register is null ? null : registers.DecodeOrDefault(tombstone.Key, held.Register);
        var isAsExpected = IsReapable(tombstone.Versions)
            && (view.IsReplica(node.SelfId, tombstone.Key) ? VersionsOf(held).Equals(tombstone.Versions) : held is (null, null));
        if (!isAsExpected || register is null or { Accepted: not null })
        {
            return new(held, new(isAsExpected, register, held.Record));
        }

        var closed = register.InvalidateBallots();
        var next = closed == register ? held : held with { Register = RegisterStore.Encode(closed) };
        return new(next, new(IsAsExpected: true, closed, held.Record));
    }

    /// <summary>
    /// Returns whether a record may be reaped: all its values are deleted, or expired at least half of the tombstone grace period ago. That
    /// margin gives a TTL extension that is still in flight time to arrive.
    /// </summary>
    private bool IsReapable(DottedVersionVectorSet versions) => !versions.IsLive
        || (versions.ExpiresAtMs != 0 && node.ClusterTime.HasPassed(versions.ExpiresAtMs + (node.Options.TombstoneGraceMs / 2)));

    /// <summary>The state of a key after <see cref="Check"/>.</summary>
    /// <param name="IsAsExpected">Whether this node stores what reaping the tombstone requires.</param>
    /// <param name="Register">The resulting register; null if the key has none.</param>
    /// <param name="Record">Null if the key has none.</param>
    private readonly record struct KeyCheck(bool IsAsExpected, Register? Register, StoredRecord? Record);
}
