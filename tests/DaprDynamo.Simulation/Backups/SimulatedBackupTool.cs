using DaprDynamo.Backup.Chains;
using DaprDynamo.Backup.Consistency;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Backups;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Backups;

/// <summary>A finished backup.</summary>
/// <param name="NotConsistentReason">Null if the backup calls itself consistent.</param>
/// <param name="LastRoundAt">When the request was sent within which its moment must lie.</param>
internal sealed record TakenBackup(IReadOnlyList<Entry> Entries, string? NotConsistentReason, TimeSpan LastRoundAt, TimeSpan EndedAt)
{
    /// <summary>Whether the entries are those of a chain up to an increment.</summary>
    internal bool IsIncrement { get; init; }
}

/// <summary>
/// Takes one backup after another with the tool's own <see cref="ChangeFollower"/>, and follows some with its <see cref="ChainRecorder"/>.
/// It replaces only HTTP and the files.
/// </summary>
internal sealed class SimulatedBackupTool(Simulator simulator, RemoteClient client, BackupOptions options, Random random)
{
    /// <summary>A few changes fill it, so that backups merge many runs.</summary>
    private const int SpoolBufferSizeBytes = 1000;

    private const int MaxRoundSizeBytes = 64 * 1024;

    /// <summary>Other clients may work for minutes after the last transaction, and more backups of that state show nothing.</summary>
    private const int MaxBackups = 25;

    private const int MaxRunsPerChain = 3;

    private readonly Key? _prefix = KeyOf(options.Prefix);
    private readonly List<TakenBackup> _backups = [];
    private TimeSpan _lastRoundAt;

    internal IReadOnlyList<TakenBackup> Backups => _backups;

    private SourceOptions Transfer => new() { Time = client.Clock, RetryTimeout = TimeSpan.FromSeconds(12) };

    internal void Start() => client.Start(async () =>
    {
        while (_backups.Count < MaxBackups)
        {
            await client.DelayAsync(options.IntervalMean);
            var (backup, follower) = await BackUpAsync();
            Add(backup);
            if (follower.ConsistentAt is { } moment && random.Chance(options.FollowedShare))
            {
                await FollowAsync(new(client, random, new(moment, follower.Position, backup.Entries), BeginIncrement));
            }
        }
    });

    internal void Stop() => client.Kill();

    private static Key? KeyOf(string text) => text.Length == 0 ? null : Key.FromText(text);

    private static DateTimeOffset? TimeOf(long unixMs) => unixMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(unixMs);

    private static Entry ToEntry(Key key, DottedVersionVectorSet record) => new(
        key.ToString(), [.. record.Values.Zip(record.ValueExpiriesMs, static (value, atMs) => new EntryValue(new(value), TimeOf(atMs)))]);

    private static KeyEntryResponse ToResponse(Key key, DottedVersionVectorSet record) => new()
    {
        Key = key.ToString(),
        Value = [.. record.Values.Select(static value => new RawJson(value))],
        Expiries = [.. record.ValueExpiriesMs.Select(TimeOf)],
    };

    private static EntrySpool CreateSpool() => new(static () => new MemoryStream(), SpoolBufferSizeBytes);

    private void Add(TakenBackup backup)
    {
        _backups.Add(backup);
        var kind = backup.IsIncrement ? "a chain" : "a backup";
        client.Trace($"{kind} of {backup.Entries.Count} keys ends. {backup.NotConsistentReason ?? "It is consistent."}");
    }

    /// <returns>The receiver of the chain's state, if the increment is stored.</returns>
    private Action<IReadOnlyList<Entry>> BeginIncrement()
    {
        var (lastRoundAt, endedAt) = (_lastRoundAt, simulator.Now);
        return entries => Add(new(entries, NotConsistentReason: null, lastRoundAt, endedAt) { IsIncrement = true });
    }

    private async Task<(TakenBackup Backup, ChangeFollower Follower)> BackUpAsync()
    {
        using var spool = CreateSpool();
        var follower = new ChangeFollower(SendRoundAsync, spool, Transfer) { CatchUpInterval = options.CatchUpInterval };
        await follower.StartAsync(CancellationToken.None);
        if (follower.NotConsistentReason is not null)
        {
            return (new([], follower.NotConsistentReason, _lastRoundAt, simulator.Now), follower);
        }

        await follower.RunAsync(ScanAsync(), CancellationToken.None);
        return (new([.. follower.ReadEntries()], follower.NotConsistentReason, _lastRoundAt, simulator.Now), follower);
    }

