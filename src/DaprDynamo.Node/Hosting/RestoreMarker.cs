using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Disk;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Startup;

namespace DaprDynamo.Node.Hosting;

/// <summary>
/// Deletes the file by which an operator declares that the data directory was restored from a copy. It waits until the node is ready, so
/// that a crash before then repeats the recovery.
/// </summary>
internal sealed class RestoreMarker(RunningNode running, BackgroundLoops loops, ILogger<RestoreMarker> logger) : BackgroundService
{
    // Windows hides the extension that it adds to a new text file.
    private static readonly string[] FileNames = ["restored", "restored.txt"];

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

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

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        loops.RunAsync(new("restore-marker", RunAsync), stoppingToken);

    private async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        foreach (var path in running.RestoreMarkerPaths)
        {
            while (running.Node.NotReadyReason is not null)
            {
                await loop.DelayAsync(PollInterval, stopping);
            }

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

    private static bool IsMarker(string path) => FileNames.Contains(Path.GetFileName(path), StringComparer.OrdinalIgnoreCase);
}
