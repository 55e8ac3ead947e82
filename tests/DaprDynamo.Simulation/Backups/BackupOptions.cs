using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Backups;

/// <summary>The consistent backups of a run, which needs transactions.</summary>
/// <param name="IntervalMean">The mean time between two backups.</param>
/// <param name="PageLimit">The number of keys in a page of the scan.</param>
/// <param name="PageDelayMean">The mean time between two pages.</param>
/// <param name="Prefix">The prefix of the keys; empty for all keys.</param>
internal sealed record BackupOptions(TimeSpan IntervalMean, int PageLimit, TimeSpan PageDelayMean, string Prefix = "")
{
    private const double RunShare = 0.4;

    /// <summary>How long the scan runs between two catch-ups.</summary>
    internal TimeSpan CatchUpInterval { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The share of the consistent backups that increments follow.</summary>
    internal double FollowedShare { get; init; }

    /// <summary>Adds backups to some of the runs with transactions.</summary>
    internal static RunOptions AddTo(RunOptions run)
    {
        var random = new SeedStreams(run.Seed).Open("backups");
        var watches = run.Engine.Watches;
        var limit = random.Pick([watches.MaxKeysPerBackupRound, watches.MaxKeysPerBackupRound, 6, 30]);

        // With this prefix, many transactions have their anchor outside the backup.
        var prefix = random.Pick(["", "", "", "account-1"]);
        var options = new BackupOptions(random.BetweenMs(20, 800), random.Pick([2, 5, 500]), random.BetweenMs(1, 40), prefix)
        {
            CatchUpInterval = random.Pick([TimeSpan.Zero, TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(5)]),
            FollowedShare = random.Pick([0, 0.5, 1]),
        };
        return run with
        {
            Engine = run.Engine with { Watches = watches with { MaxKeysPerBackupRound = limit } },
            Backups = run.Transactions is not null && random.Chance(RunShare) ? options : null,
        };
    }
}
