using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace DaprDynamo.Core.Versioning;

/// <summary>
/// What a replica holds for one key: the siblings that no known write has replaced, and the context, all writes known
/// of. A write that the context contains and that is no sibling has been replaced or deleted, so merging two replicas
/// needs no wall clock and keeps exactly the values that are concurrent (Preguiça, Baquero et al., "Dotted Version
/// Vectors", 2010). A deleted key is a context without siblings: its tombstone.
/// <para>A value that has ended stays where it is until it is replaced or removed, and is left out by whoever reads: see <see cref="At"/>.</para>
/// <para>Immutable. Merge is associative, commutative and idempotent.</para>
/// </summary>
public sealed class DottedVersionVectorSet : IEquatable<DottedVersionVectorSet>
{
    /// <summary>A key that nobody ever wrote.</summary>
    public static readonly DottedVersionVectorSet Empty = new(VersionVector.Empty, []);

    private DottedVersionVectorSet(VersionVector context, ImmutableArray<Sibling> siblings)
    {
        Context = context;
        Siblings = siblings;
    }

    /// <summary>All writes known of, those of the siblings included.</summary>
    public VersionVector Context { get; }

    /// <summary>The values not known to be replaced, in the order of their dots.</summary>
    public ImmutableArray<Sibling> Siblings { get; internal set; }

    /// <summary>
    /// The bytes of the record, once it was written or read: see <see cref="RecordCodec.Encode"/>, which then puts the same siblings there with
    /// values out of these bytes.
    /// </summary>
    internal StrongBox<ReadOnlyMemory<byte>>? Encoded { get; set; }

    /// <summary>Whether nothing is known of the key.</summary>
    public bool IsEmpty => Context.IsEmpty;

    /// <summary>Whether the key was written and all its values are deleted.</summary>
    public bool IsTombstone => !Context.IsEmpty && Siblings.IsEmpty;

    /// <summary>Whether the key has a value.</summary>
    public bool IsLive => !Siblings.IsEmpty;

    /// <summary>The values' sizes added up, in bytes.</summary>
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

    /// <summary>When the last of the values ends, in milliseconds since 1970; 0 when one stays, or there is none.</summary>
    public long ExpiresAtMs =>
        Siblings.IsEmpty || Siblings.Any(static sibling => sibling.ExpiresAtMs == 0) ? 0 : Siblings.Max(static sibling => sibling.ExpiresAtMs);

    /// <summary>When the first of the values ends, in milliseconds since 1970; 0 for never.</summary>
    public long FirstExpiresAtMs
    {
        get
        {
            var first = 0L;
            foreach (var sibling in Siblings)
            {
                first = sibling.ExpiresAtMs != 0 && (first == 0 || sibling.ExpiresAtMs < first) ? sibling.ExpiresAtMs : first;
            }

            return first;
        }
    }

    /// <summary>Puts a set together from its parts, as read from a disk or a message.</summary>
    /// <exception cref="ArgumentException">A sibling's dot is not in the context, or stands twice.</exception>
    public static DottedVersionVectorSet FromParts(VersionVector context, IEnumerable<Sibling> siblings)
    {
        ArgumentNullException.ThrowIfNull(context);
        // It stays as it is where it is in order.
        var sorted = siblings.ToImmutableArray().Sort(static (one, other) => one.Dot.CompareTo(other.Dot));
        for (var i = 0; i < sorted.Length; i++)
        {
            if (!context.Contains(sorted[i].Dot) || (i > 0 && sorted[i].Dot == sorted[i - 1].Dot))
            {
                throw new ArgumentException($"The sibling {sorted[i].Dot} does not fit the context {context}.", nameof(siblings));
            }
        }

        return new(context, sorted);
    }

    /// <summary>The values as clients see them: one that a client sent twice stands there once.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Values => Siblings is [var only]
        ? [only.Value]
        : Siblings.Where((sibling, place) => !Siblings.Take(place).Any(sibling.IsRepeatOf)).Select(sibling => sibling.Value);

