using System.Globalization;

namespace DaprDynamo.Backup.Formats;

/// <summary>Parses the times that databases write. It rejects any whose meaning would depend on this machine or on the clock.</summary>
internal static class ExpiryParser
{
    // In seconds, this is the year 2001. A smaller number is probably a duration, and its value would be skipped as expired.
    private const decimal MinSeconds = 1_000_000_000;

    // In seconds, this is the year 5138, so a larger number is in milliseconds.
    private const decimal MaxSeconds = 100_000_000_000;

    private static readonly string[] Formats =
    [
        .. from separator in new[] { "'T'", " " }
           from offset in new[] { "'Z'", "zzz", "zz" }
           select $"yyyy-MM-dd{separator}HH:mm:ss.FFFFFFF{offset}",
    ];

    /// <summary>Parses an ISO 8601 time with an offset, or a Unix time in seconds or milliseconds.</summary>
    /// <returns>Null if the text is neither.</returns>
    internal static DateTimeOffset? Parse(string text)
    {
        if (!decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number))
        {
            return DateTimeOffset.TryParseExact(text, Formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
                ? time
                : null;
        }

        var seconds = number >= MaxSeconds ? number / 1000 : number;
        return seconds is >= MinSeconds and < MaxSeconds ? DateTimeOffset.FromUnixTimeMilliseconds((long)(seconds * 1000)) : null;
    }
}
