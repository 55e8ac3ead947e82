using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Following;
using DaprDynamo.Client.Diagnostics;
using DaprDynamo.Contracts.Text;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Backups;

/// <summary>Prints what <c>backup --follow</c> saves, and its obstacles without flooding the log. Thread-safe.</summary>
internal sealed class FollowLog(Invocation run, BackupReporter reporter) : IFollowLog
{
    private static readonly TimeSpan ObstacleInterval = TimeSpan.FromMinutes(1);

    private readonly LogRateLimiter<string> _limiter = new(ObstacleInterval, TimeProvider.System);
    private string? _reportFailure;

    /// <summary>The latest obstacle, even if it was not printed; null if there has been none.</summary>
    public string? LastObstacle { get; private set; }

    /// <summary>Prints one line, which is a JSON object with <c>--json</c>.</summary>
    public async Task PrintSavedAsync(string location, BackupInfo file, bool isIncrement)
    {
        await run.Terminal.WriteMessagesAsync(file.DescribeOversizedKeys(KeyText.Format).Select(static text => $"Warning: {text}"));

        var json = new { file = location, increment = isIncrement, keys = file.KeyCount, file.ConsistentAt, degraded = file.IsDegraded };
        var keys = isIncrement ? CountText.Of(file.KeyCount, "changed key") : CountText.OfKeys(file.KeyCount);
        var moment = file.ConsistentAt is { } time ? $" as of {MomentText.Of(time)}" : "";
        await run.PrintAsync(json, $"Saved {keys}{moment} to {location}.");
    }

    public Task NoteAsync(string message) => run.Terminal.WriteMessageAsync(message);

    /// <summary>Reports a backup to the cluster, and prints a failure only if the previous one was different.</summary>
    public async Task ReportBackupAsync(BackupInfo file, TimeSpan age, CancellationToken cancellationToken)
    {
        var (_, failure) = await reporter.ReportIfCompleteAsync(file, age, cancellationToken);
        if (Interlocked.Exchange(ref _reportFailure, failure) != failure && failure is not null)
        {
            await NoteAsync(failure);
        }
    }

    /// <summary>Prints why the next backup must wait, at most once a minute.</summary>
    internal void ReportObstacle(string reason)
    {
        LastObstacle = reason;

        // All reasons count as one kind, because they can contain numbers and keys.
        if (_limiter.Admit(nameof(ReportObstacle)) is not null)
        {
            run.Terminal.Error.WriteLine(PlainText.EscapeControlCharacters($"Waiting: {reason}"));
        }
    }
}
