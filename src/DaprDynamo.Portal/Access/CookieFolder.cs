using DaprDynamo.Portal.Configuration;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Where the portal keeps what its cookies need after a restart: their keys, and which sign-ins have not ended. Whoever can read it can sign
/// in as anybody: it is its owner's alone, also a folder that was there before.
/// </summary>
internal sealed class CookieFolder
{
    /// <summary>Opens it, and tries whether the disk takes anything.</summary>
    public CookieFolder(PortalOptions options, ILogger<CookieFolder> logger)
    {
        if (options.Token.Length == 0)
        {
            // Nobody signs in.
            return;
        }

        var path = System.IO.Path.Combine(options.DataDirectoryInEffect, "keys");
        try
        {
            Create(path);
            File.Create(System.IO.Path.Combine(path, System.IO.Path.GetRandomFileName()), 1, FileOptions.DeleteOnClose).Dispose();
            Path = path;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            logger.LogWarning(
                "Users will be signed out when the portal restarts, because {Folder} is not writable. "
                + "Set Portal:DataDirectory to a writable directory. {Failure}",
                path,
                failure.Message);
        }
    }

    /// <summary>The folder; null when nothing can be kept, or need be.</summary>
    internal string? Path { get; }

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
            // Another's folder, made for the portal to use: who may read it is for that one to say.
        }
    }
}
