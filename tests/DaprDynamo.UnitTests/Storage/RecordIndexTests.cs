using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.TestKit.Releases;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;
using static DaprDynamo.UnitTests.Storage.StoreKeys;
using PaxosRegister = DaprDynamo.Core.Paxos.Register;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>The persisted hash trees, digests and due keys must always agree with the records.</summary>
public sealed class RecordIndexTests : IDisposable
{
    private const string OneKeySql = "key = CAST('k/00050' AS BLOB)";
    private const int SmallLogSizeBytes = 16 * 1024;

    private static readonly CancellationToken None = CancellationToken.None;
    private static readonly PartitionSpace Space = new(4);
    private static readonly List<Key> Keys = [.. Numbered("k/", 200)];

    private readonly StoreFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, SmallLogSizeBytes)]
    [InlineData(3, SmallLogSizeBytes)]
    [InlineData(4, 1 << 20)]
    [Trait("Tier", "CI")]
    public async Task Index_agrees_with_the_records_through_changes_flushes_and_kills(int seed, int logSizeBytes)
    {
        var random = new Random(seed);
        for (var start = 0; start < 2; start++)
        {
            await using var store = Open(_folder, logSizeBytes);
            await ChangeAndCheckAsync(store, random);
            Assert.Empty(await store.ScrubAsync(Space));
            Assert.Null(store.RebuildStatus);
        }

        await using var running = Open(_folder, logSizeBytes: 1 << 20);
        await ChangeAsync(running, random);
        using var killed = _folder.CopyAfterKill();
        await using var recovered = Open(killed, logSizeBytes: 1 << 20);
        await recovered.AssertIndexIsRightAsync(Space);
        await ChangeAndCheckAsync(recovered, random);
    }

    [Fact]
    public async Task Index_of_the_in_memory_store_agrees_with_the_records()
    {
        await using var store = new MemoryRecordStore(Space);

        await ChangeAndCheckAsync(store, new Random(1));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(7)]
    [Trait("Tier", "CI")]
    public async Task Migration_builds_the_index_while_records_change(int format)
    {
        var random = new Random(format);
        await using (var old = Open(_folder))
        {
            await old.ChangeAllAsync(Numbered("other/", 5000), Write("v"));
            await ChangeAsync(old, random);
        }

        _folder.Execute(EarlierStoreFormats.RevertSql(format));
        await using var store = Open(_folder);
        do
        {
            await ChangeAsync(store, random);
        }
        while (store.RebuildStatus is not null);

        await store.AssertIndexIsRightAsync(Space, nowMs: 10, leaves: 0xF);
    }

    [Fact]
    public async Task Settled_register_is_listed_only_while_its_key_has_no_record()
    {
        var promised = RegisterStore.Encode(PaxosRegister.Empty);
        await using var store = Open(_folder, logSizeBytes: 0);
        var partition = Space.PartitionOf(Keys[0]);

        await store.ChangeRegisterAsync(Keys[0], _ => new(Record("v"), promised), None);
        Assert.Empty(await store.ReadListedRegistersAsync(partition));

        await store.ChangeAsync(Keys[0], _ => null, None);
        Assert.Equal([Keys[0]], await store.ReadListedRegistersAsync(partition));

        await store.ChangeRegisterAsync(Keys[0], _ => default, None);
        Assert.Empty(await store.ReadListedRegistersAsync(partition));
    }

    [Theory]
    [InlineData($"DELETE FROM summaries WHERE {OneKeySql}")]
    [InlineData($"UPDATE summaries SET digest = 1 WHERE {OneKeySql}")]
    [InlineData($"UPDATE summaries SET leaf = leaf + 1 WHERE {OneKeySql}")]
    [InlineData($"DELETE FROM due_keys WHERE {OneKeySql}")]
    [InlineData($"UPDATE due_keys SET at_ms = 1 WHERE {OneKeySql}")]
    [InlineData("DELETE FROM partition_totals WHERE partition = 1")]
    [InlineData("UPDATE partition_totals SET reapable = 0")]
    [InlineData($"DELETE FROM records WHERE {OneKeySql}; DELETE FROM live_keys WHERE {OneKeySql}")]
    [Trait("Tier", "CI")]
    public async Task Scrub_finds_an_index_that_differs_from_the_records_and_rebuilds_it(string sql)
    {
        await FillAsync();
        _folder.Execute(sql);
        await using var store = Open(_folder);

        Assert.Empty(await store.ScrubAsync(Space));

        await Poll.UntilAsync(() => store.RebuildStatus is null, () => store.RebuildStatus!);
        await store.AssertIndexIsRightAsync(Space, nowMs: 100);
    }

    [Fact]
    public async Task Scrub_corrects_the_tree_in_memory_after_a_lost_record_was_written_again()
    {
        await FillAsync();
        _folder.Execute($"DELETE FROM records WHERE {OneKeySql}");
        await using var store = Open(_folder, logSizeBytes: 0);
        await store.ChangeAsync(Keys[50], Write("repaired"), None);

        Assert.Empty(await store.ScrubAsync(Space));

        await store.AssertIndexIsRightAsync(Space, nowMs: 100);
    }

    [Fact]
    public async Task Write_that_meets_a_corrupt_summary_succeeds_and_starts_a_rebuild()
    {
        await FillAsync();
        _folder.Execute($"UPDATE summaries SET digest = 1 WHERE {OneKeySql}");
        await using var store = Open(_folder, logSizeBytes: 0);

        await store.ChangeAsync(Keys[50], _ => Tombstone(), None);

        await Poll.UntilAsync(() => store.RebuildStatus is null, () => store.RebuildStatus!);
        await store.AssertIndexIsRightAsync(Space);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Scrub_reports_a_corrupt_record_and_its_replacement_corrects_the_index(bool isRestored)
    {
        await FillAsync();
        _folder.Execute($"UPDATE records SET epoch = 9 WHERE {OneKeySql}");
        await using var store = Open(_folder);

        Assert.Equal([Keys[50]], await store.ScrubAsync(Space));
        Assert.True(await store.ReplaceCorruptAsync(Keys[50], isRestored ? Record("restored") : null, None));

        await store.AssertIndexIsRightAsync(Space, nowMs: 100);
        Assert.Empty(await store.ScrubAsync(Space));
        Assert.Null(store.RebuildStatus);
    }

    [Fact]
    public async Task Rejected_write_leaves_the_hash_trees_available_and_unchanged()
    {
        await FillAsync();
        var options = new SqliteStoreOptions { Folder = _folder.FullPath, MaxSizeBytes = new FileInfo(_folder.DatabasePath).Length };
        await using var store = SqliteStoreFactory.Open(options, Space, TimeProvider.System, NullLogger.Instance);

        await Assert.ThrowsAsync<StoreFullException>(() => store.ChangeAsync(Keys[0], Write(new('x', 500_000)), None).AsTask());

        await store.AssertIndexIsRightAsync(Space);
    }

    private static SqliteRecordStore Open(StoreFolder folder, int logSizeBytes = SmallLogSizeBytes) => SqliteStoreFactory.Open(
        new() { Folder = folder.FullPath, MaxLogSizeBytes = logSizeBytes, MaxCommitChanges = 32 },
        Space, TimeProvider.System, NullLogger.Instance);

    private static async Task ChangeAndCheckAsync(IRecordStore store, Random random)
    {
        for (var round = 0; round < 6; round++)
        {
            await ChangeAsync(store, random);
            await store.AssertIndexIsRightAsync(Space, nowMs: random.Next(25), leaves: (ulong)random.NextInt64() << random.Next(2));
        }
    }

    private static Task ChangeAsync(IRecordStore store, Random random) => Task.WhenAll(Enumerable.Range(0, 150).Select(_ =>
    {
        var record = random.Next(6) switch
        {
            0 => null,
            1 => Tombstone() with { ChangedAtMs = random.Next(5) },
            2 => Record("v"),
            _ => RecordWithExpiries([.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => (long)random.Next(20))])
                .DropExpiredValues(upToMs: random.Next(10)),
        };
        StoredRegister?[] registers = [null, RegisterStore.Encode(PaxosRegister.Empty), Register("unreadable")];
        var register = registers[random.Next(registers.Length)];
        var parts = random.Next(4);
        var key = Keys[random.Next(Keys.Count)];
        return store.ChangeRegisterAsync(key, held => new(parts == 0 ? held.Record : record, parts < 2 ? register : held.Register), None)
            .AsTask();
    }));

    private async Task FillAsync()
    {
        await using var store = Open(_folder);
        await store.ChangeAllAsync(Keys, _ => RecordWithExpiries(50));
    }
}
