using DaprDynamo.Backup.Files;

namespace DaprDynamo.Backup.Following;

/// <summary>Tells the operator and the cluster what a <see cref="BackupFollower"/> does. Its methods may be called concurrently.</summary>
internal interface IFollowLog
{
    /// <summary>The latest reason why a file had to wait; null if there has been none.</summary>
    string? LastObstacle { get; }

    /// <summary>Shows a file that has been saved and verified.</summary>
    Task PrintSavedAsync(string location, BackupInfo file, bool isIncrement);

    Task NoteAsync(string message);

    /// <summary>Reports to the cluster that a file, with those before it, holds the state of a given time ago.</summary>
    Task ReportBackupAsync(BackupInfo file, TimeSpan age, CancellationToken cancellationToken);
}
