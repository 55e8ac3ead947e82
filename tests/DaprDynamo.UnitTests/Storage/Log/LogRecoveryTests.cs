using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage.Log;

/// <summary>Tests how a store recovers from the write-ahead logs that a killed process left behind.</summary>
public sealed class LogRecoveryTests : IAsyncLifetime
{
    private const int Batches = 10;
    private static readonly CancellationToken None = CancellationToken.None;

    private readonly StoreFolder _folder = new();
    private readonly List<int> _batchEndOffsets = [];
    private StoreFolder? _killed;

    private StoreFolder Killed => _killed ?? throw new InvalidOperationException("The test has not been initialized.");

    public async ValueTask InitializeAsync()
    {
        await using var store = await OpenAsync(_folder);
        for (var i = 0; i < Batches; i++)
        {
            await store.ChangeAsync(Key($"k{i}"), Write($"v{i}"), None);
            // Read a copy, because Windows denies ReadAllBytes on a file that is open for writing. The file is padded with zeros, so the
            // last nonzero byte marks the end of the batch.
            using var copy = _folder.CopyAfterKill();
            _batchEndOffsets.Add((await File.ReadAllBytesAsync(ActiveLogPath(copy))).AsSpan().LastIndexOfAnyExcept((byte)0) + 1);
        }

        _killed = _folder.CopyAfterKill();
    }

    public ValueTask DisposeAsync()
    {
        _folder.Dispose();
        _killed?.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Logged_changes_are_recovered_after_a_kill()
    {
        await using (var store = await OpenAsync(Killed))
        {
            await AssertContainsAsync(store, Batches);
            await store.ChangeAsync(Key("new"), Write("v"), None);
        }

        await using var again = await OpenAsync(Killed);
        Assert.Equal(Batches + 1, (await again.ReadStatisticsAsync(None)).LiveKeys);
    }

    [Fact]
    public async Task Torn_last_batch_is_dropped()
    {
        ModifyLog(bytes => bytes.AsSpan(_batchEndOffsets[^1] - 20).Clear());

        await using var store = await OpenAsync(Killed);

        await AssertContainsAsync(store, Batches - 1);
    }

    [Fact]
    public async Task Store_fails_to_open_when_a_log_batch_other_than_the_last_is_corrupt()
    {
        for (var at = _batchEndOffsets[3]; at < _batchEndOffsets[4]; at += 7)
        {
            ModifyLog(bytes => bytes[at] ^= 0x10);
            var error = await Assert.ThrowsAsync<StoreCorruptException>(() => OpenAsync(Killed));
            Assert.Contains(
                $"part of the write-ahead log '{ActiveLogPath(Killed)}' cannot be read", error.Message, StringComparison.Ordinal);
            Assert.Contains("copies its data from those replicas", error.Message, StringComparison.Ordinal);
            ModifyLog(bytes => bytes[at] ^= 0x10);
        }

        await using var store = await OpenAsync(Killed);
        await AssertContainsAsync(store, Batches);
    }

    [Fact]
    public async Task Store_with_a_missing_log_file_is_rejected()
    {
        File.Delete(ActiveLogPath(Killed));

        var error = await Assert.ThrowsAsync<StoreCorruptException>(() => OpenAsync(Killed));

        Assert.Contains("is missing", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Logs_are_gone_after_a_clean_close()
    {
        await (await OpenAsync(Killed)).DisposeAsync();

        Assert.Empty(Directory.GetFiles(Killed.FullPath, "*.log"));
        await using var store = await OpenAsync(Killed);
        await AssertContainsAsync(store, Batches);
    }

    // Of the two log files, the larger one is the one that the store has written to.
    private static string ActiveLogPath(StoreFolder folder) =>
        Directory.GetFiles(folder.FullPath, "*.log").MaxBy(path => new FileInfo(path).Length)!;

    private static Task<SqliteRecordStore> OpenAsync(StoreFolder folder) => SqliteRecordStore.OpenAsync(
        new SqliteStoreOptions { Folder = folder.FullPath, ReadConnections = 1 },
        OnePartition,
        TimeProvider.System,
        NullLogger.Instance,
        None);

    private static async Task AssertContainsAsync(SqliteRecordStore store, int count)
    {
        var page = await store.ReadPageAsync(0, null, 100, None);
        Assert.Equal(Enumerable.Range(0, count).Select(i => $"v{i}"), page.Select(pair => Value(pair.Value)));
        Assert.Equal(count, (await store.ReadStatisticsAsync(None)).LiveKeys);
    }

    private void ModifyLog(Action<byte[]> change)
    {
        var path = ActiveLogPath(Killed);
        var bytes = File.ReadAllBytes(path);
        change(bytes);
        File.WriteAllBytes(path, bytes);
    }
}