    /// <summary>Runs the tool several times on one chain. Each run is stopped or crashes, and the next continues from the files.</summary>
    private async Task FollowAsync(SimulatedChain chain)
    {
        for (var run = 0; run < MaxRunsPerChain && _backups.Count < MaxBackups; run++)
        {
            using var stop = new CancellationTokenSource();
            using var crash = new CancellationTokenSource();
            var end = random.Chance(0.5) ? stop : crash;
            await using var timer = client.Clock.CreateTimer(
                _ => end.Cancel(), state: null, random.Exponential(options.IntervalMean * 3), Timeout.InfiniteTimeSpan);
            var source = new ChainSource(SendRoundAsync, static _ => Task.FromResult<string?>(null), CreateSpool);
            var recorder = new ChainRecorder(source, chain, Transfer)
            {
                Interval = options.IntervalMean,
                RoundInterval = options.IntervalMean / 3,
            };
            var last = chain.Reopen();
            try
            {
                if (await recorder.RunAsync(last.Moment, last.Position, stop.Token, crash.Token) is { } reason)
                {
                    client.Trace($"the chain ends. {reason}");
                    return;
                }
            }
            catch (OperationCanceledException)
            {
                client.Trace("the tool crashes");
            }
        }
    }

    private async Task<BackupChangesResponse> SendRoundAsync(string from, string upTo, bool mayPause, CancellationToken cancellationToken)
    {
        _lastRoundAt = simulator.Now;
        var position = BackupPosition.TryParse(from, out var parsed) ? parsed : null;
        var request = new BackupRoundRequest(_prefix, position, MaxRoundSizeBytes) { UpTo = KeyOf(upTo), MayPause = mayPause };
        var round = await client.CallAsync<BackupRound>(
            async (node, deadline) => await node.Backups.RunRoundAsync(request, deadline, CancellationToken.None));
        cancellationToken.ThrowIfCancellationRequested();
        round ??= BackupRound.Empty(position: null, new("The node does not respond."));
        client.Trace($"a round has [{string.Join(", ", round.Changes.Keys)}] after a pause of {round.Pause}. {round.Obstacle?.Reason}");
        return new()
        {
            Keys = [.. round.Changes.Select(static change => ToResponse(change.Key, change.Value))],
            Position = round.Position?.ToString(),
            IsCaughtUp = round.IsCaughtUp,
            Obstacle = round.Obstacle?.Reason,
            IsObstaclePermanent = round.Obstacle?.IsPermanent == true,
            ConsistentAt = TimeOf(round.ConsistentAtMs ?? 0),
        };
    }

    private async IAsyncEnumerable<EntryPage> ScanAsync()
    {
        for (var after = ""; after is not null;)
        {
            await client.DelayAsync(options.PageDelayMean);
            var start = KeyOf(after);
            if (await client.CallAsync((node, deadline) => ReadPageAsync(node, start, deadline)) is { } page)
            {
                yield return page;
                after = page.Next;
            }
        }
    }

    /// <returns>Null unless every replica was read.</returns>
    private async Task<EntryPage?> ReadPageAsync(StorageNode node, Key? after, Deadline deadline)
    {
        var page = await node.Keys.ListKeysAsync(new(_prefix, after), options.PageLimit, ScanEffort.AllReplicas, deadline, default);
        if (!page.UnreadReplicaIds.IsEmpty)
        {
            return null;
        }

        List<Key> keys = [.. page.Keys.Select(static listed => listed.Key)];
        var reads = await node.Keys.ReadManyFromAllReplicasAsync(keys, new HashSet<string>(), long.MaxValue, deadline, default);
        var entries = keys.Zip(reads, static (key, read) => ToEntry(key, read.Result.Versions)).Where(entry => entry.Values.Count > 0);
        return reads.All(static read => read is { Result.Status: OperationStatus.Found or OperationStatus.NotFound, UnreadReplicaIds: [] })
            ? new([.. entries], page.ContinueAfter?.ToString(), IsDegraded: false)
            : null;
    }
}