    /// <summary>The record as it stands at a moment: without the values that have ended, which count as deleted. This very object when there are none.</summary>
    /// <param name="nowMs">The moment, in milliseconds since 1970.</param>
    public DottedVersionVectorSet At(long nowMs)
    {
        foreach (var sibling in Siblings)
        {
            if (sibling.IsOver(nowMs))
            {
                return new(Context, [.. Siblings.Where(sibling => !sibling.IsOver(nowMs))]);
            }
        }

        return this;
    }

    /// <summary>Puts off the end of each value that has one; an end that is later already stays.</summary>
    /// <param name="untilMs">The new end, in milliseconds since 1970.</param>
    public DottedVersionVectorSet PutOff(long untilMs) => Siblings.All(sibling => Sibling.LaterEnd(sibling.ExpiresAtMs, untilMs) == sibling.ExpiresAtMs)
        ? this
        : new(Context, [.. Siblings.Select(sibling => sibling with { ExpiresAtMs = Sibling.LaterEnd(sibling.ExpiresAtMs, untilMs) })]);

    /// <summary>
    /// When the last of the values ends that a client with this context has read, as <see cref="ExpiresAtMs"/> says it. Where none of them is left, it
    /// is the end of those that took their place: what was to end is not to stay because another client was quicker.
    /// </summary>
    public long EndOf(VersionVector seen)
    {
        var read = Siblings.RemoveAll(sibling => !seen.Contains(sibling.Dot));
        return read.IsEmpty ? ExpiresAtMs : new DottedVersionVectorSet(Context, read).ExpiresAtMs;
    }

    /// <summary>Whether any of some writes is known here, but its value has been replaced or deleted.</summary>
    public bool HasRemovedAnyOf(VersionVector writes)
    {
        ArgumentNullException.ThrowIfNull(writes);
        var removed = Context.Without(Siblings.Select(static sibling => sibling.Dot));
        return writes.Ranges.Any(
            one => removed.Ranges.Any(other => one.Actor == other.Actor && one.First <= other.Last && other.First <= one.Last));
    }

    /// <summary>The record without the bytes of its values: enough to tell whether two replicas hold the same.</summary>
    public DottedVersionVectorSet WithoutValues() =>
        Siblings.IsEmpty ? this : new(Context, [.. Siblings.Select(static sibling => sibling with { Value = default })]);

    /// <summary>
    /// Writes a value: it replaces exactly the siblings that the writer's context has seen and stands beside the rest.
    /// Only the replica that coordinates the write may call this, on the record it stores under the actor. The same value with the same
    /// context and end is one write, however often it comes; with another end it replaces itself.
    /// </summary>
    /// <param name="seen">What the writer had read.</param>
    /// <param name="actor">The coordinator; its counter goes up by one.</param>
    /// <param name="value">The new value.</param>
    /// <param name="seenNow">
    /// All writes known of but for the values that stand beside the new one. It takes in what others wrote and replaced meanwhile:
    /// nobody can lose that any more, and without it a clock would have a gap for every such write.
    /// </param>
    /// <param name="expiresAtMs">When it ends, in milliseconds since 1970; 0 when it stays.</param>
    public DottedVersionVectorSet Write(VersionVector seen, Actor actor, ReadOnlyMemory<byte> value, out VersionVector seenNow, long expiresAtMs = 0)
    {
        ArgumentNullException.ThrowIfNull(seen);
        var dot = new Dot(actor, Math.Max(seen.CounterOf(actor), Context.CounterOf(actor)) + 1);
        var written = new Sibling(dot, value, VersionVectorCodec.HashOf(seen)) { ExpiresAtMs = expiresAtMs };
        var unseen = Unseen(seen);
        if (!unseen.IsEmpty)
        {
            return WriteBeside(unseen, seen, written, out seenNow);
        }

        seenNow = Context.Merge(seen).With(dot);
        return new(seenNow, [written]);
    }

    /// <summary>Deletes exactly the siblings that the context has seen; what it has not seen stays.</summary>
    /// <param name="seen">What the deleting client had read.</param>
    public DottedVersionVectorSet Delete(VersionVector seen)
    {
        ArgumentNullException.ThrowIfNull(seen);
        return new(Context.Merge(seen), Unseen(seen));
    }

