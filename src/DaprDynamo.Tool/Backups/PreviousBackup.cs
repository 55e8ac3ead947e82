using System.Globalization;
using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Files;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Transfers;

namespace DaprDynamo.Tool.Backups;

/// <summary>A backup that got another name instead of being replaced.</summary>
/// <param name="Path">The new path.</param>
/// <param name="Reason">Why the new backup does not cover it, as a clause.</param>
internal sealed record KeptBackup(string Path, string Reason);

/// <summary>Protects the file that a new backup would replace.</summary>
internal static class PreviousBackup
{
    /// <summary>Throws if the backup would replace a file that is not a backup, because the name is then probably a mistake.</summary>
    internal static async Task RejectOtherFileAsync(Terminal terminal, string path, CancellationToken cancellationToken)
    {
        if (!DataFiles.WouldReplaceContent(path))
        {
            return;
        }

        await using var existing = await DataFiles.OpenInputAsync(terminal, path, cancellationToken);
        if (!await BackupFileReader.HasHeaderAsync(existing, cancellationToken))
        {
            throw new ToolException($"'{path}' exists and is not a backup. Delete it, or use another name.", ExitCodes.BadArguments);
        }
    }

    /// <summary>Decides what happens to the file at a path, now that the backup that replaces it is finished.</summary>
    /// <returns>Null if there is no file, or the new backup covers it.</returns>
    /// <exception cref="ToolException">The new backup is empty and the file is not, as after typing 'backup' for 'restore'.</exception>
    internal static async Task<KeptBackup?> DecideAsync(string path, BackupInfo next, CancellationToken cancellationToken)
    {
        if (!DataFiles.WouldReplaceContent(path))
        {
            return null;
        }

        await using var file = File.OpenRead(path);
        var previous = new BackupFileReader(file);
        var isUnreadable = false;
        try
        {
            await previous.VerifyAsync(cancellationToken);
        }
        catch (BackupFileException)
        {
            isUnreadable = true;
        }

        if (previous.KeyCount > 0 && next.KeyCount == 0)
        {
            throw new ToolException(
                $"There are no keys to back up, so the backup in '{path}' was kept. To replace it with an empty one, delete it first.");
        }

        var reason = (isUnreadable, previous.KeyCount) switch
        {
            (true, _) => "it is damaged or has a newer format",
            (false, 0) => null,
            _ => FindUncoveredPart(previous.Info!, next),
        };
        var startedAt = previous.Origin?.StartedAt ?? File.GetLastWriteTimeUtc(file.SafeFileHandle);
        return reason is null ? null : new KeptBackup(FindUnusedPath(path, startedAt), reason);
    }

    /// <summary>Returns why an earlier backup may hold keys that a new one should have, but lacks.</summary>
    /// <returns>A clause; null if the new backup covers the earlier one.</returns>
    private static string? FindUncoveredPart(BackupInfo previous, BackupInfo next) => previous switch
    {
        { ClusterId: null } when next.ClusterId is not null => "it does not record which cluster it is of",
        _ when previous.ClusterId != next.ClusterId => "it is of another cluster",
        _ when !previous.Prefix.StartsWith(next.Prefix, StringComparison.Ordinal) => "it has keys outside the new backup's prefix",
        _ when next.IsDegraded && !previous.IsDegraded => "it is complete and the new backup is degraded",
        { ConsistentAt: not null } when next.ConsistentAt is null => "it is consistent and the new backup is not",
        _ when Shrinkage.IsSuspicious(previous.KeyCount, next.KeyCount) => "it has more than twice as many keys",
        _ => null,
    };

    private static string FindUnusedPath(string path, DateTimeOffset startedAt)
    {
        var time = startedAt.UtcDateTime.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture);
        var dated = $"{ReplacementFile.TargetOf(path)}.{time}";
        var candidates = Enumerable.Range(1, int.MaxValue).Select(number => number == 1 ? dated : $"{dated}-{number}");
        return candidates.First(static candidate => !Path.Exists(candidate));
    }
}
