using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace DaprDynamo.Core.Versioning;

/// <summary>
/// The set of known writes to one key, stored as ranges of counters per actor (writer identity). Unlike a classic vector clock (Dynamo,
/// section 4.4), it can have gaps. Gaps let a node leave a concurrent write out of the vector that it returns to a client, so that the
/// client's next write does not overwrite a value that the client never read.
/// <para>Immutable. Ranges are sorted and never overlap or adjoin, so equal sets have equal representations.</para>
/// </summary>
public sealed class VersionVector : IEquatable<VersionVector>
{
    /// <summary>The vector that contains no writes.</summary>
    public static readonly VersionVector Empty = new([]);

    private VersionVector(ImmutableArray<DotRange> ranges) => Ranges = ranges;

    /// <summary>The ranges of dots, sorted by actor and counter.</summary>
    public ImmutableArray<DotRange> Ranges { get; }

    /// <summary>Whether the vector contains no writes.</summary>
    public bool IsEmpty => Ranges.IsEmpty;

    /// <summary>Creates a vector that contains each dot and all earlier dots of the same actor.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A dot's counter is 0.</exception>
    public static VersionVector Of(params IEnumerable<Dot> dots) => FromRanges(dots.Select(dot => new DotRange(dot.Actor, 1, dot.Counter)));

    /// <summary>Creates a vector from ranges, which may overlap and be in any order.</summary>
    /// <exception cref="ArgumentOutOfRangeException">A range begins at 0, or ends before it begins.</exception>
    public static VersionVector FromRanges(IEnumerable<DotRange> ranges) => FromRanges([.. ranges]);

    /// <inheritdoc cref="FromRanges(IEnumerable{DotRange})"/>
    [OverloadResolutionPriority(1)]
    public static VersionVector FromRanges(ImmutableArray<DotRange> ranges)
    {
        if (TryWrap(ImmutableCollectionsMarshal.AsArray(ranges)!) is { } unchanged)
        {
            return unchanged;
        }

        var sorted = ranges.ToArray();
        Array.Sort(sorted, static (one, other) => new Dot(one.Actor, one.First).CompareTo(new Dot(other.Actor, other.First)));
        var joined = ImmutableArray.CreateBuilder<DotRange>(sorted.Length);
        foreach (var range in sorted)
        {
            ArgumentOutOfRangeException.ThrowIfZero(range.First, nameof(ranges));
            ArgumentOutOfRangeException.ThrowIfLessThan(range.Last, range.First, nameof(ranges));
            if (joined.Count > 0 && joined[^1] is var before && before.Actor == range.Actor && range.First - 1 <= before.Last)
            {
                joined[^1] = before with { Last = Math.Max(before.Last, range.Last) };
            }
            else
            {
                joined.Add(range);
            }
        }

        return joined.Count == 0 ? Empty : new(joined.DrainToImmutable());
    }

    /// <summary>Returns an actor's highest counter; 0 if the vector contains none of its writes.</summary>
    public ulong HighestCounterOf(Actor actor)
    {
        var newest = 0UL;
        foreach (var range in Ranges)
        {
            if (range.Actor == actor)
            {
                newest = range.Last;
            }
        }

        return newest;
    }

    /// <summary>Whether the vector contains a dot.</summary>
    public bool Contains(Dot dot)
    {
        // A vector has few ranges, so a linear scan is faster than a binary search.
        foreach (var range in Ranges)
        {
            if (range.Contains(dot))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Whether this vector contains every write of the other.</summary>
    public bool Descends(VersionVector other)
    {
        var next = 0;
        foreach (var range in other.Ranges)
        {
            var lastDot = new Dot(range.Actor, range.Last);
            while (next < Ranges.Length && new Dot(Ranges[next].Actor, Ranges[next].Last) < lastDot)
            {
                next++;
            }

            // Check that a single range of this vector covers the other vector's whole range. Two ranges cannot cover it together, because
            // adjacent ranges are always combined into one.
            if (next == Ranges.Length || Ranges[next].Actor != range.Actor || Ranges[next].First > range.First)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Returns the union of both vectors.</summary>
    public VersionVector Merge(VersionVector other)
    {
        if (Descends(other))
        {
            return this;
        }

        return other.Descends(this) ? other : FromRanges([.. Ranges.AsSpan(), .. other.Ranges.AsSpan()]);
    }

    /// <summary>Adds one dot, without adding the earlier dots of its actor.</summary>
    public VersionVector With(Dot dot)
    {
        for (var i = 0; i < Ranges.Length; i++)
        {
            var range = Ranges[i];
            if (range.Contains(dot))
            {
                return this;
            }

            // Fast path: the dot usually extends its actor's last range.
            if (range.Last + 1 == dot.Counter && range.Actor == dot.Actor && (i + 1 == Ranges.Length || Ranges[i + 1].Actor != dot.Actor))
            {
                return new(Ranges.SetItem(i, range with { Last = dot.Counter }));
            }
        }

        return FromRanges([.. Ranges.AsSpan(), new DotRange(dot)]);
    }

    /// <summary>Returns the vector without the given dots.</summary>
    public VersionVector Without(params IEnumerable<Dot> dots)
    {
        List<DotRange> remaining = [.. Ranges];
        foreach (var dot in dots)
        {
            var index = remaining.FindIndex(range => range.Contains(dot));
            if (index >= 0)
            {
                var parts = remaining[index].Without(dot);
                remaining.RemoveAt(index);
                remaining.InsertRange(index, parts);
            }
        }

        return FromRanges(remaining);
    }

    /// <inheritdoc/>
    public bool Equals(VersionVector? other) => other is not null && Ranges.AsSpan().SequenceEqual(other.Ranges.AsSpan());

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as VersionVector);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        var hash = default(HashCode);
        foreach (var range in Ranges)
        {
            hash.Add(range);
        }

        return hash.ToHashCode();
    }

    /// <summary>Formats the vector for logs and the portal.</summary>
    public override string ToString() => $"{{{string.Join(", ", Ranges)}}}";

    /// <summary>
    /// Creates a vector that takes ownership of an array, which saves sorting and copying ranges that are already in canonical form.
    /// </summary>
    /// <returns>Null if a range is invalid, or the ranges are out of order, overlap or are adjacent.</returns>
    internal static VersionVector? TryWrap(DotRange[] ranges)
    {
        for (var i = 0; i < ranges.Length; i++)
        {
            var range = ranges[i];
            if (range.First == 0 || range.Last < range.First || (i > 0 && !PrecedesWithGap(ranges[i - 1], range)))
            {
                return null;
            }
        }

        return ranges.Length == 0 ? Empty : new(ImmutableCollectionsMarshal.AsImmutableArray(ranges));
    }

    private static bool PrecedesWithGap(DotRange earlier, DotRange later) =>
        earlier.Actor == later.Actor ? earlier.Last < later.First - 1 : earlier.Actor < later.Actor;
}
