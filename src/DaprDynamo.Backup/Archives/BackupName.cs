using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using DaprDynamo.Backup.Files;

namespace DaprDynamo.Backup.Archives;

/// <summary>The name of a backup in an <see cref="IBackupStore"/>, such as <c>20300131T030000.123Z-5f0c2a9e41d7.backup</c>.</summary>
/// <param name="StartedAt">When the backup began, in UTC, to the millisecond.</param>
/// <param name="Series">A hash of the cluster's ID and the prefix. Only a backup of the same series can make another one obsolete.</param>
internal sealed record BackupName(DateTime StartedAt, string Series)
{
    internal const string Extension = ".backup";

    private const string TimeFormat = "yyyyMMdd'T'HHmmss.fff'Z'";
    private const int SeriesLength = 12;

    // Allows for the difference between the clocks of the machines that write and read backups.
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(10);

    /// <summary>The start that the names of a chain's files have in common.</summary>
    internal string Stem => $"{FormatTime(StartedAt)}-{Series}";

    internal static BackupName Of(BackupOrigin origin)
    {
        var startedAt = DateTimeOffset.FromUnixTimeMilliseconds(origin.StartedAt.ToUnixTimeMilliseconds());
        return new(startedAt.UtcDateTime, SeriesOf(origin.ClusterId, origin.Prefix));
    }

    internal static string SeriesOf(string? clusterId, string prefix) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{clusterId}\n{prefix}")))[..SeriesLength];

    /// <returns>Null for any name that the tool did not choose, so that such a file is never pruned.</returns>
    internal static BackupName? Parse(string name)
    {
        if (!name.EndsWith(Extension, StringComparison.Ordinal) || name[..^Extension.Length].Split('-') is not [var time, var series])
        {
            return null;
        }

        var isSeries = series.Length == SeriesLength && series.All(char.IsAsciiHexDigitLower);
        return isSeries && ParseTime(time) is { } startedAt ? new(startedAt, series) : null;
    }

    /// <returns>Null unless the text is a result of <see cref="FormatTime"/>.</returns>
    internal static DateTime? ParseTime(string text)
    {
        const DateTimeStyles Utc = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;
        return DateTime.TryParseExact(text, TimeFormat, CultureInfo.InvariantCulture, Utc, out var time) ? time : null;
    }

    internal static string FormatTime(DateTime utc) => utc.ToString(TimeFormat, CultureInfo.InvariantCulture);

    /// <summary>Whether a wrong clock has dated a file in the future. It would count as the newest until then.</summary>
    internal static bool IsInFuture(DateTime utc, TimeProvider time) => utc > time.GetUtcNow().UtcDateTime + ClockTolerance;

    /// <summary>Whether this is an earlier backup of the same series.</summary>
    internal bool Precedes(BackupName other) => Series == other.Series && StartedAt < other.StartedAt;

    public override string ToString() => Stem + Extension;
}
