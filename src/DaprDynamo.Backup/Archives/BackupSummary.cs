using System.Globalization;
using DaprDynamo.Backup.Files;

namespace DaprDynamo.Backup.Archives;

internal enum BackupQuality
{
    /// <summary>It may lack acknowledged writes, or has keys that a restore cannot write.</summary>
    Degraded,
    Complete,

    /// <summary>Complete, and of one moment.</summary>
    Consistent,

    /// <summary>Consistent, and the start of a chain, even if no increment follows it yet.</summary>
    Followed,
}

/// <summary>
/// What pruning needs to know about a verified backup. It is the name of a hidden file beside the backup, such as
/// <c>.20300131T030000.123Z-5f0c2a9e41d7.backup_1200-keys_48213-bytes.complete</c>. A listing thus shows all summaries, even of archived
/// objects. An object's own metadata cannot hold it, because S3 fixes that before the upload, and tags need another permission.
/// </summary>
/// <param name="SizeBytes">The size of the backup. A file of another size is no longer the one that was verified.</param>
internal sealed record BackupSummary(BackupName Name, long KeyCount, long SizeBytes, BackupQuality Quality)
{
    internal static BackupSummary Of(BackupName name, BackupInfo backup, long sizeBytes) => new(
        name,
        backup.KeyCount,
        sizeBytes,
        backup switch
        {
            { IsDegraded: true } or { OversizedKeys: [_, ..] } => BackupQuality.Degraded,
            { ConsistentAt: null } => BackupQuality.Complete,
            { Position: null } => BackupQuality.Consistent,
            _ => BackupQuality.Followed,
        });

    /// <returns>Null for any name that the tool did not choose.</returns>
    internal static BackupSummary? Parse(string fileName)
    {
        if (fileName.Split('_') is not [['.', .. var backup], var keys, var size]
            || BackupName.Parse(backup) is not { } name
            || CountOf(keys) is not { } keyCount
            || CountOf(size) is not { } sizeBytes)
        {
            return null;
        }

        return Enum.GetValues<BackupQuality>()
            .Select(quality => new BackupSummary(name, keyCount, sizeBytes, quality))
            .FirstOrDefault(candidate => candidate.ToString() == fileName);

        static long? CountOf(string text) =>
            long.TryParse(text.Split('-')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var count) ? count : null;
    }

    /// <summary>Returns the file's name. Later releases must be able to parse it.</summary>
    public override string ToString() => FormattableString.Invariant($".{Name}_{KeyCount}-keys_{SizeBytes}-bytes.") + Quality switch
    {
        BackupQuality.Degraded => "degraded",
        BackupQuality.Complete => "complete",
        BackupQuality.Consistent => "consistent",
        _ => "followed",
    };
}
