using System.Globalization;
using System.Text.RegularExpressions;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>Parses an absolute expiry, which a write passes in the <c>ttl</c> option.</summary>
internal static partial class ExpiryTime
{
    /// <summary>Parses an RFC 3339 time. A space may stand for the plus sign of the offset, because a query decodes it that way.</summary>
    /// <returns>Milliseconds since 1970; null unless the text is a valid time with an offset.</returns>
    internal static long? ParseMs(string text)
    {
        if (Rfc3339().Match(text) is not { Success: true } match)
        {
            return null;
        }

        var milliseconds = match.Groups["ms"].Value.PadRight(3, '0');
        var offset = match.Groups["offset"] is { Success: true } given ? given.Value.Replace(' ', '+') : "+00:00";
        var normalized = $"{match.Groups["date"]} {match.Groups["time"]}.{milliseconds}{offset}";
        return DateTimeOffset.TryParseExact(normalized, "yyyy-MM-dd HH:mm:ss.fffzzz", CultureInfo.InvariantCulture, default, out var time)
            ? time.ToUnixTimeMilliseconds()
            : null;
    }

    /// <summary>
    /// Returns one spelling for all spellings of a time, so that a retry with another offset or precision counts as the same write. Any
    /// other text is returned unchanged. The result is hashed into stored request IDs, so its format must never change.
    /// </summary>
    internal static string? Normalize(string? text) =>
        text is not null && ParseMs(text) is { } timeMs ? FormattableString.Invariant($"@{timeMs}") : text;

    [GeneratedRegex(
        @"^(?<date>[0-9]{4}-[0-9]{2}-[0-9]{2})[Tt ](?<time>[0-9]{2}:[0-9]{2}:[0-9]{2})(\.(?<ms>[0-9]{1,3})[0-9]{0,6})?"
        + @"([Zz]|(?<offset>[-+ ][0-9]{2}:[0-9]{2}))\z")]
    private static partial Regex Rfc3339();
}
