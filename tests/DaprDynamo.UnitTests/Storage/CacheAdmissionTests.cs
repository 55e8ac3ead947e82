using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>
/// Tests which reads of a store come from its cache. The store has no write-ahead log, so every other read decodes a new object.
/// </summary>
public sealed class CacheAdmissionTests : IDisposable
{
    private static readonly CancellationToken None = CancellationToken.None;

    private readonly StoreFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Record_is_cached_by_its_second_read_and_then_follows_writes()
    {
        await using var store = await OpenAsync();
        var created = await store.ChangeAsync(Key("k"), Write("old"), None);

        var first = await store.ReadAsync(Key("k"), None);
        var second = await store.ReadAsync(Key("k"), None);
        Assert.NotSame(created, first);
        Assert.NotSame(first, second);
        Assert.Same(second, await store.ReadAsync(Key("k"), None));

        var written = await store.ChangeAsync(Key("k"), Write("new"), None);
        Assert.Same(written, await store.ReadAsync(Key("k"), None));
    }

    [Fact]
    public async Task Register_is_cached_by_reads_after_a_restart()
    {
        await using (var earlier = await OpenAsync())
        {
            await earlier.ChangeRegisterAsync(Key("k"), _ => new StoredKey(Record("v"), Register("r")), None);
        }

        await using var store = await OpenAsync();
        await store.ReadRegisterAsync(Key("k"), None);
        var second = await store.ReadRegisterAsync(Key("k"), None);

        Assert.Equal("r", Text(second));
        Assert.Same(second, await store.ReadRegisterAsync(Key("k"), None));
    }

    [Fact]
    public async Task Transaction_caches_a_register_together_with_its_record()
    {
        await using var store = await OpenAsync();

        var written = await store.ChangeRegisterAsync(Key("k"), _ => new StoredKey(Record("v"), Register("r")), None);

        Assert.Same(written.Register, await store.ReadRegisterAsync(Key("k"), None));
        Assert.Same(written.Record, await store.ReadAsync(Key("k"), None));
    }

    private Task<SqliteRecordStore> OpenAsync() => SqliteRecordStore.OpenAsync(
        new SqliteStoreOptions { Folder = _folder.FullPath, MaxLogSizeBytes = 0 },
        OnePartition,
        new FakeTimeProvider(),
        NullLogger.Instance,
        None);
}
