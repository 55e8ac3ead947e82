using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Disk;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Startup;

namespace DaprDynamo.Node.Hosting;

/// <summary>
/// Recognizes a data directory that was restored: its files are copies, or an operator has created a marker, because a volume snapshot
/// looks like the original. Both signs remain until the node is ready, so that a crash before then repeats the recovery.
/// </summary>
internal sealed class RestoreMarker(NodeOptions options, RunningNode running, BackgroundLoops loops, ILogger<RestoreMarker> logger)
    : BackgroundService
{
    private const string IdentityFileName = "store.identity";

    // Windows hides the extension that it adds to a new text file.
    private static readonly string[] FileNames = ["restored", "restored.txt"];

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private volatile bool _hasRecordedIdentity;

    /// <summary>Call it if the data directory has no member's data. The node could otherwise create an empty cluster.</summary>
    /// <exception cref="StartupFailureException">The directory has a marker, so the copy has failed or is in another place.</exception>
    /// <exception cref="StoreCorruptException">The data directory cannot be listed.</exception>
    internal static void RequireAbsent(NodeOptions options)
    {
        if (FindAll(options) is [var marker, ..])
        {
            throw new StartupFailureException(
                $"'{Path.GetFullPath(options.EffectiveDataDirectory)}' is marked as restored, but has no data of a cluster member. "
                + $"Check the copy, or delete the file '{Path.GetFileName(marker)}'.",
                StartupFailure.ExitCodeFailed);
        }
    }

    /// <summary>Returns the markers' paths; none if the data directory does not exist.</summary>
    /// <exception cref="StoreCorruptException">The data directory cannot be listed.</exception>
    internal static IReadOnlyList<string> FindAll(NodeOptions options)
    {
        try
        {
            return options.Storage == StorageKind.Memory
                ? []
                : [.. Directory.EnumerateFiles(options.EffectiveDataDirectory).Where(IsMarker)];
        }
        catch (DirectoryNotFoundException)
        {
            return [];
        }
        catch (Exception failure) when (DiskErrors.IsFileError(failure))
        {
            throw new StoreCorruptException(
                $"Cannot list the data directory '{Path.GetFullPath(options.EffectiveDataDirectory)}'. {failure.Message}", failure);
        }
    }

    /// <summary>Returns whether the data directory's files are not those with which the node last ran.</summary>
    /// <exception cref="StoreCorruptException">The identity cannot be read.</exception>
    internal static bool HasCopiedFiles(NodeOptions options)
    {
        try
        {
            return options.Storage != StorageKind.Memory && FileIdentity.IsCopy(IdentityPathOf(options));
        }
        catch (Exception failure) when (DiskErrors.IsFileError(failure))
        {
            throw new StoreCorruptException($"Cannot read '{IdentityPathOf(options)}'. {failure.Message}", failure);
        }
    }

    /// <summary>Renews the identity, so that a copy from during this run differs too.</summary>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        if (_hasRecordedIdentity)
        {
            _hasRecordedIdentity = false;
            RecordIdentity();
        }
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        loops.RunAsync(new("restore-marker", RunAsync), stoppingToken);

    private async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (running.IsRestored && running.Node.NotReadyReason is not null)
        {
            await loop.DelayAsync(PollInterval, stopping);
        }

        _hasRecordedIdentity = options.Storage != StorageKind.Memory && RecordIdentity();
        foreach (var path in running.RestoreMarkerPaths)
        {
            try
            {
                File.Delete(path);
                logger.LogInformation("The restore is complete, so {Path} was deleted", path);
            }
            catch (Exception failure) when (DiskErrors.IsFileError(failure))
            {
                logger.LogWarning("Delete {Path}, or the next start counts as a restore too. {Reason}", path, failure.Message);
            }
        }

        loop.CompletePass();
    }

    /// <returns>False if the disk has refused the write. That must not stop the node, which can serve reads from a full disk.</returns>
    private bool RecordIdentity()
    {
        try
        {
            FileIdentity.Write(IdentityPathOf(options));
            return true;
        }
        catch (Exception failure) when (DiskErrors.IsFileError(failure))
        {
            logger.LogWarning("Failed to write {Path}, which reveals a restore: {Reason}", IdentityPathOf(options), failure.Message);
            return false;
        }
    }

    private static string IdentityPathOf(NodeOptions options) =>
        Path.GetFullPath(Path.Combine(options.EffectiveDataDirectory, IdentityFileName));

    private static bool IsMarker(string path) => FileNames.Contains(Path.GetFileName(path), StringComparer.OrdinalIgnoreCase);
}
