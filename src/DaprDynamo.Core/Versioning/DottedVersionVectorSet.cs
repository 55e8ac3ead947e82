using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace DaprDynamo.Core.Versioning;

/// <summary>
/// A replica's record of one key: the current values (siblings) and the causal context, which is the set of all known writes. A write that
/// is in the context but is not a sibling has been overwritten or deleted. Merging two records therefore retains exactly the concurrent
/// values, without a wall clock (Preguiça, Baquero et al., "Dotted Version Vectors", 2010). A tombstone is a context without siblings.
/// <para>
/// An expired value remains in the record until it is overwritten or removed. Readers filter it out with <see cref="WithoutExpired"/>.
/// </para>
/// <para>Immutable. Merge is associative, commutative and idempotent.</para>
/// </summary>
public sealed class DottedVersionVectorSet : IEquatable<DottedVersionVectorSet>
{
    /// <summary>The record of a key that was never written.</summary>
    public static readonly DottedVersionVectorSet Empty = new(VersionVector.Empty, []);

    private static readonly Comparer<Sibling> DotOrder = Comparer<Sibling>.Create(static (one, other) => one.Dot.CompareTo(other.Dot));

    private DottedVersionVectorSet(VersionVector context, ImmutableArray<Sibling> siblings)
    {
        Context = context;
        Siblings = siblings;
    }

    /// <summary>The causal context: the dots of all known writes, including those of the siblings.</summary>
    public VersionVector Context { get; }

    /// <summary>The values that no known write has superseded, sorted by dot.</summary>
    public ImmutableArray<Sibling> Siblings { get; internal set; }

    /// <summary>
    /// The record's cached serialized bytes; null until the record is encoded or decoded. When <see cref="RecordCodec.Encode"/> sets this
    /// property, it also makes the values in <see cref="Siblings"/> point into these bytes, so that the values are held in memory only
    /// once.
    /// </summary>
    internal StrongBox<ReadOnlyMemory<byte>>? CachedEncoding { get; set; }

    /// <summary>Whether the key was never written, according to this record. False for a tombstone.</summary>
    public bool IsEmpty => Context.IsEmpty;

    /// <summary>Whether the key was written and all its values are deleted.</summary>
    public bool IsTombstone => !Context.IsEmpty && Siblings.IsEmpty;

    /// <summary>Whether the key has a value.</summary>
    public bool IsLive => !Siblings.IsEmpty;

    /// <summary>The total size of the values, in bytes.</summary>
    public long ValuesSizeBytes
    {
        get
        {
            var sum = 0L;
            foreach (var sibling in Siblings)
            {
                sum += sibling.Value.Length;
            }

            return sum;
        }
    }

    /// <summary>The latest expiry of the values, in Unix milliseconds; 0 if any value never expires, or if there are no values.</summary>
    public long ExpiresAtMs
    {
        get
        {
            var latest = 0L;
            foreach (var sibling in Siblings)
            {
                if (sibling.ExpiresAtMs == 0)
                {
                    return 0;
                }

                latest = Math.Max(latest, sibling.ExpiresAtMs);
            }

            return latest;
        }
    }

    /// <summary>The earliest expiry of the values, in Unix milliseconds; 0 if no value expires.</summary>
    public long EarliestExpiresAtMs
    {
        get
        {
            var first = 0L;
            foreach (var sibling in Siblings)
            {
                if (sibling.ExpiresAtMs != 0 && (first == 0 || sibling.ExpiresAtMs < first))
                {
                    first = sibling.ExpiresAtMs;
                }
            }

            return first;
        }
    }

    /// <summary>Creates a record from a deserialized context and siblings.</summary>
    /// <exception cref="ArgumentException">A sibling's dot is not in the context, or occurs twice.</exception>
    public static DottedVersionVectorSet FromParts(VersionVector context, ImmutableArray<Sibling> siblings)
    {
        // Sort the siblings by dot. This allocates no second array if they are already in order.
        var sorted = siblings.Sort(DotOrder);
        for (var i = 0; i < sorted.Length; i++)
        {
            if (!context.Contains(sorted[i].Dot) || (i > 0 && sorted[i].Dot == sorted[i - 1].Dot))
            {
                throw new ArgumentException($"The sibling {sorted[i].Dot} does not fit the context {context}.", nameof(siblings));
            }
        }

        return new(context, sorted);
    }

