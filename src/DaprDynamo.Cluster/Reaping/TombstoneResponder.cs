using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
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
internal sealed class TombstoneResponder(
    NodeContext node, LocalRecords records, RegisterStore registers, HintStore hints, TombstoneFences fences, ReapingGate gate)
{
    /// <summary>
    /// Returns, for each tombstone, whether this node agrees that it may be reaped (purged). The node also starts to filter the deleted
    /// values out of incoming records of those keys, so that a delayed message cannot resurrect them; see <see cref="TombstoneFences"/>.
    /// </summary>
    internal async Task<TombstonesConfirmed> ConfirmAsync(ConfirmTombstones request)
    {
        var view = node.Members.Current;
        var results = await Task.WhenAll(request.Tombstones.Select(tombstone => ConfirmAsync(view, tombstone)));
        return new TombstonesConfirmed([.. results.Select(static result => result.Verdict)])
        {
            PromisedBallotUpperBound = results.Select(static result => result.ClosedUpTo).DefaultIfEmpty().Max(),
        };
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
        var isRemoved = await Task.WhenAll(request.Tombstones.Select(async tombstone => await RemoveAsync(tombstone)));
        return request.Tombstones.Where((tombstone, i) => isRemoved[i] && !tombstone.Versions.IsEmpty).Count();
    }

    private ValueTask<bool> RemoveAsync(Tombstone tombstone)
    {
        // Mark the tombstone as reaped in memory before deleting it. Otherwise a copy of it that another replica is sending right now would
        // be stored again.
        fences.MarkReaped(tombstone);
        return records.RemoveWithRegisterAsync(
            tombstone.Key,
            held =>
                VersionsOf(held).Equals(tombstone.Versions) && (held.Register is null || MayDeleteRegister(tombstone.Key, held.Register)));
    }

    /// <summary>
    /// Returns whether a key's Paxos state can be deleted without breaking a promise. It must hold no accepted proposal, and no promise
    /// that was made after tombstone reaping invalidated its ballots. Its promised ballot number must also not exceed the node-wide number
    /// that is treated as promised for all keys without Paxos state.
    /// </summary>
    private bool MayDeleteRegister(Key key, StoredRegister stored) =>
        registers.DecodeOrDefault(key, stored) is { Accepted: null } register && register.InvalidateBallots() == register
            && register.PromisedBallot.Number <= registers.HighestDroppedBallotNumber;

    private async Task<(TombstoneVerdict Verdict, ulong ClosedUpTo)> ConfirmAsync(ClusterView view, Tombstone tombstone)
    {
        if (!IsReapable(tombstone.Versions))
        {
            return (TombstoneVerdict.Differs, 0);
        }

        // Before reading the key's record, start to filter the deleted values out of incoming records (add a fence). The fence stops a
        // deleted value that arrives from now on, and the read finds one that arrived earlier. An empty tombstone needs no fence, because
        // it deletes no value.
        if (!tombstone.Versions.IsEmpty)
        {
            var isFenced = fences.TryAddFence(tombstone);
            if (!isFenced)
            {
                return (TombstoneVerdict.Busy, 0);
            }
        }

        try
        {
            var isReplica = view.IsReplica(node.SelfId, tombstone.Key);
            var expected = isReplica ? tombstone.Versions : DottedVersionVectorSet.Empty;

            // Check the record through a store update rather than a read, even if nothing changes. Updates of a key are ordered, so the
            // check also sees a write that is not yet durable.
            var (isAsExpected, closed, changedAtMs) =
                await records.ChangeWithRegisterAndResultAsync(
                    tombstone.Key, held => DecideBallotInvalidation(tombstone.Key, held, expected));
            var closedUpTo = closed?.PromisedBallot.Number ?? 0;

            // Refuse to let the tombstone be reaped if the local record is not the expected one. Also refuse if this node holds Paxos state
            // for the key without being one of its replicas, because only replicas are later told to delete that state.
            if (!isAsExpected || (closed is not null && !isReplica))
            {
                return (TombstoneVerdict.Differs, closedUpTo);
            }

            // Object if this node holds an accepted Paxos proposal or a hint for the key. Either is a write that may still reach the
            // replicas.
            var hasPendingWrite = closed is { Accepted: not null }
                || await hints.ContainsAsync(tombstone.Key, view.PreferenceListOf(tombstone.Key).ReplicaIds);
            if (hasPendingWrite)
            {
                return (TombstoneVerdict.HintPending, closedUpTo);
            }

            var hasPassed = changedAtMs is null || gate.TryPass(changedAtMs.Value);
            return (hasPassed ? TombstoneVerdict.Confirmed : TombstoneVerdict.Busy, closedUpTo);
        }
        catch (StoreCorruptException corruption) when (corruption.Key is not null)
        {
            // Reject only this tombstone, so that one corrupt record does not block the rest of the batch.
            return (TombstoneVerdict.Differs, 0);
        }
        catch (StoreException failure) when (failure is StoreBusyException or StoreFullException)
        {
            return (TombstoneVerdict.Busy, 0);
        }
    }

    /// <summary>
    /// Computes the update that invalidates the ballots promised in a key's Paxos state, so that the state can later be deleted with the
    /// key's tombstone. Nothing is changed if the key's stored record differs from the expected one, or if the state holds an accepted
    /// proposal.
    /// </summary>
    private KeyUpdate<BallotInvalidationResult> DecideBallotInvalidation(Key key, StoredKey held, DottedVersionVectorSet expected)
    {
        var isAsExpected = VersionsOf(held).Equals(expected);
        var register = held.Register is null ? null : registers.DecodeOrDefault(key, held.Register);
        if (!isAsExpected || register is null or { Accepted: not null })
        {
            return new(held, new BallotInvalidationResult(isAsExpected, register, held.Record?.ChangedAtMs));
        }

        var closed = register.InvalidateBallots();
        var next = closed == register ? held : held with { Register = RegisterStore.Encode(closed) };
        return new(next, new BallotInvalidationResult(IsRecordAsExpected: true, closed, held.Record?.ChangedAtMs));
    }

    /// <summary>
    /// Returns whether a record may be reaped: all its values are deleted, or expired at least half of the tombstone grace period ago. That
    /// margin gives a TTL extension that is still in flight time to arrive.
    /// </summary>
    private bool IsReapable(DottedVersionVectorSet versions) => !versions.IsLive
        || (versions.ExpiresAtMs != 0 && node.ClusterTime.HasPassed(versions.ExpiresAtMs + (node.Options.TombstoneGraceMs / 2)));

    private static DottedVersionVectorSet VersionsOf(StoredKey held) => held.Record?.Versions ?? DottedVersionVectorSet.Empty;

    /// <summary>The result of invalidating the ballots in a key's Paxos register before its tombstone is reaped.</summary>
    /// <param name="IsRecordAsExpected">Whether the key's stored record was the one that the caller expected.</param>
    /// <param name="Register">The resulting register; null if the key has none.</param>
    /// <param name="ChangedAtMs">When the record last changed; null if the key has none.</param>
    private readonly record struct BallotInvalidationResult(bool IsRecordAsExpected, Register? Register, long? ChangedAtMs);
}
