using System.Security.Cryptography;
using DaprDynamo.Disk;
using DaprDynamo.ServiceDefaults.Options;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.ServiceDefaults.Credentials;

/// <summary>Credentials that a host reads from files, and reads again when the files change.</summary>
public interface IReloadable
{
    /// <summary>What the files hold, for the log: a plural such as "tokens".</summary>
    string Description { get; }

    /// <summary>Whether the files must be read again although they have not changed, because their content has become valid.</summary>
    bool IsReloadDue => false;

    IEnumerable<string> ListFiles();

    /// <summary>Reads the files, and starts to use their content.</summary>
    /// <returns>Why the content is invalid, in which case nothing has changed; null on success.</returns>
    string? Reload();
}

/// <summary>
/// Reloads credentials when their files change. It compares the files' content once a second. Change notifications would miss the symbolic
/// links through which Kubernetes mounts secrets, and would use one of the few inotify instances that Linux allows per user.
/// </summary>
internal sealed class FileMonitor(IEnumerable<IReloadable> credentials, TimeProvider time, ILogger<FileMonitor> logger)
    : BackgroundService, IPeriodicService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly Monitored[] _monitored = [.. credentials.Select(static each => new Monitored(each))];

    public string LoopName => "credential-reload";

    public Action? OnPassCompleted { get; set; }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(PollInterval, time);
        do
        {
            Array.ForEach(_monitored, Check);
            OnPassCompleted?.Invoke();
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    private static string DigestOf(IReloadable credential)
    {
        try
        {
            return string.Join('\n', credential.ListFiles().Select(static file => $"{file}={DigestOf(file)}"));
        }
        catch (Exception failure) when (DiskErrors.IsFileError(failure))
        {
            return failure.Message;
        }
    }

    private static string DigestOf(string file)
    {
        try
        {
            using var content = File.OpenRead(file);
            return Convert.ToHexString(SHA256.HashData(content));
        }
        catch (Exception failure) when (DiskErrors.IsFileError(failure))
        {
            // An unreadable file is a change too, but must not hide the changes of other files. The reload reports the cause.
            return failure.Message;
        }
    }

    private void Check(Monitored monitored)
    {
        // Wait until two polls agree. An edit of several files, or of one file in place, passes through states that nobody intended.
        var digest = DigestOf(monitored.Credential);
        var isStable = digest == monitored.LastDigest;
        monitored.LastDigest = digest;
        if (!isStable || (digest == monitored.LoadedDigest && !monitored.Credential.IsReloadDue))
        {
            return;
        }

        // The first reload only catches a change between the start of the process and the first poll.
        var isFirst = monitored.LoadedDigest is null;
        monitored.LoadedDigest = digest;
        var description = monitored.Credential.Description;
        if (monitored.Credential.Reload() is { } error)
        {
            logger.LogWarning("Keeping the previous {Credentials}, because the edit is invalid: {Reason}", description, error);
        }
        else if (!isFirst)
        {
            logger.LogInformation("Reloaded the {Credentials}", description);
        }
    }

    private sealed class Monitored(IReloadable credential)
    {
        internal IReloadable Credential => credential;

        internal string? LastDigest { get; set; }

        internal string? LoadedDigest { get; set; }
    }
}
