using System.Buffers;
using System.Collections.Immutable;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Paxos;

/// <summary>
/// The adapter for the receipts of release 0.2.0. That release computes request IDs differently, and stores neither a fingerprint nor an
/// expiry. It has no receipt store, and keeps a list of receipts in each key's register instead. Proposers write such receipts for as long
/// as any member runs it, and find them afterwards. No other part of the engine knows these rules.
/// </summary>
public static class LegacyReceipts
{
    /// <summary>The maximum number of receipts in one register's list.</summary>
    public const int MaxCount = 1_000;

    /// <summary>An expiry that is in the past by any clock. 0 would mean that a value never expires.</summary>
    private const long AlreadyExpiredMs = 1;

    /// <summary>Returns whether members keep receipts in their registers only, so that a node's receipt store can miss some.</summary>
    /// <param name="commonFeature">The newest feature that all members support.</param>
    public static bool AreInUse(Feature commonFeature) => commonFeature < Feature.Receipts;

    /// <summary>Returns the identity under which all members can find a request's receipt.</summary>
    /// <param name="request">The request's identity.</param>
    /// <param name="commonFeature">The newest feature that all members support.</param>
    public static RequestIdentity IdentityToStore(RequestIdentity request, Feature commonFeature) =>
        AreInUse(commonFeature) ? new(request.LegacyId, Fingerprint: 0, request.LegacyId) : request;

    /// <summary>Returns whether a register has receipts that may be missing from the receipt store.</summary>
    public static bool AreIn(Register register)
    {
        ArgumentNullException.ThrowIfNull(register);
        return register.Receipts.Any(static receipt => IsLegacy(receipt));
    }

    /// <summary>Returns the receipts that an update removes from a register's list, and that must move to the receipt store.</summary>
    public static ImmutableArray<Receipt> DisplacedBy(Register before, Register after)
    {
        ArgumentNullException.ThrowIfNull(after);
        return AreIn(before) && !AreAllLegacy(after.Receipts) ? before.Receipts.RemoveAll(static receipt => !IsLegacy(receipt)) : [];
    }

    /// <summary>
    /// Returns the expiry that a receipt's write has set. If the receipt lacks it, it comes from the value. A value that is gone counts as
    /// expired, because counting the TTL from the retry would tell a client that it holds a lock that it has lost.
    /// </summary>
    /// <param name="receipt">The receipt of a successful write.</param>
    /// <param name="requestedMs">The expiry that the retry asks for; 0 for none.</param>
    /// <param name="nowMs">The cluster time; null if it is unknown.</param>
    public static long ExpiryOf(Receipt receipt, IEnumerable<Sibling> values, long requestedMs, long? nowMs) => IsLegacy(receipt)
        ? values.Where(value => value.Dot == receipt.Write)
            .Select(static value => value.ExpiresAtMs)
            .DefaultIfEmpty(Math.Min(requestedMs, nowMs ?? AlreadyExpiredMs))
            .First()
        : receipt.ExpiresAtMs;

    /// <summary>Returns whether <see cref="WriteList"/> can encode these receipts.</summary>
    internal static bool AreAllLegacy(ImmutableArray<Receipt> receipts) => receipts.All(static receipt => IsLegacy(receipt));

    /// <summary>Returns the receipts that a register keeps when it meets those of another commit.</summary>
    /// <param name="own">The register's receipts.</param>
    /// <param name="other">The receipts of the commit.</param>
    /// <param name="newer">The one of the two whose commit is newer. It replaces the other, unless it is empty or a legacy list.</param>
    internal static ImmutableArray<Receipt> Combine(
        ImmutableArray<Receipt> own, ImmutableArray<Receipt> other, ImmutableArray<Receipt> newer) =>
        AreAllLegacy(newer) ? Union(own, other) : newer;

    /// <summary>
    /// Writes a table of the distinct actors, and then each receipt's request ID and dot. A dot is the actor's number in the table, or 0 if
    /// nothing was written, and the counter.
    /// </summary>
    internal static void WriteList(IBufferWriter<byte> to, ImmutableArray<Receipt> receipts)
    {
        if (receipts.IsEmpty)
        {
            Varint.Write(to, 0);
            Varint.Write(to, 0);
            return;
        }

        List<Actor> actors = [.. receipts.Select(static receipt => receipt.Write?.Actor).OfType<Actor>().Distinct().Order()];
        VersionVectorCodec.Write(to, VersionVector.FromRanges(actors.Select(static actor => new DotRange(actor, 1, 1))));
        Varint.Write(to, (ulong)receipts.Length);
        foreach (var (requestId, write) in receipts)
        {
            Fixed64.Write(to, requestId);
            Varint.Write(to, write is { } dot ? (ulong)actors.BinarySearch(dot.Actor) + 1 : 0);
            Varint.Write(to, write?.Counter ?? 0);
        }
    }

    internal static ImmutableArray<Receipt> ReadList(ReadOnlySpan<byte> from, ref int offset)
    {
        var actors = VersionVectorCodec.ReadVector(from, ref offset).Ranges;
        var receipts = new Receipt[ReceiptCodec.ReadCount(from, ref offset)];
        for (var i = 0; i < receipts.Length; i++)
        {
            var requestId = Fixed64.Read(from, ref offset);
            var actor = checked((int)Varint.Read(from, ref offset));
            var counter = Varint.Read(from, ref offset);
            receipts[i] = new(requestId, actor == 0 ? null : new Dot(actors[actor - 1].Actor, counter));
        }

        return [.. receipts];
    }

    private static bool IsLegacy(Receipt receipt) => receipt.RequestFingerprint == 0 && !receipt.IsOutcomeUnknown;

    /// <summary>
    /// Merges two replicas' lists of receipts, and keeps the newest <see cref="MaxCount"/>. Each
    /// list is ordered oldest first. Receipts have no timestamps, and either list may be stale, so a receipt's age is estimated as its
    /// distance from the end of its own list. The newest receipts of both lists are therefore always kept.
    /// </summary>
    /// <returns>The merged list; <paramref name="own"/> itself if the other list adds nothing, so that the caller can skip a disk
    /// write.</returns>
    private static ImmutableArray<Receipt> Union(ImmutableArray<Receipt> own, ImmutableArray<Receipt> other)
    {
        if (own.IsEmpty || other.IsEmpty)
        {
            return own.IsEmpty ? other : own;
        }

        var ownIds = own.Select(static receipt => receipt.RequestId).ToHashSet();
        var added = WithAges(other).Where(entry => !ownIds.Contains(entry.Receipt.RequestId)).ToList();
        if (added.Count == 0)
        {
            return own;
        }

        var otherIds = other.Select(static receipt => receipt.RequestId);
        if (ownIds.IsSubsetOf(otherIds))
        {
            return other;
        }

        var oldestFirst = WithAges(own).Concat(added).OrderByDescending(static entry => entry.Age);
        return [.. oldestFirst.Select(static entry => entry.Receipt).TakeLast(MaxCount)];
    }

    private static IEnumerable<(Receipt Receipt, int Age)> WithAges(ImmutableArray<Receipt> receipts) =>
        receipts.Select((receipt, index) => (receipt, receipts.Length - index));
}
