using DaprDynamo.Disk;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// The directory that keeps cookies valid across restarts: it holds the data protection keys and the active sign-ins. Read access is enough
/// to forge a cookie, so a new directory is restricted to its owner, even if the data directory is shared with a group.
/// </summary>
internal sealed class CookieStateDirectory
{
    /// <summary>Creates the directory and checks that it is writable.</summary>
    public CookieStateDirectory(PortalOptions options, TimeProvider time, ILogger<CookieStateDirectory> logger)
    {
        if (!options.RequiresSignIn)
        {
            // Create no directory: sign-in is disabled, so there are no cookie keys or sign-ins to persist.
            return;
        }

        var path = System.IO.Path.Combine(options.EffectiveDataDirectory, "keys");
        string? failure;
        try
        {
            // Use a gate, so that a hanging disk cannot prevent the portal from starting.
            var disk = new DiskGate("The directory of cookie keys", time, logger);
            Path = disk.RunUnlessStalledAsync(() => CreateAndProbe(path), usesDisk: true, CancellationToken.None).GetAwaiter().GetResult();
            failure = Path is null ? "The disk is not responding." : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            failure = error.Message;
        }

        if (failure is not null)
        {
            logger.LogWarning(
                "Users will be signed out when the portal restarts, because {Folder} is not writable. "
                + "Set Portal:DataDirectory to a writable directory. {Failure}",
                path,
                failure);
        }
    }

    /// <summary>The directory's path; null if it is not writable or sign-in is disabled.</summary>
    internal string? Path { get; }

    private static string CreateAndProbe(string path)
    {
        PrivateFiles.CreateDirectory(System.IO.Path.GetDirectoryName(path)!);
        PrivateFiles.CreateDirectory(path, FileAudience.Owner);
        File.Create(System.IO.Path.Combine(path, System.IO.Path.GetRandomFileName()), 1, FileOptions.DeleteOnClose).Dispose();
        return path;
    }
}
