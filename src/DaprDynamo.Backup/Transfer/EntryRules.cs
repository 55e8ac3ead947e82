using DaprDynamo.Backup.Entries;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Transfer;

/// <summary>
/// Finds entries that the store would reject, before they are sent. One such entry could otherwise fail its whole batch, and a dry run
/// would not report it.
/// </summary>
public static class EntryRules
{
    // The bytes that a request needs for one sibling in addition to its value: the property names and the expiry.
    private const int SiblingOverheadSizeBytes = 64;

    /// <summary>Returns why the store does not accept an entry, as a sentence; null if no reason is known.</summary>
    /// <param name="maxValueSizeBytes">By default, the largest value that a key can hold.</param>
    public static string? FindError(Entry entry, int maxValueSizeBytes = KeyApi.MaxExtendedValueSizeBytes) =>
        KeyPath.FindError(entry.Key)
            ?? FindSiblingsError(entry)
            ?? entry.Values.Select(value => FindValueError(value.Json.Utf8.Span, maxValueSizeBytes)).OfType<string>().FirstOrDefault();

    /// <summary>Returns why the store does not accept an entry's expiries at a given time, as sentences; null if it does.</summary>
    internal static string? FindExpiryError(Entry entry, DateTimeOffset now)
    {
        var latest = now.AddSeconds(KeyApi.MaxExpiryAheadSeconds);
        return entry.Values.Any(value => value.ExpiresAt > latest)
            ? "'expiresAt' is more than ten years ahead. Omit it for a value that never expires."
            : null;
    }

    /// <summary>Returns the approximate size of an entry's values in a request, in bytes.</summary>
    internal static long SizeInRequest(Entry entry) =>
        entry.Values.Sum(static value => (long)value.Json.Utf8.Length + SiblingOverheadSizeBytes);

    /// <summary>Returns why one write cannot set all values of an entry, as a sentence; null if their number and size allow it.</summary>
    internal static string? FindSiblingsError(Entry entry) => entry.Values.Count switch
    {
        0 => "The entry has no value.",
        > KeyApi.MaxSiblingsPerWrite => $"The key has {entry.Values.Count:N0} siblings, but the limit is {KeyApi.MaxSiblingsPerWrite:N0}.",
        > 1 when SizeInRequest(entry) > KeyApi.MaxSiblingsBodySizeBytes =>
            $"The key's siblings are larger than {KeyApi.MaxSiblingsBodySizeBytes:N0} bytes together.",
        _ => null,
    };

    private static string? FindValueError(ReadOnlySpan<byte> json, int maxSizeBytes)
    {
        // Check the syntax first, because measuring a base64 data URL parses the value.
        if (JsonInput.FindError(json) is { } syntaxError)
        {
            return syntaxError;
        }

        return ValueSize.IsWithinLimit(json, maxSizeBytes)
            ? null
            : $"The value has {json.Length:N0} bytes, but the limit is {maxSizeBytes:N0}.";
    }
}
