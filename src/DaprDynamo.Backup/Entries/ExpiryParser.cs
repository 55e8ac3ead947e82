using System.Globalization;
using System.Text.RegularExpressions;

namespace DaprDynamo.Backup.Entries;

/// <summary>Parses the times that databases and people write. It rejects any whose meaning would depend on this machine or clock.</summary>
public static partial class ExpiryParser
{
    /// <summary>What <see cref="Parse"/> accepts, as a noun phrase for messages.</summary>
    internal const string Expectation = "a time with an offset, such as 2030-01-31T12:00:00Z, or a Unix time in seconds or milliseconds";

    // In seconds, this is the year 2001. A smaller number is probably a duration, and its value would be skipped as expired.
    private const decimal MinSeconds = 1_000_000_000;

    // In seconds, this is the year 5138, so a larger number is in milliseconds.
    private const decimal MaxSeconds = 100_000_000_000;

    // Digits beyond the seventh of a fraction are below the resolution of DateTimeOffset.
    [GeneratedRegex(
        @"^(?<date>[0-9]{4}-[0-9]{2}-[0-9]{2})[Tt ](?<clock>[0-9]{2}:[0-9]{2})(:(?<seconds>[0-9]{2})(\.(?<fraction>[0-9]{0,7})[0-9]*)?)?"
        + @" ?([Zz]|UTC|(?<hours>[-+][0-9]{1,2})(:?(?<minutes>[0-9]{2}))?)\z",
        RegexOptions.ExplicitCapture)]
    private static partial Regex TimeWithOffset { get; }

    /// <summary>Parses an ISO 8601 time with an offset, also in the spellings of SQL databases.</summary>
    /// <returns>Null if the text is no such time.</returns>
    public static DateTimeOffset? ParseTime(string text)
    {
        if (TimeWithOffset.Match(text) is not { Success: true } match)
        {
            return null;
        }

        var normalized = $"{Part("date")} {Part("clock")}:{Part("seconds", "00")}.{Part("fraction").PadRight(7, '0')}"
            + $"{Part("hours", "+00")}:{Part("minutes", "00")}";
        return DateTimeOffset.TryParseExact(
            normalized, "yyyy-MM-dd HH:mm:ss.fffffffzzz", CultureInfo.InvariantCulture, DateTimeStyles.None, out var time)
            ? time
            : null;

        string Part(string name, string absent = "") => match.Groups[name] is { Success: true } group ? group.Value : absent;
    }

    /// <summary>Parses a time with an offset, or a Unix time in seconds or milliseconds.</summary>
    /// <returns>Null if the text is neither.</returns>
    internal static DateTimeOffset? Parse(string text)
    {
        if (!decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number))
        {
            return ParseTime(text);
        }

        var seconds = number >= MaxSeconds ? number / 1000 : number;
        return seconds is >= MinSeconds and < MaxSeconds ? DateTimeOffset.FromUnixTimeMilliseconds((long)(seconds * 1000)) : null;
    }

    /// <summary>Whether a text is how a table says that there is no expiry: empty, an SQL null, or PostgreSQL's infinity.</summary>
    internal static bool MeansNever(string text) => text is "" or @"\N" or "infinity";
}
