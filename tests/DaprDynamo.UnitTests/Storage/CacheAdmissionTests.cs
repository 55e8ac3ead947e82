using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>
/// Tests which reads of a store come from its cache. The store has no write-ahead log, so every other read searches the database.
/// </summary>
public sealed class CacheAdmissionTests : IDisposable
{
    private static readonly CancellationToken None = CancellationToken.None;

    private readonly StoreFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Large_record_is_cached_by_its_second_read_and_then_follows_writes()
    {
        await using var store = await OpenAsync();
        var old = new string('v', 20_000);
        await store.ChangeAsync(Key("k"), Write(old), None);

        Assert.Equal((old, IsHit: false), await ReadRecordAsync(store));
        Assert.Equal((old, IsHit: false), await ReadRecordAsync(store));
        Assert.Equal((old, IsHit: true), await ReadRecordAsync(store));

        await store.ChangeAsync(Key("k"), Write("new"), None);
        Assert.Equal(("new", IsHit: true), await ReadRecordAsync(store));
    }

    [Fact]
    public async Task Register_is_cached_by_reads_after_a_restart()
    {
        await using (var earlier = await OpenAsync())
        {
            await earlier.ChangeRegisterAsync(Key("k"), _ => new StoredKey(Record("v"), Register("r")), None);
        }

        await using var store = await OpenAsync();

        Assert.Equal(("r", IsHit: false), await ReadRegisterAsync(store));
        Assert.Equal(("r", IsHit: true), await ReadRegisterAsync(store));
    }

    [Fact]
    public async Task Transaction_caches_a_register_together_with_its_record()
    {
        await using var store = await OpenAsync();

        await store.ChangeRegisterAsync(Key("k"), _ => new StoredKey(Record("v"), Register("r")), None);

        Assert.Equal(("r", IsHit: true), await ReadRegisterAsync(store));
        Assert.Equal(("v", IsHit: true), await ReadRecordAsync(store));
    }

    [Fact]
    public async Task Filter_reads_a_record_without_caching_it()
    {
        await using var store = await OpenAsync();
        await store.ChangeAsync(Key("k"), Write($"[1,\"{new string('v', 20_000)}\"]"), None);

        for (var scan = 0; scan < 3; scan++)
        {
            Assert.Equal([true, false], await store.MatchAsync([Key("k"), Key("absent")], ValueFilter.Parse("@[0] == 1")));
        }

        Assert.Equal(0, store.ReadCacheUsage().HitCount);
    }

    private static Task<(string? Text, bool IsHit)> ReadRecordAsync(SqliteRecordStore store) =>
        CountAsync(store, async () => Value(await store.ReadAsync(Key("k"), None)));

    private static Task<(string? Text, bool IsHit)> ReadRegisterAsync(SqliteRecordStore store) =>
        CountAsync(store, async () => Text(await store.ReadRegisterAsync(Key("k"), None)));

    private static async Task<(string? Text, bool IsHit)> CountAsync(SqliteRecordStore store, Func<Task<string?>> read)
    {
        var before = store.ReadCacheUsage();
        var text = await read();
        var after = store.ReadCacheUsage();
        var isHit = after.HitCount > before.HitCount;
        Assert.Equal(!isHit, after.MissCount > before.MissCount);
        return (text, isHit);
    }

    private Task<SqliteRecordStore> OpenAsync() => SqliteRecordStore.OpenAsync(
        new SqliteStoreOptions { Folder = _folder.FullPath, MaxLogSizeBytes = 0 },
        OnePartition,
        new FakeTimeProvider(),
        NullLogger.Instance,
        None);
}