    /// <summary>
    /// The values to return to clients. If a client's retry stored the same write as several siblings, its value appears only once.
    /// </summary>
    public IEnumerable<ReadOnlyMemory<byte>> Values => Siblings is [var only]
        ? [only.Value]
        : SiblingsWithoutRetries().Select(sibling => sibling.Value);

    /// <summary>
    /// The expiry of each of the <see cref="Values"/>, in Unix milliseconds; 0 for none. A value that a retry stored again lasts as long as
    /// its last copy.
    /// </summary>
    public IEnumerable<long> ValueExpiriesMs => SiblingsWithoutRetries().Select(sibling =>
        Siblings.Where(sibling.IsRetryOf).Select(copy => copy.ExpiresAtMs).Aggregate(sibling.ExpiresAtMs, Sibling.LaterExpiry));

    /// <summary>
    /// Returns the record without the values that have expired, which count as deleted. Returns this instance if none has expired.
    /// </summary>
    /// <param name="nowMs">The current time, in Unix milliseconds.</param>
    public DottedVersionVectorSet WithoutExpired(long nowMs)
    {
        foreach (var sibling in Siblings)
        {
            if (sibling.IsExpired(nowMs))
            {
                return CopyWithoutExpired(this, nowMs);
            }
        }

        return this;

        // A separate function keeps its closure from being allocated when no value has expired.
        static DottedVersionVectorSet CopyWithoutExpired(DottedVersionVectorSet record, long nowMs) =>
            new(record.Context, record.Siblings.RemoveAll(sibling => sibling.IsExpired(nowMs)));
    }

    /// <summary>
    /// Returns an equal record without the bytes of the values that have expired; see <see cref="Sibling.IsValueDropped"/>. Returns this
    /// instance if there are no such bytes.
    /// </summary>
    /// <param name="upToMs">The latest expiry to drop, in Unix milliseconds.</param>
    public DottedVersionVectorSet DropExpiredValues(long upToMs)
    {
        foreach (var sibling in Siblings)
        {
            if (!sibling.IsValueDropped && sibling.IsExpired(upToMs))
            {
                return new(Context, ImmutableArray.CreateRange(Siblings, DropIfExpired, upToMs));
            }
        }

        return this;

        // The context hash goes too. Otherwise two dropped values would look like a write and its retry, and be replaced together.
        static Sibling DropIfExpired(Sibling sibling, long upToMs) => sibling.IsExpired(upToMs)
            ? new(sibling.Dot, Value: default) { ExpiresAtMs = sibling.ExpiresAtMs, IsValueDropped = true }
            : sibling;
    }

    /// <summary>Extends the expiry of each value to at least the given time. Dropped and permanent values are unchanged.</summary>
    /// <param name="untilMs">The new expiry, in Unix milliseconds.</param>
    public DottedVersionVectorSet ExtendExpiry(long untilMs)
    {
        if (Siblings.All(sibling => Extended(sibling) == sibling.ExpiresAtMs))
        {
            return this;
        }

        return new(Context, [.. Siblings.Select(sibling => sibling with { ExpiresAtMs = Extended(sibling) })]);

        long Extended(Sibling sibling) => sibling.IsValueDropped ? sibling.ExpiresAtMs : Sibling.LaterExpiry(sibling.ExpiresAtMs, untilMs);
    }

    /// <summary>
    /// Returns the expiry, in Unix milliseconds, for a write that keeps the key's current TTL; 0 for none. It is the latest expiry of the
    /// siblings that the writer has read (those in <paramref name="seen"/>). If a concurrent write has replaced all those siblings, the
    /// current siblings' expiry is returned, so that the key does not lose its TTL.
    /// </summary>
    public long ExpiryOfSeenSiblings(VersionVector seen)
    {
        var read = Siblings.RemoveAll(sibling => !seen.Contains(sibling.Dot));
        return read.IsEmpty ? ExpiresAtMs : new DottedVersionVectorSet(Context, read).ExpiresAtMs;
    }

