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
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Backups;

/// <summary>A finished backup.</summary>
/// <param name="NotConsistentReason">Null if the backup calls itself consistent.</param>
/// <param name="LastRoundAt">When the request was sent within which its moment must lie.</param>
internal sealed record TakenBackup(IReadOnlyList<Entry> Entries, string? NotConsistentReason, TimeSpan LastRoundAt, TimeSpan EndedAt);

/// <summary>Takes one backup after another with the tool's own <see cref="ChangeFollower"/>. It replaces only HTTP and the files.</summary>
internal sealed class SimulatedBackupTool(Simulator simulator, RemoteClient client, BackupOptions options)
{
    /// <summary>A few changes fill it, so that backups merge many runs.</summary>
    private const int SpoolBufferSizeBytes = 1000;

    private const int MaxRoundSizeBytes = 64 * 1024;

    /// <summary>Other clients may work for minutes after the last transaction, and more backups of that state show nothing.</summary>
    private const int MaxBackups = 25;

    private readonly Key? _prefix = KeyOf(options.Prefix);
    private readonly List<TakenBackup> _backups = [];
    private TimeSpan _lastRoundAt;

    internal IReadOnlyList<TakenBackup> Backups => _backups;

    internal void Start() => client.Start(async () =>
    {
        while (_backups.Count < MaxBackups)
        {
            await client.DelayAsync(options.IntervalMean);
            _backups.Add(await BackUpAsync());
            client.Trace($"a backup of {_backups[^1].Entries.Count} keys ends. {_backups[^1].NotConsistentReason ?? "It is consistent."}");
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

    private async Task<TakenBackup> BackUpAsync()
    {
        using var spool = new EntrySpool(static () => new MemoryStream(), SpoolBufferSizeBytes);
        var transfer = new SourceOptions { Time = client.Clock, RetryTimeout = TimeSpan.FromSeconds(12) };
        var follower = new ChangeFollower(SendRoundAsync, spool, transfer) { CatchUpInterval = options.CatchUpInterval };
        await follower.StartAsync(CancellationToken.None);
        if (follower.NotConsistentReason is not null)
        {
            return new([], follower.NotConsistentReason, _lastRoundAt, simulator.Now);
        }

        await follower.RunAsync(ScanAsync(), CancellationToken.None);
        return new([.. follower.ReadEntries()], follower.NotConsistentReason, _lastRoundAt, simulator.Now);
    }

    private async Task<BackupChangesResponse> SendRoundAsync(string from, string upTo, bool mayPause, CancellationToken cancellationToken)
    {
        _lastRoundAt = simulator.Now;
        var position = BackupPosition.TryParse(from, out var parsed) ? parsed : null;
        var request = new BackupRoundRequest(_prefix, position, MaxRoundSizeBytes) { UpTo = KeyOf(upTo), MayPause = mayPause };
        var round = await client.CallAsync<BackupRound>(
            async (node, deadline) => await node.Backups.RunRoundAsync(request, deadline, cancellationToken));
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
