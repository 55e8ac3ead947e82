using DaprDynamo.Portal.Configuration;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// The directory that keeps cookies valid across restarts: it holds the data protection keys and the active sign-ins. Read access is enough
/// to forge a cookie, so the directory is restricted to its owner, even if it already existed.
/// </summary>
internal sealed class CookieStateDirectory
{
    private static readonly TimeSpan DiskTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Creates the directory and checks that it is writable.</summary>
    public CookieStateDirectory(PortalOptions options, ILogger<CookieStateDirectory> logger)
    {
        if (options.Token.Length == 0)
        {
            // Create no directory: sign-in is disabled, so there are no cookie keys or sign-ins to persist.
            return;
        }

        var path = System.IO.Path.Combine(options.EffectiveDataDirectory, "keys");
        try
        {
            // Use another thread, so that a hanging disk cannot prevent the portal from starting.
            Task.Run(() => CreateAndProbe(path)).WaitAsync(DiskTimeout).GetAwaiter().GetResult();
            Path = path;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or TimeoutException)
        {
            logger.LogWarning(
                "Users will be signed out when the portal restarts, because {Folder} is not writable. "
                + "Set Portal:DataDirectory to a writable directory. {Failure}",
                path,
                failure.Message);
        }
    }

    /// <summary>The directory's path; null if it is not writable or sign-in is disabled.</summary>
    internal string? Path { get; }

    private static void CreateAndProbe(string path)
    {
        Create(path);
        File.Create(System.IO.Path.Combine(path, System.IO.Path.GetRandomFileName()), 1, FileOptions.DeleteOnClose).Dispose();
    }

    private static void Create(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
            return;
        }

        const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;
        var folder = Directory.CreateDirectory(path, OwnerOnly);
        try
        {
            folder.UnixFileMode = OwnerOnly;
        }
        catch (UnauthorizedAccessException)
        {
            // Another user owns the directory and has provided it for the portal. Leave its permissions to that user.
        }
    }
}
