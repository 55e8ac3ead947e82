using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// This node's part when a member wants to reap tombstones: to say what it holds, and to remove what is confirmed. What it has promised for a key
/// goes with the tombstone, or by itself when there is no record: then the tombstone that it is asked about is empty.
/// <para>
/// That no decision is forgotten or undone by it has three reasons. While any member has accepted a proposal that may be decided, it does
/// not confirm. A replica that confirms closes its register, so that no proposal of an older ballot can be accepted any more. And the highest
/// number that any of them had promised stays on the disk of each: whoever has heard of an old proposal asks with a lower ballot (see <see cref="Registers"/>).
/// </para>
/// </summary>
internal sealed class TombstoneResponder(NodeContext node, LocalReplica local)
{
    /// <summary>Answers for each tombstone, and raises its fence.</summary>
    internal async Task<TombstonesConfirmed> ConfirmAsync(ConfirmTombstones request)
    {
        var view = node.Members.Current;
        var answers = await Task.WhenAll(request.Tombstones.Select(tombstone => ConfirmAsync(view, tombstone)));
        return new TombstonesConfirmed([.. answers.Select(static answer => answer.Verdict)])
        {
            ClosedUpTo = answers.Select(static answer => answer.ClosedUpTo).DefaultIfEmpty().Max(),
        };
    }

    /// <summary>Removes the tombstones that are still all there is of their keys.</summary>
    internal async Task<PeerAnswer> ReapAsync(ReapTombstones request)
    {
        await RemoveAsync(request);
        return TombstonesReaped.Instance;
    }

    /// <summary>Removes the tombstones that are still all there is of their keys, and counts them.</summary>
    internal async Task<int> RemoveAsync(ReapTombstones request)
    {
        await local.Registers.RaiseDroppedUpToAsync(request.ClosedUpTo);
        return (await Task.WhenAll(request.Tombstones.Select(async tombstone => await RemoveAsync(tombstone) && !tombstone.Versions.IsEmpty))).Count(isRemoved => isRemoved);
    }

    private ValueTask<bool> RemoveAsync(Tombstone tombstone)
    {
        // First, or a copy that another replica sends at this moment would stay.
        local.Fences.MarkReaped(tombstone);
        return local.Records.RemoveWithRegisterAsync(
            tombstone.Key, held => VersionsOf(held).Equals(tombstone.Versions) && (held.Register is null || IsStillClosed(tombstone.Key, held.Register)));
    }

    /// <summary>Whether nothing has been promised since the register was closed, and the number is written down up to which it had promised.</summary>
    private bool IsStillClosed(Key key, StoredRegister stored) =>
        local.Registers.Of(key, stored) is { Accepted: null } register && register.Close() == register
            && register.Promised.Number <= local.Registers.DroppedUpTo;

    private async Task<(TombstoneVerdict Verdict, ulong ClosedUpTo)> ConfirmAsync(ClusterView view, Tombstone tombstone)
    {
        if (!IsReapable(tombstone.Versions))
        {
            return (TombstoneVerdict.Differs, 0);
        }

        // The fence first: what comes in behind it is harmless, what came in before it is looked for now. Nothing is older than no record.
        if (!tombstone.Versions.IsEmpty && !local.Fences.TryRaise(tombstone))
        {
            return (TombstoneVerdict.Busy, 0);
        }

        try
        {
            var isReplica = view.IsReplica(node.SelfId, tombstone.Key);
            var (isHeld, closed) = await CloseAsync(tombstone.Key, isReplica ? tombstone.Versions : DottedVersionVectorSet.Empty);
            var verdict = !isHeld || (closed is not null && !isReplica) ? TombstoneVerdict.Differs
                : closed is { Accepted: not null } || await local.Hints.HoldsAsync(
                    tombstone.Key, view.PreferenceListOf(tombstone.Key).Primaries) ? TombstoneVerdict.HintPending
                : TombstoneVerdict.Confirmed;
            return (verdict, closed?.Promised.Number ?? 0);
        }
        catch (StoreDamagedException damage) when (damage.Key is not null)
        {
            // One damaged record keeps no other tombstone from going.
            return (TombstoneVerdict.Differs, 0);
        }
        catch (StoreException failure) when (failure is StoreBusyException or StoreFullException)
        {
            return (TombstoneVerdict.Busy, 0);
        }
    }

    /// <summary>Closes a key's register if the node holds a certain record, or none, and no proposal is open.</summary>
    /// <returns>Whether the record is as expected, and the register afterwards; null for none.</returns>
    private async Task<(bool IsHeld, Register? Register)> CloseAsync(Key key, DottedVersionVectorSet expected)
    {
        var (isHeld, register) = (false, (Register?)null);

        // Stands in line with the changes of the key, so that one on its way to the disk is seen.
        await local.Records.ChangeWithRegisterAsync(key, held =>
        {
            isHeld = VersionsOf(held).Equals(expected);
            register = held.Register is null ? null : local.Registers.Of(key, held.Register);
            if (!isHeld || register is null or { Accepted: not null } || register.Close() is var closed && closed == register)
            {
                return held;
            }

            register = closed;
            return held with { Register = Registers.ToStore(closed) };
        });
        return (isHeld, register);
    }

    /// <summary>Whether all values are deleted, or expired so long ago that no renewal can still be in flight.</summary>
    private bool IsReapable(DottedVersionVectorSet versions) => !versions.IsLive
        || (versions.ExpiresAtMs != 0 && node.ClusterTime.HasPassed(versions.ExpiresAtMs + (node.Options.TombstoneGraceMs / 2)));

    private static DottedVersionVectorSet VersionsOf(StoredKey held) => held.Record?.Versions ?? DottedVersionVectorSet.Empty;
}
