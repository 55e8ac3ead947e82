using System.Text;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Portal.Keys;

/// <summary>A range of a listing, delimited as its pages are.</summary>
/// <param name="After">The position after which the range starts; empty for the start of the listing.</param>
/// <param name="UpTo">The last position in the range; null for the end of the listing.</param>
internal readonly record struct ListingRange(ListingOrder Order, string After, string? UpTo)
{
    private const int LastBeforeSurrogates = 0xD7FF;
    private const string GreatestCharacter = "\U0010FFFF";

    internal bool IsEmpty => !EndsAfter(After);

    /// <summary>Returns a range that ends with an entry, and starts so shortly before it that it rarely contains another.</summary>
    /// <param name="entry">A key or folder that has the listing's prefix.</param>
    internal static ListingRange Around(string entry, KeyQuery listing)
    {
        var order = listing.Order;
        if (order.IsReversed)
        {
            return new(order, IsValidPosition(entry + ' ') ? entry + ' ' : "", entry);
        }

        if (entry.Length == listing.Prefix.Length)
        {
            return new(order, "", entry);
        }

        Rune.DecodeLastFromUtf16(entry, out var last, out var lastLength);
        var start = entry[..^lastLength];
        var previous = Rune.IsValid(last.Value - 1) ? last.Value - 1 : LastBeforeSurrogates;
        var closer = start + char.ConvertFromUtf32(previous) + GreatestCharacter;
        return new(order, last.Value > 0 && IsValidPosition(closer) ? closer : start, entry);
    }

    internal bool Contains(string position) =>
        Order.Compare(position, After) > 0 && (UpTo is null || Order.Compare(position, UpTo) <= 0);

    /// <summary>Returns the common part, which may be empty.</summary>
    internal ListingRange Intersect(ListingRange other) => new(
        Order,
        Order.Compare(After, other.After) >= 0 ? After : other.After,
        other.UpTo is not null && EndsAfter(other.UpTo) ? other.UpTo : UpTo);

    /// <summary>Returns the smallest range that contains both.</summary>
    internal ListingRange Span(ListingRange other) => new(
        Order,
        Order.Compare(After, other.After) <= 0 ? After : other.After,
        other.UpTo is not null && EndsAfter(other.UpTo) ? UpTo : other.UpTo);

    /// <summary>Returns the parts before and after another range, unless they are empty.</summary>
    internal IEnumerable<ListingRange> Except(ListingRange other)
    {
        var before = Intersect(new(Order, "", other.After));
        ListingRange[] parts = other.UpTo is null ? [before] : [before, Intersect(new(Order, other.UpTo, UpTo: null))];
        return parts.Where(static part => !part.IsEmpty);
    }

    private static bool IsValidPosition(string text) => Encoding.UTF8.GetByteCount(text) <= KeyApi.MaxKeySizeBytes;

    private bool EndsAfter(string position) => UpTo is null || Order.Compare(UpTo, position) > 0;
}
