using Microsoft.Win32.SafeHandles;

namespace DaprDynamo.Disk;

/// <summary>Replaces a file so that a crash leaves either the earlier or the new content, and a failure leaves the earlier.</summary>
public static class AtomicFile
{
    /// <summary>Writes a small file, and returns when it is durable. Its directory must exist.</summary>
    /// <param name="temporaryPath">A path in the same directory that no other process uses. A file there is deleted.</param>
    /// <exception cref="IOException">The disk is full or failed.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory is not writable.</exception>
    public static void Write(
        string path, string temporaryPath, ReadOnlySpan<byte> content, FileAudience audience = FileAudience.OwnerAndGrantedGroup)
    {
        var bytes = content.ToArray();
        Write(path, temporaryPath, _ => bytes, audience);
    }

    /// <summary>Writes a small file whose content depends on the new file itself.</summary>
    internal static void Write(
        string path, string temporaryPath, Func<SafeFileHandle, byte[]> contentOf,
        FileAudience audience = FileAudience.OwnerAndGrantedGroup)
    {
        File.Delete(temporaryPath);
        try
        {
            using (var file = PrivateFiles.Open(temporaryPath, FileMode.CreateNew, FileAccess.Write, FileShare.None, audience, path))
            {
                file.Write(contentOf(file.SafeFileHandle));
                DiskSync.FlushIfSupported(file.SafeFileHandle);
            }

            Commit(temporaryPath, path);
        }
        catch
        {
            DeleteLeftover(temporaryPath);
            throw;
        }
    }

    /// <summary>Renames a flushed and closed file, and makes its new name durable.</summary>
    /// <param name="keptPath">An unused path under which the earlier file, which must exist, is kept; null to discard it.</param>
    /// <exception cref="IOException">The disk is full or failed, or another program holds one of the files.</exception>
    /// <exception cref="UnauthorizedAccessException">The directory is not writable.</exception>
    public static void Commit(string temporaryPath, string path, string? keptPath = null)
    {
        if (OperatingSystem.IsWindows())
        {
            RenameOnWindows(temporaryPath, path, keptPath);
            return;
        }

        // The earlier file needs a second name until the rename is durable, because the flush of the directory can still fail.
        var earlierPath = keptPath ?? temporaryPath + ".old";
        if (keptPath is not null)
        {
            KeepEarlier(path, keptPath);
        }

        var hasEarlier = keptPath is not null || TryLinkEarlier(path, earlierPath);
        try
        {
            File.Move(temporaryPath, path, overwrite: true);
            DiskSync.FlushDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        }
        catch when (hasEarlier)
        {
            Restore(earlierPath, path);
            throw;
        }

        if (hasEarlier && keptPath is null)
        {
            DeleteLeftover(earlierPath);
        }
    }

    /// <summary>Deletes a temporary file. A failure is ignored, because it would hide the result of the work that left the file.</summary>
    public static void DeleteLeftover(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception error) when (DiskErrors.IsFileError(error))
        {
            // Leave the file. Leftovers do not accumulate, because the next write of the same path reuses the temporary name.
        }
    }

    private static void RenameOnWindows(string temporaryPath, string path, string? keptPath)
    {
        // File.Replace also renames twice, but would give the new file the ACL of the earlier one, which may not be private.
        if (keptPath is not null)
        {
            HeldFiles.Retry(() => File.Move(path, keptPath));
        }

        try
        {
            HeldFiles.Retry(() => File.Move(temporaryPath, path, overwrite: true));
        }
        catch when (keptPath is not null)
        {
            Restore(keptPath, path);
            throw;
        }
    }

    /// <returns>False if there is no earlier file, or it cannot have a hard link.</returns>
    private static bool TryLinkEarlier(string path, string earlierPath)
    {
        if (!FileProbe.Exists(path))
        {
            return false;
        }

        File.Delete(earlierPath);
        return TryLink(path, earlierPath);
    }

    private static void KeepEarlier(string path, string keptPath)
    {
        var isLinked = TryLink(path, keptPath);
        if (!isLinked)
        {
            File.Copy(path, keptPath);
            using var copy = File.OpenHandle(keptPath);
            DiskSync.FlushIfSupported(copy);
        }
    }

    /// <returns>False if the file system has no hard links, or allows none to another user's file.</returns>
    private static bool TryLink(string path, string newPath)
    {
        var error = Libc.Link(path, newPath);
        if (DiskErrors.IsUnsupported(error) || DiskErrors.IsDenied(error))
        {
            return false;
        }

        Libc.ThrowIfFailed(error);
        return true;
    }

    private static void Restore(string earlierPath, string path)
    {
        try
        {
            HeldFiles.Retry(() => File.Move(earlierPath, path, overwrite: true));

            // Delete the second name, because the rename does nothing if both names are still links to the same file.
            File.Delete(earlierPath);
        }
        catch (Exception error) when (DiskErrors.IsFileError(error))
        {
            // The earlier file keeps its second name, and the caller reports the first failure.
        }
    }
}
