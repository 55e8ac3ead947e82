using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Consistency;

/// <summary>Runs one round at any node. It reports a failure as an obstacle.</summary>
/// <param name="from">The previous round's position; empty to get the first one.</param>
/// <param name="upTo">The last key that the scan has covered; empty after the scan.</param>
/// <param name="mayPause">Whether the node may pause writes.</param>
internal delegate Task<BackupChangesResponse> BackupRoundSender(
    string from, string upTo, bool mayPause, CancellationToken cancellationToken);

/// <summary>
/// Takes the client's decisions in a consistent backup, for the tool and for the simulator:
/// <list type="number">
/// <item>It takes a position in the change logs, before the scan.</item>
/// <item>Between pages, it periodically catches up with the changes of the keys scanned so far, because the logs are bounded.</item>
/// <item>After the scan, it reads changes until few are left, or their number no longer falls. Then it asks for a pause.</item>
/// </list>
/// If it has to give up, it still completes the scan, for a caller that accepts one. An increment takes only the last two steps, from
/// the position of an earlier moment.
/// </summary>
internal sealed class ChangeFollower(BackupRoundSender send, EntrySpool spool, TransferOptions options)
{
    /// <summary>Why a scan that may have missed writes is not consistent.</summary>
    internal const string DegradedReason = "The cluster is degraded.";

    private const string TooManyChangesReason = "Keys change faster than the backup can read them.";

    /// <summary>So few changes are read in about the time that a pause takes anyway.</summary>
    private const int FewChanges = 100;

    /// <summary>Another round must leave at most this part of the changes, or it is not worth its time.</summary>
    private const double MinShrinkage = 0.75;

    /// <summary>Catching up is progress, so a shorter <see cref="TransferOptions.RetryTimeout"/> does not limit it.</summary>
    private static readonly TimeSpan MinCatchUpTimeout = TimeSpan.FromSeconds(TransferOptions.DefaultRetryTimeoutSeconds);

    /// <summary>How far the logs have been read; empty before the first round.</summary>
    internal string Position { get; set; } = "";

    /// <summary>Whether no later round can continue from <see cref="Position"/>.</summary>
    internal bool IsPositionLost { get; private set; }

