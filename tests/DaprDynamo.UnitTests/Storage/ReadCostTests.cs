using System.Globalization;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Listing;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.UnitTests.Storage.StoreKeys;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Limits the bytes that lookups and listings read from the database, which must not depend on the neighbouring keys.</summary>
public sealed class ReadCostTests : IDisposable
{
    private const int LargeSizeBytes = 100_000;

    // Enough to descend two B-trees, but far less than one large value.
    private const int BudgetBytes = 6 * 4096;

    private static readonly PartitionSpace Space = new(16);
    private static readonly CancellationToken None = CancellationToken.None;

    private readonly StoreFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "CI")]
    public async Task Lookups_and_listings_do_not_read_neighbouring_large_values(bool isMigrated)
    {
        Needs.Linux("it reads the I/O counters of a thread");
        var large = new string('x', LargeSizeBytes);
        await using (var store = await OpenAsync(TimeProvider.System))
        {
            await store.ChangeAllAsync(Numbered("a/", 10), Write("v"));
            await Task.WhenAll(Numbered("m/", 40).SelectMany(key => new Task[]
            {
                store.ChangeRegisterAsync(key, _ => new(Record(large), Register(large)), None).AsTask(),
                store.ChangeHintAsync("node-2", key, Write(large), None).AsTask(),
            }));
        }

        if (isMigrated)
        {
            _folder.Execute(EarlierStoreFormats.RevertSql(5));
            await using var store = await OpenAsync(TimeProvider.System);
            await Poll.UntilAsync(() => store.RebuildStatus is null, () => store.RebuildStatus!);
        }

        AssertReadsAtMost(BudgetBytes, session => Assert.Equal(10, List(session, "a/").Keys.Count));
        AssertReadsAtMost(BudgetBytes, session => Assert.Equal(10, List(session, "m/").Keys.Count));
        AssertReadsAtMost(BudgetBytes, session => Assert.Null(session.Records.Find(Key("m/absent"))));
        AssertReadsAtMost(BudgetBytes, session => Assert.Null(session.Registers.Find(Key("m/absent"))));
        AssertReadsAtMost(BudgetBytes, session => Assert.Equal(1, session.Records.SiblingCountOf(Key("m/00039"))));
        AssertReadsAtMost(BudgetBytes, session => Assert.Equal(LargeSizeBytes, session.Records.FindUpTo(Key("m/00039"), 1000)?.SizeBytes));
        AssertReadsAtMost(LargeSizeBytes + (2 * BudgetBytes), session => Assert.Equal(large, Value(session.Records.Find(Key("m/00039")))));
        AssertReadsAtMost(LargeSizeBytes + (2 * BudgetBytes), session => Assert.Equal(large, Text(session.Registers.Find(Key("m/00039")))));
        if (!isMigrated)
        {
            // Hints are not migrated, because they are deleted as soon as they have been delivered.
            AssertReadsAtMost(
                LargeSizeBytes + (2 * BudgetBytes),
                session => Assert.Equal(large, Value(session.Hints.Find("node-2", Key("m/00039"))?.Record)));
        }
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Listing_does_not_read_tombstones()
    {
        Needs.Linux("it reads the I/O counters of a thread");
        await using (var store = await OpenAsync(TimeProvider.System))
        {
            await store.ChangeAllAsync(Numbered("q/", 10_000), _ => Tombstone());
            await store.ChangeAllAsync(Numbered("q/z", 10), Write("v"));
            Assert.Equal(0, (await store.ScanKeysAsync(Query(Space, 10, "q/"), None)).SkippedCount);
        }

        AssertReadsAtMost(BudgetBytes, session => Assert.Equal(10, List(session, "q/").Keys.Count));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Start_repair_and_expiry_read_only_their_part_of_the_index()
    {
        Needs.Linux("it reads the I/O counters of a thread");
        await using (var store = await OpenAsync(TimeProvider.System))
        {
            await store.ChangeAllAsync(Numbered("large/", 100), Write(new string('x', LargeSizeBytes)));
            await store.ChangeAllAsync(Numbered("session/", 20_000), _ => RecordWithExpiries(9_000));
            await store.ChangeAsync(Key("due"), _ => RecordWithExpiries(1_000), None);
        }

        var partition = Space.PartitionOf(Key("due"));
        var expiries = new DueQuery(partition, DueKind.Expiry, FromMs: 0, ToMs: 1_000);
        AssertReadsAtMost(BudgetBytes, session => Assert.NotNull(session.Totals.Find(partition)));
        AssertReadsAtMost(BudgetBytes, session => Assert.InRange(session.Summaries.Enumerate(partition, leaves: 1, null).Count(), 5, 50));
        AssertReadsAtMost(BudgetBytes, session => Assert.Equal(Key("due"), session.DueKeys.EnumerateFrom(expiries).First().Key));
    }

    [Fact]
    public async Task Listing_stops_skipping_deleted_keys_before_the_log_is_flushed()
    {
        await using (var filled = await OpenAsync(TimeProvider.System))
        {
            await filled.ChangeAllAsync(Numbered("q/", 1001), Write("v"));
        }

        // The fake clock never advances, so the deletes stay in the memtable.
        await using var store = await OpenAsync(new FakeTimeProvider());
        await store.ChangeAllAsync(Numbered("q/", 1000), _ => Tombstone());
        var first = await store.ScanKeysAsync(Query(Space, 1), None);

        // This write completes after the removal from the index, which the scan has queued for the same writer thread.
        await store.WriteMetadataAsync("name", new byte[1], None);
        var second = await store.ScanKeysAsync(Query(Space, 1), None);

        Assert.Equal((1000, 0), (first.SkippedCount, second.SkippedCount));
        Assert.Equal(Key("q/01000"), Assert.Single(second.Keys).Key);
    }

    private static KeyScan List(ReadSession session, string prefix) =>
        KeyScanner.Scan(Query(Space, 10, prefix), Space, session.LiveKeys.Enumerate(new(Key(prefix))));

    private static long ReadThreadInputBytes() =>
        long.Parse(File.ReadLines("/proc/thread-self/io").First().Split(' ')[1], CultureInfo.InvariantCulture);

    /// <summary>Runs a read on a connection with an empty page cache, and checks how many bytes it reads from files.</summary>
    private void AssertReadsAtMost(long maxSizeBytes, Action<ReadSession> read)
    {
        var file = new SqliteFile(new SqliteStoreOptions { Folder = _folder.FullPath });

        // Read once without measuring, because loading assemblies also reads files.
        Measure();
        Assert.InRange(Measure(), 4096, maxSizeBytes);

        long Measure()
        {
            using var session = new ReadSession(file.OpenReader(), Space, file.ExceptionFactory);
            session.Metadata.Find("loads the schema");
            var before = ReadThreadInputBytes();
            read(session);
            return ReadThreadInputBytes() - before;
        }
    }

    private Task<SqliteRecordStore> OpenAsync(TimeProvider time) => SqliteRecordStore.OpenAsync(
        new SqliteStoreOptions { Folder = _folder.FullPath, ReadConnections = 1 }, Space, time, NullLogger.Instance, None);
}
