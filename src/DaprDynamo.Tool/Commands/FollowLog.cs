using DaprDynamo.Backup.Files;
using DaprDynamo.Contracts.Text;
using DaprDynamo.Tool.Backups;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>Prints what <c>backup --follow</c> saves, and its obstacles without flooding the log. Thread-safe.</summary>
internal sealed class FollowLog(Invocation run)
{
    private static readonly TimeSpan ObstacleInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private long? _obstacleAt;

    /// <summary>The latest obstacle, even if it was not printed; null if there has been none.</summary>
    internal string? LastObstacle { get; private set; }

    /// <summary>Prints one line, which is a JSON object with <c>--json</c>.</summary>
    internal async Task PrintSavedAsync(string location, BackupInfo file, bool isIncrement)
    {
        foreach (var warning in file.DescribeOversizedKeys(KeyText.Format))
        {
            await WarnAsync(warning);
        }

        var json = new { file = location, increment = isIncrement, keys = file.KeyCount, file.ConsistentAt, degraded = file.IsDegraded };
        var keys = isIncrement ? CountText.Of(file.KeyCount, "changed key") : CountText.OfKeys(file.KeyCount);
        var moment = file.ConsistentAt is { } time ? $" as of {MomentText.Of(time)}" : "";
        await run.PrintAsync(json, $"Saved {keys}{moment} to {location}.");
    }

    internal Task NoteAsync(string message) => run.Terminal.WriteMessageAsync(message);

    internal Task WarnAsync(string message) => NoteAsync($"Warning: {message}");

    /// <summary>Prints why the next backup must wait, at most once a minute.</summary>
    internal void ReportObstacle(string reason)
    {
        lock (_lock)
        {
            LastObstacle = reason;
            if (_obstacleAt is { } last && TimeProvider.System.GetElapsedTime(last) < ObstacleInterval)
            {
                return;
            }

            _obstacleAt = TimeProvider.System.GetTimestamp();
        }

        run.Terminal.Error.WriteLine(PlainText.EscapeControlCharacters($"Waiting: {reason}"));
    }
}
