using DaprDynamo.Backup.Text;
using DaprDynamo.Contracts.Text;
using static System.FormattableString;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>Formats sizes, durations and counts for display.</summary>
public static class DisplayFormat
{
    /// <summary>Formats a size in bytes, such as <c>1.5 MiB</c>.</summary>
    public static string Size(double sizeBytes) => SizeText.Of(sizeBytes);

    /// <summary>Formats a duration in seconds, such as <c>3 min</c> or <c>2 d 4 h</c>.</summary>
    public static string Duration(double seconds) => TimeSpan.FromSeconds(Math.Max(0, seconds)) switch
    {
        { TotalSeconds: < 60 } span => Invariant($"{span.TotalSeconds:0} s"),
        { TotalMinutes: < 60 } span => Invariant($"{Math.Floor(span.TotalMinutes):0} min"),
        { TotalHours: < 24 } span => Invariant($"{Math.Floor(span.TotalHours):0} h {span.Minutes} min"),
        var span => Invariant($"{Math.Floor(span.TotalDays):0} d {span.Hours} h"),
    };

    /// <summary>Formats a duration in milliseconds, such as <c>0.25 ms</c> or <c>12 s</c>.</summary>
    public static string Milliseconds(double ms) => ms switch
    {
        0 => "0 ms",
        < 1 => Invariant($"{ms:0.##} ms"),
        < 10 => Invariant($"{ms:0.#} ms"),
        < 10_000 => Invariant($"{ms:#,0} ms"),
        _ => Invariant($"{ms / 1000:#,0.#} s"),
    };

    /// <summary>Formats a count with thousands separators, such as <c>12,345</c>.</summary>
    public static string Count(long count) => Invariant($"{count:N0}");

    /// <summary>Formats a count with a singular or plural noun, such as <c>1 request</c> or <c>1,204 requests</c>.</summary>
    public static string Count(long count, string noun) => CountText.Of(count, noun);

    /// <summary>Formats a number with few significant digits, such as <c>0.25</c> or <c>120 k</c>.</summary>
    public static string Rounded(double value) => value switch
    {
        0 => "0",
        < 0.1 => Invariant($"{value:0.###}"),
        < 10 => Invariant($"{value:0.##}"),
        < 100 => Invariant($"{value:0.#}"),
        < 100_000 => Invariant($"{value:#,0}"),
        < 10_000_000 => Invariant($"{value / 1000:#,0.#} k"),
        _ => Invariant($"{value / 1_000_000:#,0.#} M"),
    };
}