    /// <summary>
    /// What is known when both replicas' knowledge is put together. Returns this very object when the other adds
    /// nothing, so that a store can tell that there is nothing to write.
    /// </summary>
    public DottedVersionVectorSet Merge(DottedVersionVectorSet other)
    {
        ArgumentNullException.ThrowIfNull(other);
        // Mostly one side knows all that the other does.
        if (Includes(other))
        {
            return this;
        }

        if (other.Includes(this))
        {
            return other;
        }

        var context = Context.Merge(other.Context);
        var survivors = Survivors(this, other).Concat(Survivors(other, this)).GroupBy(static sibling => sibling.Dot, static (_, same) => same.Aggregate(Join));
        return new(context, [.. survivors.OrderBy(static sibling => sibling.Dot)]);
    }

    /// <summary>Whether both know of the same writes and hold the same siblings.</summary>
    public bool Equals(DottedVersionVectorSet? other) => ReferenceEquals(this, other)
        || (other is not null && Context.Equals(other.Context) && Siblings.AsSpan().SequenceEqual(other.Siblings.AsSpan()));

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as DottedVersionVectorSet);

    /// <inheritdoc/>
    public override int GetHashCode() => Context.GetHashCode();

    /// <summary>The set as logs and pages show it: dots and context, never values.</summary>
    public override string ToString() => $"[{string.Join(", ", Siblings.Select(sibling => sibling.Dot))}] {Context}";

    /// <summary>One write as two replicas know it.</summary>
    private static Sibling Join(Sibling one, Sibling other) => one with { ExpiresAtMs = Sibling.LaterEnd(one.ExpiresAtMs, other.ExpiresAtMs) };

    private static IEnumerable<Sibling> Survivors(DottedVersionVectorSet own, DottedVersionVectorSet other) =>
        own.Siblings.Where(sibling => other.LetsSurvive(sibling.Dot));

    /// <summary>Whether merging the other into this one changes nothing.</summary>
    private bool Includes(DottedVersionVectorSet other)
    {
        if (!Context.Descends(other.Context))
        {
            return false;
        }

        foreach (var sibling in Siblings)
        {
            if (other.Find(sibling.Dot) is { } same ? Sibling.LaterEnd(sibling.ExpiresAtMs, same.ExpiresAtMs) != sibling.ExpiresAtMs : other.Context.Contains(sibling.Dot))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Writes a value beside those that its writer has not read, one of which may be the same write sent before.</summary>
    private DottedVersionVectorSet WriteBeside(ImmutableArray<Sibling> unseen, VersionVector seen, Sibling written, out VersionVector seenNow)
    {
        var kept = unseen.RemoveAll(sibling => sibling.ExpiresAtMs != written.ExpiresAtMs && written.IsRepeatOf(sibling));
        var others = kept.RemoveAll(written.IsRepeatOf);
        var isRepeat = others.Length < kept.Length;
        var context = isRepeat ? Context.Merge(seen) : Context.Merge(seen).With(written.Dot);
        seenNow = others.IsEmpty ? context : context.Without(others.Select(sibling => sibling.Dot));
        return new(context, isRepeat ? kept : [.. kept.Append(written).OrderBy(sibling => sibling.Dot)]);
    }

    // A sibling survives where the other side holds it too, or has never heard of it.
    private bool LetsSurvive(Dot dot) => !Context.Contains(dot) || Find(dot) is not null;

    /// <summary>The siblings that a client with this context has not read, without those whose value it has read in another sibling.</summary>
    private ImmutableArray<Sibling> Unseen(VersionVector seen)
    {
        if (Siblings.Length <= 1)
        {
            return Siblings.Length == 1 && seen.Contains(Siblings[0].Dot) ? [] : Siblings;
        }

        var read = Siblings.RemoveAll(sibling => !seen.Contains(sibling.Dot));
        return Siblings.RemoveAll(sibling => seen.Contains(sibling.Dot) || read.Any(sibling.IsRepeatOf));
    }

    private Sibling? Find(Dot dot)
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
