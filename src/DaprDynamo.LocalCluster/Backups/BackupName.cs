using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using DaprDynamo.Backup.Files;

namespace DaprDynamo.LocalCluster.Backups;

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

    /// <summary>Whether a wrong clock has dated the backup in the future. It would count as the newest until then.</summary>
    internal bool IsDatedAhead => StartedAt > DateTime.UtcNow + ClockTolerance;

    internal static BackupName Of(BackupOrigin origin)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{origin.ClusterId}\n{origin.Prefix}"));
        var startedAt = DateTimeOffset.FromUnixTimeMilliseconds(origin.StartedAt.ToUnixTimeMilliseconds());
        return new(startedAt.UtcDateTime, Convert.ToHexStringLower(hash)[..SeriesLength]);
    }

    /// <returns>Null for any name that the tool did not choose, so that such a file is never pruned.</returns>
    internal static BackupName? Parse(string name)
    {
        if (!name.EndsWith(Extension, StringComparison.Ordinal) || name[..^Extension.Length].Split('-') is not [var time, var series])
        {
            return null;
        }

        const DateTimeStyles Utc = DateTimeStyles.AssumeUniversal | DateTimeStyles.AdjustToUniversal;
        var isSeries = series.Length == SeriesLength && series.All(char.IsAsciiHexDigitLower);
        return isSeries && DateTime.TryParseExact(time, TimeFormat, CultureInfo.InvariantCulture, Utc, out var startedAt)
            ? new(startedAt, series)
            : null;
    }

    /// <summary>Whether this is an earlier backup of the same series.</summary>
    internal bool Precedes(BackupName other) => Series == other.Series && StartedAt < other.StartedAt;

    public override string ToString() => $"{StartedAt.ToString(TimeFormat, CultureInfo.InvariantCulture)}-{Series}{Extension}";
}