    /// <summary>How long the scan runs between two catch-ups.</summary>
    internal TimeSpan CatchUpInterval { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The moment whose state the spool holds; null until a pause has succeeded.</summary>
    internal DateTimeOffset? ConsistentAt { get; private set; }

    /// <summary>Why the backup cannot become consistent, as a sentence; null while it can.</summary>
    internal string? NotConsistentReason { get; private set; }

    /// <summary>The total time for which writes were paused, in milliseconds.</summary>
    internal int PauseMs { get; private set; }

    /// <summary>Takes the first position, or gives up.</summary>
    internal async Task StartAsync(CancellationToken cancellationToken)
    {
        var retries = new RetryWindow(options);
        while (Position.Length == 0 && NotConsistentReason is null)
        {
            var round = await RunRoundAsync(upTo: "", mayPause: false, cancellationToken);
            await WaitOrGiveUpAsync(round, retries, cancellationToken);
        }
    }

    /// <summary>Spools a scan and its changes, until it has set <see cref="ConsistentAt"/> or <see cref="NotConsistentReason"/>.</summary>
    /// <param name="scan">The pages. Each must be read from the cluster only when it is asked for.</param>
    internal async Task RunAsync(IAsyncEnumerable<EntryPage> scan, CancellationToken cancellationToken)
    {
        var caughtUpAt = options.Time.GetTimestamp();
        await foreach (var page in scan.WithCancellation(cancellationToken))
        {
            spool.AddScanned(page.Entries);
            NotConsistentReason ??= page.IsDegraded ? DegradedReason : null;
            if (page.Next is { } upTo && options.Time.GetElapsedTime(caughtUpAt) >= CatchUpInterval)
            {
                await CatchUpAsync(upTo, cancellationToken);
                caughtUpAt = options.Time.GetTimestamp();
            }
        }

        spool.CompleteScan();
        await FinishAsync(cancellationToken);
    }

    /// <summary>Reads the entries of the backup, after <see cref="RunAsync"/>.</summary>
    internal IEnumerable<Entry> ReadEntries() => ConsistentAt is { } moment ? spool.ReadStateAt(moment) : spool.ReadScan();

    /// <summary>Reads the changes so far. It does not wait for an obstacle to pass, because the caller has other work meanwhile.</summary>
    /// <param name="upTo">The last key that the scan has covered; empty after the scan.</param>
    /// <returns>The obstacle; null if all changes have been read.</returns>
    internal async Task<string?> CatchUpAsync(string upTo, CancellationToken cancellationToken)
    {
        var startedAt = options.Time.GetTimestamp();
        while (NotConsistentReason is null)
        {
            var round = await RunRoundAsync(upTo, mayPause: false, cancellationToken);
            if (round.IsCaughtUp || round.Obstacle is not null)
            {
                return round.Obstacle;
            }

            GiveUpIfOverdue(startedAt, TooManyChangesReason);
        }

        return NotConsistentReason;
    }

    /// <summary>Reads changes and asks for a pause, until it has set <see cref="ConsistentAt"/> or gives up.</summary>
    internal async Task FinishAsync(CancellationToken cancellationToken)
    {
        var startedAt = options.Time.GetTimestamp();
        var retries = new RetryWindow(options);
        var previousCount = int.MaxValue;
        var mayPause = false;
        string? lastObstacle = null;
        while (NotConsistentReason is null)
        {
            var round = await RunRoundAsync(upTo: "", mayPause, cancellationToken);
            ConsistentAt = round.ConsistentAt;
            if (ConsistentAt is not null)
            {
                return;
            }

            var isCurrent = round is { IsCaughtUp: true, Obstacle: null };
            mayPause = isCurrent && (round.Keys.Count <= FewChanges || round.Keys.Count > previousCount * MinShrinkage);
            previousCount = isCurrent ? round.Keys.Count : int.MaxValue;
            lastObstacle = round.Obstacle ?? lastObstacle;
            await WaitOrGiveUpAsync(round, retries, cancellationToken);
            GiveUpIfOverdue(startedAt, lastObstacle ?? TooManyChangesReason);
        }
    }

    private static Entry ToEntry(KeyEntryResponse change) => new(
        change.Key, [.. (change.Value ?? []).Zip(PrefixOperations.ExpiriesOf(change), static (json, at) => new EntryValue(json, at))]);

    private async Task<BackupChangesResponse> RunRoundAsync(string upTo, bool mayPause, CancellationToken cancellationToken)
    {
        var round = await send(Position, upTo, mayPause, cancellationToken);
        foreach (var change in round.Keys)
        {
            spool.AddChange(ToEntry(change));
        }

        Position = round.Position ?? Position;
        PauseMs += round.PauseMs;
        IsPositionLost = round.IsObstaclePermanent;
        NotConsistentReason = round.IsObstaclePermanent ? round.Obstacle : null;
        return round;
    }

    private async Task WaitOrGiveUpAsync(BackupChangesResponse round, RetryWindow retries, CancellationToken cancellationToken)
    {
        if (round is not { Obstacle: { } obstacle, IsObstaclePermanent: false })
        {
            return;
        }

        if (retries.IsClosed)
        {
            NotConsistentReason = obstacle;
            return;
        }

        await retries.WaitAsync(obstacle, cancellationToken);
    }

    private void GiveUpIfOverdue(long startedAt, string reason)
    {
        var elapsed = options.Time.GetElapsedTime(startedAt);
        if (elapsed > MinCatchUpTimeout && elapsed > options.RetryTimeout)
        {
            NotConsistentReason ??= reason;
        }
    }
}
