using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Tests group commit: how many changes share a commit, and what happens to changes in the queue.</summary>
public sealed class SqliteGroupCommitTests : IDisposable
{
    private static readonly CancellationToken None = CancellationToken.None;

    private readonly StoreFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Queued_writes_are_grouped_into_shared_commits()
    {
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath, MaxCommitChanges = 256 });
        using var writer = await HeldWriter.HoldAsync(store);
        var changes = Enumerable.Range(0, 1000).Select(i => store.ChangeAsync(Key($"k{i}"), Write("v"), None).AsTask()).ToList();
        writer.Release();
        await Task.WhenAll(changes);
        // Expect four commits of at most 256 changes each. There are 1,001 changes: the 1,000 above, and the one that HeldWriter used to
        // block the writer thread.
        Assert.Equal(4, store.CommitCount);
        Assert.Equal(1000, (await store.ReadStatisticsAsync(None)).LiveKeys);
    }

    [Fact]
    public async Task Group_commit_is_split_when_it_reaches_MaxCommitSizeBytes()
    {
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath, MaxCommitSizeBytes = 1024 * 1024 });
        using var writer = await HeldWriter.HoldAsync(store);
        var value = new string('x', 600 * 1024);
        var changes = Enumerable.Range(0, 10).Select(i => store.ChangeAsync(Key($"k{i}"), Write(value), None).AsTask()).ToList();
        writer.Release();
        await Task.WhenAll(changes);
        Assert.Equal(5, store.CommitCount);
    }

    [Fact]
    public async Task Updates_that_change_nothing_cause_no_commit()
    {
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath });
        await store.ChangeAsync(Key("k"), Write("v"), None);
        var commits = store.CommitCount;
        Assert.Equal("v", Value(await store.ChangeAsync(Key("k"), current => current, None)));
        Assert.Null(await store.ChangeAsync(Key("other"), _ => null, None));
        Assert.Null(await store.ChangeHintAsync("node-2", Key("k"), current => current, None));
        Assert.Equal(commits, store.CommitCount);
    }

    [Fact]
    public async Task Full_write_queue_rejects_changes()
    {
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath, WriteQueueCapacity = 8 });
        using var writer = await HeldWriter.HoldAsync(store);
        var waiting = Enumerable.Range(0, 8).Select(i => store.ChangeAsync(Key($"k{i}"), Write("v"), None).AsTask()).ToList();
        var rejected = store.ChangeAsync(Key("late"), Write("v"), None).AsTask();
        Assert.True(rejected.IsFaulted);
        await Assert.ThrowsAsync<StoreBusyException>(() => rejected);
        writer.Release();
        await Task.WhenAll(waiting);
        Assert.Null(await store.ReadAsync(Key("late"), None));
        await store.ChangeAsync(Key("late"), Write("v"), None);
    }

    [Fact]
    public async Task Queued_write_is_not_applied_when_it_is_cancelled()
    {
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath });
        using var cancellation = new CancellationTokenSource();
        using var writer = await HeldWriter.HoldAsync(store);
        var first = store.ChangeAsync(Key("k"), Write("first"), None).AsTask();
        var cancelled = store.ChangeAsync(Key("k"), Write("given up"), cancellation.Token).AsTask();
        var last = store.ChangeAsync(Key("k"), Write("last"), None).AsTask();
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cancelled);
        writer.Release();
        await first;
        Assert.Equal(2ul, Counter(await last));
    }

    [Fact]
    public async Task Update_that_reads_an_uncommitted_write_waits_until_that_write_is_committed()
    {
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath });
        using var writer = await HeldWriter.HoldAsync(store);
        var written = store.ChangeAsync(Key("k"), Write("v"), None).AsTask();
        var seen = store.ChangeAsync(Key("k"), current => current, None).AsTask();
        using var alsoHeld = new ManualResetEventSlim();
        using var reached = new SemaphoreSlim(0);
        var held = store.ChangeAsync(
            Key("z"),
            current =>
            {
                reached.Release();
                alsoHeld.Wait();
                return current;
            },
            None).AsTask();
        writer.Release();
        await reached.WaitAsync();
        // Record whether either change completed too early: both have been applied in the same transaction, which has not committed yet.
        var completedEarly = written.IsCompleted || seen.IsCompleted;
        var readEarly = await store.ReadAsync(Key("k"), None);
        alsoHeld.Set();
        Assert.Equal("v", Value(await seen));
        await held;
        Assert.False(completedEarly);
        Assert.Null(readEarly);
        Assert.True(written.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task Value_that_does_not_fit_fails_no_other_change_of_its_commit()
    {
        await using var store = await OpenAsync(new() { Folder = _folder.FullPath, MaxSizeBytes = 512 * 1024 });
        await store.ChangeAsync(Key("deleted"), Write(new string('x', 300 * 1024)), None);
        using var writer = await HeldWriter.HoldAsync(store);
        var small = store.ChangeAsync(Key("k"), Write("v"), None).AsTask();
        var large = store.ChangeAsync(Key("k"), Write(new string('x', 1024 * 1024)), None).AsTask();
        var seen = store.ChangeAsync(Key("k"), current => current, None).AsTask();
        var delete = store.ChangeAsync(Key("deleted"), _ => Tombstone(), None).AsTask();
        var inFreedSpace = store.ChangeAsync(Key("new"), Write(new string('x', 300 * 1024)), None).AsTask();
        writer.Release();

        await Task.WhenAll(small, delete, inFreedSpace);
        await Assert.ThrowsAsync<StoreFullException>(() => large);
        Assert.Equal("v", Value(await seen));
        Assert.Equal(1ul, Counter(await store.ReadAsync(Key("k"), None)));
        var statistics = await store.ReadStatisticsAsync(None);
        Assert.Equal((2, 1), (statistics.LiveKeys, statistics.Tombstones));
    }

    private static Task<SqliteRecordStore> OpenAsync(SqliteStoreOptions options) =>
        SqliteRecordStore.OpenAsync(options with { ReadConnections = 2 }, OnePartition, TimeProvider.System, NullLogger.Instance, None);

    /// <summary>Blocks a store's writer inside a no-op change, so that later changes queue up behind it.</summary>
    private sealed class HeldWriter : IDisposable
    {
        private readonly ManualResetEventSlim _released = new();
        private readonly SemaphoreSlim _reached = new(0);

        public static async Task<HeldWriter> HoldAsync(IRecordStore store)
        {
            var held = new HeldWriter();
            _ = store.ChangeAsync(
                Key("held"),
                current =>
                {
                    held._reached.Release();
                    held._released.Wait();
                    return current;
                },
                None).AsTask();
            await held._reached.WaitAsync();
            return held;
        }

        public void Release() => _released.Set();

        public void Dispose()
        {
            // Do not dispose the event: the writer thread may still be waking up from its wait on it.
            _released.Set();
            _reached.Dispose();
        }
    }
}
