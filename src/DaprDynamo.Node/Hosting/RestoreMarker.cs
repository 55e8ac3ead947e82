using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Startup;

namespace DaprDynamo.Node.Hosting;

/// <summary>
/// Deletes the file by which an operator declares that the data directory was restored from a copy. It waits until the node is ready, so
/// that a crash before then repeats the recovery.
/// </summary>
internal sealed class RestoreMarker(RunningNode running, TimeProvider time, ILogger<RestoreMarker> logger) : BackgroundService
{
    internal const string FileName = "restored";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns the markers' paths. Case and extension are ignored, because Windows hides the <c>.txt</c> that it adds.</summary>
    /// <exception cref="StartupFailureException">The data directory cannot be listed.</exception>
    internal static IReadOnlyList<string> FindAll(NodeOptions options)
    {
        try
        {
            return options.Storage == StorageKind.Memory
                ? []
                : [.. Directory.EnumerateFiles(options.EffectiveDataDirectory).Where(IsMarker)];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new StartupFailureException(
                $"Cannot list the data directory '{Path.GetFullPath(options.EffectiveDataDirectory)}'. {failure.Message}",
                StartupFailure.ExitCodeFailed, failure);
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        foreach (var path in running.RestoreMarkerPaths)
        {
            while (running.Node.NotReadyReason is not null)
            {
                await Task.Delay(PollInterval, time, stoppingToken);
            }

            try
            {
                File.Delete(path);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                logger.LogWarning("Delete {Path}, or the next start counts as a restore too. {Reason}", path, failure.Message);
            }
        }
    }

    private static bool IsMarker(string path) =>
        Path.GetFileNameWithoutExtension(path).Equals(FileName, StringComparison.OrdinalIgnoreCase);
}
