using System.Text;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Portal.Keys;

/// <summary>A range of a listing, delimited as its pages are.</summary>
/// <param name="After">The position after which the range starts; empty for the start of the listing.</param>
/// <param name="UpTo">The last position in the range; null for the end of the listing.</param>
internal readonly record struct KeyRange(string After, string? UpTo)
{
    private const int LastBeforeSurrogates = 0xD7FF;
    private const string GreatestCharacter = "\U0010FFFF";

    internal bool IsEmpty => !EndsAfter(After);

    /// <summary>Returns a range that ends with an entry, and starts so shortly before it that it rarely contains another.</summary>
    /// <param name="entry">A key or folder that has the prefix.</param>
    /// <param name="prefix">The prefix of the listing.</param>
    internal static KeyRange Around(string entry, string prefix)
    {
        if (entry.Length == prefix.Length)
        {
            return new("", entry);
        }

        Rune.DecodeLastFromUtf16(entry, out var last, out var lastLength);
        var start = entry[..^lastLength];
        var previous = Rune.IsValid(last.Value - 1) ? last.Value - 1 : LastBeforeSurrogates;
        var closer = start + char.ConvertFromUtf32(previous) + GreatestCharacter;
        return new(last.Value > 0 && Encoding.UTF8.GetByteCount(closer) <= KeyApi.MaxKeySizeBytes ? closer : start, entry);
    }

    internal bool Contains(string position) =>
        KeyOrder.Instance.Compare(position, After) > 0 && (UpTo is null || KeyOrder.Instance.Compare(position, UpTo) <= 0);

    /// <summary>Returns the common part, which may be empty.</summary>
    internal KeyRange Intersect(KeyRange other) => new(
        KeyOrder.Instance.Compare(After, other.After) >= 0 ? After : other.After,
        other.UpTo is not null && EndsAfter(other.UpTo) ? other.UpTo : UpTo);

    /// <summary>Returns the smallest range that contains both.</summary>
    internal KeyRange Span(KeyRange other) => new(
        KeyOrder.Instance.Compare(After, other.After) <= 0 ? After : other.After,
        other.UpTo is not null && EndsAfter(other.UpTo) ? UpTo : other.UpTo);

    /// <summary>Returns the parts before and after another range, unless they are empty.</summary>
    internal IEnumerable<KeyRange> Except(KeyRange other)
    {
        var before = Intersect(new("", other.After));
        KeyRange[] parts = other.UpTo is null ? [before] : [before, Intersect(new(other.UpTo, UpTo: null))];
        return parts.Where(static part => !part.IsEmpty);
    }

    private bool EndsAfter(string position) => UpTo is null || KeyOrder.Instance.Compare(UpTo, position) > 0;
}
