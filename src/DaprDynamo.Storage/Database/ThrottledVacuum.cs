using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage.Commits;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// Runs the steps of the <see cref="IncrementalVacuum"/>. While the store receives writes, it leaves half of the time to them. A failure is
/// only logged, because no write depends on shrinking. Thread-safe.
/// </summary>
/// <param name="countLogCommits">Returns the number of commits that have gone to the store's write-ahead log.</param>
internal sealed class ThrottledVacuum(
    SqliteFile file, GroupCommitWriter<WriteSession> databaseWriter, Func<long> countLogCommits, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan MaxStepDuration = TimeSpan.FromMilliseconds(15);
    private static readonly TimeSpan MaxPause = TimeSpan.FromSeconds(5);

    private volatile bool _isRunningForFlush;
    private volatile bool _isFailing;

    private long CommitCount => countLogCommits() + databaseWriter.CommitCount;

    /// <summary>Shrinks the file until few of its pages are free, or until a flush takes over.</summary>
    /// <exception cref="OperationCanceledException">The store is closing.</exception>
    public Task ShrinkAsync(CancellationToken closing) =>
        RunAsync(shouldContinue: () => !_isRunningForFlush, pause => Task.Delay(pause, time, closing));

    /// <summary>Lets a flush return the space that it has freed, before it frees more.</summary>
    /// <param name="hasTime">Returns whether the flush can still wait.</param>
    /// <param name="pauseAsync">Pauses the flush for at most the given time.</param>
    public async Task ReleaseExcessAsync(Func<bool> hasTime, Func<TimeSpan, Task> pauseAsync)
    {
        _isRunningForFlush = true;
        try
        {
            await RunAsync(shouldContinue: () => file.HasExcessUnusedSpace && hasTime(), pauseAsync).ConfigureAwait(false);
        }
        finally
        {
            _isRunningForFlush = false;
        }
    }

    private async Task RunAsync(Func<bool> shouldContinue, Func<TimeSpan, Task> pauseAsync)
    {
        try
        {
            while (shouldContinue())
            {
                var startedAt = time.GetTimestamp();
                var commitsBefore = CommitCount;
                var hasShrunk = await databaseWriter.WriteAsync(RunStep, CancellationToken.None).ConfigureAwait(false);
                _isFailing = false;
                if (!hasShrunk)
                {
                    return;
                }

                var hasOtherCommits = CommitCount > commitsBefore + 1;
                var pause = hasOtherCommits ? time.GetElapsedTime(startedAt) : TimeSpan.Zero;
                await pauseAsync(pause < MaxPause ? pause : MaxPause).ConfigureAwait(false);
            }
        }
        catch (StoreBusyException)
        {
            // Leave the work to the next call, because the store is overloaded or locked.
        }
        catch (StoreException failure)
        {
            if (!_isFailing)
            {
                logger.LogWarning("Failed to shrink the database file: {Reason}", failure.Message);
            }

            _isFailing = true;
        }
    }

    private bool RunStep(WriteSession session)
    {
        var startedAt = time.GetTimestamp();
        return session.TryRunVacuumStep(isTimeUp: () => time.GetElapsedTime(startedAt) >= MaxStepDuration);
    }
}
