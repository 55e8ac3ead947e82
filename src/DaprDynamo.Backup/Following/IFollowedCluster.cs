using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Chains;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Transfer;

namespace DaprDynamo.Backup.Following;

/// <summary>The cluster, as a <see cref="BackupFollower"/> uses it.</summary>
internal interface IFollowedCluster
{
    string ClusterId { get; }

    /// <summary>The change logs.</summary>
    ChainSource Changes { get; }

    /// <summary>Takes a full backup. If it is of one moment, it has its position in the change logs.</summary>
    /// <param name="isScheduled">Whether it may be degraded or inconsistent, as far as the options accept that.</param>
    /// <param name="openOutput">See <see cref="BackupWriter"/>.</param>
    /// <exception cref="DegradedClusterException">The cluster cannot give a backup now.</exception>
    /// <exception cref="InconsistentBackupException">No moment could be had.</exception>
    Task<BackupInfo> BackUpAsync(bool isScheduled, Func<BackupOrigin, Task<Stream>> openOutput, CancellationToken cancellationToken);
}
