using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.Storage.Log;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage.Log;

/// <summary>Tests the write-ahead log when the disk fails its writes or syncs, or when the database is locked against a flush.</summary>
public sealed class LogFaultTests : IDisposable
{
    private static readonly CancellationToken None = CancellationToken.None;

    private readonly StoreFolder _folder = new();
    private readonly List<string> _calls = [];
    private bool _readsFail;
    private bool _writesFail;
    private IOException? _syncError;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Store_rejects_changes_after_a_failed_sync_until_it_is_reopened()
    {
        await using (var store = Open())
        {
            await store.ChangeAsync(Key("k"), Write("before"), None);
            _syncError = new("Input/output error");
            await Assert.ThrowsAsync<StoreCorruptException>(() => store.ChangeAsync(Key("k"), Write("lost"), None).AsTask());
            _syncError = null;

            var error = await Assert.ThrowsAsync<StoreCorruptException>(() => store.ChangeAsync(Key("k"), Write("after"), None).AsTask());

            Assert.Contains("Check the disk, then restart the node", error.Message, StringComparison.Ordinal);
            Assert.Equal(error.Message, store.PermanentFailureReason);
            Assert.Equal("before", Value(await store.ReadAsync(Key("k"), None)));
        }

        await using var again = Open();
        Assert.Equal("before", Value(await again.ReadAsync(Key("k"), None)));
        Assert.Equal(2ul, Counter(await again.ChangeAsync(Key("k"), Write("after"), None)));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task Write_survives_a_crash_even_if_syncing_the_log_fails_with_a_full_disk(int before)
    {
        await using var store = Open();
        await ChangeAsync(store, before);
        _syncError = NoSpace();
        await ChangeAsync(store, 2);
        using (var killed = _folder.CopyAfterKill())
        {
            _syncError = null;
            await using var again = Open(killed);
            Assert.Equal((ulong)before + 2, Counter(await again.ReadAsync(Key("k"), None)));
        }

        await ChangeAsync(store, 2);
        using var later = _folder.CopyAfterKill();
        await using var last = Open(later);
        Assert.Equal((ulong)before + 4, Counter(await last.ReadAsync(Key("k"), None)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Crash_recovery_does_not_replay_a_rejected_write_over_a_later_write()
    {
        await using var store = Open();
        await ChangeAsync(store, 1);
        _syncError = NoSpace();
        using (LockDatabase())
        {
            await Assert.ThrowsAsync<StoreBusyException>(() => store.ChangeAsync(Key("k"), Write("refused"), None).AsTask());
            _syncError = null;
            await store.ChangeAsync(Key("k"), Write("later"), None);
        }

        using var killed = _folder.CopyAfterKill();
        await using var again = Open(killed);
        Assert.Equal("later", Value(await again.ReadAsync(Key("k"), None)));
    }

    [Fact]
    public async Task Opening_a_store_syncs_its_write_ahead_logs_before_reading_them()
    {
        await using var store = Open();
        await ChangeAsync(store, 1);
        using var killed = _folder.CopyAfterKill();
        _calls.Clear();

        await using var again = Open(killed);

        Assert.Equal(["sync", "sync", "read", "read"], _calls);
    }

    [Fact]
    public async Task Store_fails_to_open_when_its_write_ahead_log_is_unreadable()
    {
        await using var store = Open();
        await store.ChangeAsync(Key("k"), Write("v"), None);
        using var killed = _folder.CopyAfterKill();
        _readsFail = true;

        var error = Assert.Throws<StoreCorruptException>(() => Open(killed));

        Assert.Contains("Input/output error", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("delete", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Write_is_still_stored_when_the_write_ahead_log_cannot_be_written()
    {
        await using (var store = Open())
        {
            await store.ChangeAsync(Key("k"), Write("1"), None);
            _writesFail = true;
            await store.ChangeAsync(Key("k"), Write("2"), None);
            _writesFail = false;
            await store.ChangeAsync(Key("k"), Write("3"), None);
        }

        await using var again = Open();
        Assert.Equal(3ul, Counter(await again.ReadAsync(Key("k"), None)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Locked_database_blocks_writes_only_when_both_write_ahead_logs_are_full()
    {
        await using var store = Open();
        await store.ChangeAsync(Key("first"), Write("v"), None);
        using var locked = LockDatabase();
        var value = new string('x', 1000);
        var written = 0;
        var rejection = await Assert.ThrowsAsync<StoreBusyException>(async () =>
        {
            for (; written < 100; written++)
            {
                await store.ChangeAsync(Key($"k{written}"), Write(value), None);
            }
        });
        Assert.Contains("locked by another program", rejection.Message, StringComparison.Ordinal);
        // Expect 10 to 16 successful writes, which is what fits into the two write-ahead log files together.
        Assert.InRange(written, 10, 16);
        Assert.Equal(value, Value(await store.ReadAsync(Key($"k{written - 1}"), None)));

        locked.Dispose();
        await store.ChangeAsync(Key("last"), Write("v"), None);
        Assert.Equal(written + 2, (await store.ReadPageAsync(0, null, 100, None)).Count);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task First_write_fails_while_the_database_is_locked_and_succeeds_afterwards()
    {
        await using var store = Open();
        using (LockDatabase())
        {
            await Assert.ThrowsAsync<StoreBusyException>(() => store.ChangeAsync(Key("k"), Write("v"), None).AsTask());
        }

        await store.ChangeAsync(Key("k"), Write("v"), None);

        using var killed = _folder.CopyAfterKill();
        await using var again = Open(killed);
        Assert.Equal("v", Value(await again.ReadAsync(Key("k"), None)));
    }

    /// <summary>Locks the database as an external database tool would, until the returned connection is disposed.</summary>
    private SqliteConnection LockDatabase()
    {
        var other = new SqliteConnection($"Data Source={_folder.DatabasePath};Pooling=False");
        other.Open();
        using var command = other.CreateCommand();
        command.CommandText = "BEGIN IMMEDIATE";
        command.ExecuteNonQuery();
        return other;
    }

    private static IOException NoSpace() => new("No space left on device", OperatingSystem.IsWindows() ? unchecked((int)0x80070070) : 28);

    private static async Task ChangeAsync(SqliteRecordStore store, int times)
    {
        for (var i = 0; i < times; i++)
        {
            await store.ChangeAsync(Key("k"), Write("v"), None);
        }
    }

    private SqliteRecordStore Open(StoreFolder? folder = null) => SqliteStoreFactory.Open(
        new SqliteStoreOptions { Folder = (folder ?? _folder).FullPath, ReadConnections = 1, MaxLogSizeBytes = 16 * 1024 },
        OnePartition, TimeProvider.System, NullLogger.Instance, path => new FailingFile(this, LogFile.Open(path)));

    private sealed class FailingFile(LogFaultTests disk, LogFile file) : ILogFile
    {
        public long SizeBytes => file.SizeBytes;

        public byte[] Read()
        {
            disk._calls.Add("read");
            FailIf(disk._readsFail);
            return file.Read();
        }

        public void Write(ReadOnlySpan<byte> bytes, long offset)
        {
            // When simulating a failure, write half of the bytes, because a real failed write may be partial.
            file.Write(disk._writesFail ? bytes[..(bytes.Length / 2)] : bytes, offset);
            FailIf(disk._writesFail);
        }

        public void Sync()
        {
            disk._calls.Add("sync");
            if (disk._syncError is not null)
            {
                throw disk._syncError;
            }

            file.Sync();
        }

        public void Dispose() => file.Dispose();

        private static void FailIf(bool fails)
        {
            if (fails)
            {
                throw new IOException("Input/output error");
            }
        }
    }
}