    /// <summary>
    /// Returns whether any of the given writes has been overwritten or deleted in this record: the write is in the causal context, but its
    /// value is gone.
    /// </summary>
    public bool HasOverwrittenOrDeletedAnyOf(VersionVector writes)
    {
        foreach (var asked in writes.Ranges)
        {
            foreach (var known in Context.Ranges)
            {
                var common = asked with { First = Math.Max(asked.First, known.First), Last = Math.Min(asked.Last, known.Last) };
                if (asked.Actor == known.Actor && common.First <= common.Last && !HasValueForEveryDotIn(common))
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>
    /// Returns a copy without the bytes of the values. The remaining dots, expiries and causal context are enough to compare two replicas.
    /// </summary>
    public DottedVersionVectorSet WithoutValues() =>
        Siblings.IsEmpty ? this : new(Context, [.. Siblings.Select(static sibling => sibling with { Value = default })]);

    /// <summary>
    /// Returns the record after a write. The new value replaces the siblings that the writer has read, and becomes a sibling of all others.
    /// Only the coordinating replica may call this, on its stored record. A retry with the same value, causal context and expiry adds no
    /// sibling; a retry with a different expiry replaces the earlier attempt.
    /// </summary>
    /// <param name="seen">The causal context that the writer read.</param>
    /// <param name="actor">The coordinator's actor, whose counter is incremented.</param>
    /// <param name="value">The new value.</param>
    /// <param name="writerContext">The causal context to return to the writer: all known writes except the siblings that are concurrent
    /// with the new value. It includes other clients' overwritten writes, even if the writer never read them. That is safe because their
    /// values are gone, and it keeps the version vector small, because each omitted write would split a range.</param>
    /// <param name="expiresAtMs">The value's expiry, in Unix milliseconds; 0 for none.</param>
    public DottedVersionVectorSet Write(
        VersionVector seen, Actor actor, ReadOnlyMemory<byte> value, out VersionVector writerContext, long expiresAtMs = 0)
    {
        var dot = new Dot(actor, Math.Max(seen.HighestCounterOf(actor), Context.HighestCounterOf(actor)) + 1);
        var written = new Sibling(dot, value, VersionVectorCodec.HashOf(seen)) { ExpiresAtMs = expiresAtMs };
        var unseen = UnseenSiblings(seen);
        if (!unseen.IsEmpty)
        {
            return WriteAsSibling(unseen, seen, written, out writerContext);
        }

        writerContext = Context.Merge(seen).With(dot);
        return new(writerContext, [written]);
    }

    /// <summary>
    /// Returns the causal context for the client that made a write: all known writes except the other siblings. The client has not read
    /// those values, so its next write must not replace them.
    /// </summary>
    /// <param name="written">The dot of the write, whose value may have been replaced since.</param>
    public VersionVector ContextForWriter(Dot written) =>
        WithoutUnread(Context.With(written), Siblings.RemoveAll(sibling => sibling.Dot == written));

    /// <summary>
    /// Returns the record without the siblings that the deleting client has read. Siblings that were written concurrently survive.
    /// </summary>
    /// <param name="seen">The causal context that the deleting client read.</param>
    public DottedVersionVectorSet Delete(VersionVector seen) => new(Context.Merge(seen), UnseenSiblings(seen));

    /// <summary>
    /// Merges two replicas' records. Returns this instance if the other record adds nothing, so that a store can skip the write.
    /// </summary>
    public DottedVersionVectorSet Merge(DottedVersionVectorSet other)
    {
        // Fast path: usually one record already includes the other.
        if (Includes(other))
        {
            return this;
        }

        if (other.Includes(this))
        {
            return other;
        }

        var context = Context.Merge(other.Context);
        var survivors = SiblingsSurvivingMerge(this, other).Concat(SiblingsSurvivingMerge(other, this))
            .GroupBy(static sibling => sibling.Dot, static (_, same) => same.Aggregate(MergeSibling));
        return new(context, [.. survivors.OrderBy(static sibling => sibling.Dot)]);
    }

    /// <summary>Whether both records have the same context and the same siblings.</summary>
    public bool Equals(DottedVersionVectorSet? other) => ReferenceEquals(this, other)
        || (other is not null && Context.Equals(other.Context) && Siblings.AsSpan().SequenceEqual(other.Siblings.AsSpan()));

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as DottedVersionVectorSet);

    /// <inheritdoc/>
    public override int GetHashCode() => Context.GetHashCode();

    /// <summary>Formats the dots and the context for logs and the portal. Values are never included.</summary>
    public override string ToString() => $"[{string.Join(", ", Siblings.Select(sibling => sibling.Dot))}] {Context}";

    /// <summary>Merges two copies of one sibling. The later expiry wins with its own bytes, which the other may have dropped.</summary>
    private static Sibling MergeSibling(Sibling one, Sibling other) =>
        Sibling.LaterExpiry(one.ExpiresAtMs, other.ExpiresAtMs) == one.ExpiresAtMs ? one : other;

    private static VersionVector WithoutUnread(VersionVector known, ImmutableArray<Sibling> unread) =>
        unread.IsEmpty ? known : known.Without(unread.Select(static sibling => sibling.Dot));

    private static IEnumerable<Sibling> SiblingsSurvivingMerge(DottedVersionVectorSet own, DottedVersionVectorSet other) =>
        own.Siblings.Where(sibling => other.KeepsSiblingOnMerge(sibling.Dot));

    /// <summary>
    /// Returns whether this record already reflects everything in <paramref name="other"/>, so that merging would not change it.
    /// </summary>
    private bool Includes(DottedVersionVectorSet other)
    {
        if (!Context.Descends(other.Context))
        {
            return false;
        }

        foreach (var sibling in Siblings)
        {
            var copy = other.FindSibling(sibling.Dot);
            var isSuperseded = copy is null && other.Context.Contains(sibling.Dot);
            var isExtended = copy is { } same && Sibling.LaterExpiry(sibling.ExpiresAtMs, same.ExpiresAtMs) != sibling.ExpiresAtMs;
            if (isSuperseded || isExtended)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Adds a new value as a sibling of the key's concurrent values. If one of those values came from an earlier attempt of the same write,
    /// no duplicate is added.
    /// </summary>
    private DottedVersionVectorSet WriteAsSibling(
        ImmutableArray<Sibling> unseen, VersionVector seen, Sibling written, out VersionVector writerContext)
    {
        var kept = unseen.RemoveAll(sibling => sibling.ExpiresAtMs != written.ExpiresAtMs && written.IsRetryOf(sibling));
        var others = kept.RemoveAll(written.IsRetryOf);
        var isRepeat = others.Length < kept.Length;
        var context = isRepeat ? Context.Merge(seen) : Context.Merge(seen).With(written.Dot);
        writerContext = WithoutUnread(context, others);
        return new(context, isRepeat ? kept : [.. kept.Append(written).OrderBy(sibling => sibling.Dot)]);
    }

    // Returns whether another record's sibling survives a merge with this record. It does if this record also holds that sibling, or has
    // never seen the write (dot) that created it.
    private bool KeepsSiblingOnMerge(Dot dot) => !Context.Contains(dot) || FindSibling(dot) is not null;

    /// <summary>
    /// Returns the siblings that a client has not read, according to its causal context. A duplicate that a retry created counts as read if
    /// the client has read the original.
    /// </summary>
    private ImmutableArray<Sibling> UnseenSiblings(VersionVector seen)
    {
        if (Siblings.Length <= 1)
        {
            return Siblings.Length == 1 && seen.Contains(Siblings[0].Dot) ? [] : Siblings;
        }

        var read = Siblings.RemoveAll(sibling => !seen.Contains(sibling.Dot));
        return Siblings.RemoveAll(sibling => seen.Contains(sibling.Dot) || read.Any(sibling.IsRetryOf));
    }

    private bool HasValueForEveryDotIn(DotRange range)
    {
        var count = 0UL;
        foreach (var sibling in Siblings)
        {
            count += range.Contains(sibling.Dot) ? 1UL : 0;
        }

        return count > range.Last - range.First;
    }

    private IEnumerable<Sibling> SiblingsWithoutRetries() =>
        Siblings.Where((sibling, index) => !Siblings.Take(index).Any(sibling.IsRetryOf));

    private Sibling? FindSibling(Dot dot)
    {
        foreach (var sibling in Siblings)
        {
            if (sibling.Dot == dot)
            {
                return sibling;
            }
        }

        return null;
    }
}
