using DaprDynamo.Client.Keys;

namespace DaprDynamo.Client;

/// <summary>
/// The keys that have a prefix, from <see cref="Start"/> up to but not including <see cref="End"/>. Keys sort by their UTF-8 bytes, so pad
/// numbers with zeros, and write times in UTC.
/// </summary>
/// <param name="Prefix">The prefix of the keys; empty for all keys.</param>
public sealed record KeyRange(string Prefix = "")
{
    /// <summary>The lowest key of the range, including the prefix; null for no bound. It need not exist, but cannot be empty.</summary>
    public string? Start { get; init; }

    /// <summary>The lowest key above the range, including the prefix; null for no bound. It need not exist, but cannot be empty.</summary>
    public string? End { get; init; }

    internal bool HasBounds => Start is not null || End is not null;

    /// <exception cref="ArgumentException">The range is null, a text is invalid, or the bounds are empty or inverted.</exception>
    internal static void Validate(KeyRange range)
    {
        ArgumentNullException.ThrowIfNull(range);
        foreach (var text in (string[])[range.Prefix, range.Start ?? "", range.End ?? ""])
        {
            KeyAddress.ValidateAndCountUtf8Bytes(text, nameof(range));
        }

        // Reject an empty bound: the request would omit the parameter, which would extend a delete to the whole prefix.
        if (range.Start is "" || range.End is "")
        {
            var name = range.Start is "" ? nameof(Start) : nameof(End);
            throw new ArgumentException($"The range's {name} must not be empty. For no bound, use null.", nameof(range));
        }

        if (range is { Start: { } start, End: { } end } && KeyOrder.Instance.Compare(start, end) > 0)
        {
            throw new ArgumentException("The range's Start must not be above its End, even in a reversed list.", nameof(range));
        }
    }
}
