using DaprDynamo.Portal.History;
using Microsoft.Data.Sqlite;
using Xunit;

namespace DaprDynamo.Portal.Tests.History;

/// <summary>Tests where history is kept, and that no fault of its file stops the portal.</summary>
public sealed class HistoryFileTests : IDisposable
{
    private readonly HistoryRig _rig = new();

    public void Dispose() => _rig.Dispose();

    [Fact]
    public async Task Only_the_owner_can_read_the_files()
    {
        await _rig.SaveAfterAsync(TimeSpan.Zero);

        Assert.Equal(new HistoryRetention(TimeSpan.FromDays(1), IsOnDisk: true), _rig.History.Retention);
        foreach (var file in Directory.GetFiles(_rig.Options.DataDirectory))
        {
            const UnixFileMode ownerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
            Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(file) == ownerOnly, file);
        }
    }

    [Fact]
    public async Task Second_portal_on_the_same_folder_keeps_its_history_in_memory()
    {
        using var second = _rig.Open(_rig.Options);
        await second.SaveAsync(_rig.Snapshot);

        Assert.False(second.Retention.IsOnDisk);
        Assert.Contains("another portal", second.Retention.StorageSummary, StringComparison.Ordinal);
        Assert.NotNull(second.Oldest);
        Assert.Null(_rig.History.Oldest);
    }

    [Fact]
    public async Task History_is_kept_in_memory_if_the_folder_cannot_be_created()
    {
        using var history = _rig.Open(_rig.Options with { DataDirectory = Path.Combine(_rig.FilePath, "below-a-file") });
        await history.SaveAsync(_rig.Snapshot);

        Assert.Contains("in memory only", history.Retention.StorageSummary, StringComparison.Ordinal);
        Assert.NotNull(await history.ReadSnapshotAsync(_rig.Clock.Now, CancellationToken.None));
    }

    [Fact]
    public async Task Zero_hours_deletes_the_file_and_keeps_history_in_memory()
    {
        _rig.Options = _rig.Options with { HistoryHours = 0 };
        await _rig.RestartAsync();
        await _rig.SaveAfterAsync(TimeSpan.Zero);

        Assert.Equal(new HistoryRetention(TimeSpan.FromDays(1), IsOnDisk: false), _rig.History.Retention);
        Assert.Equal(0, _rig.DiskSizeBytes);
        Assert.NotNull(_rig.History.Oldest);
    }

    [Fact]
    public async Task Shorter_retention_removes_older_entries_from_the_file()
    {
        var traceId = _rig.AddRequest(503);
        _rig.Options = _rig.Options with { HistoryHours = 1 };
        await _rig.RestartAsync(() => _rig.Clock.Advance(TimeSpan.FromMinutes(61)));

        Assert.Empty(await _rig.FindAsync(traceId));
        await _rig.RestartAsync(() => Assert.DoesNotContain(traceId, File.ReadAllText(_rig.FilePath), StringComparison.Ordinal));
    }

    // The first case destroys the header. The second leaves the schema intact, so that only a later query fails.
    [Theory]
    [InlineData(0)]
    [InlineData(8192)]
    public async Task Corrupt_file_is_replaced(int intactBytes)
    {
        _rig.AddRequest(503);
        await _rig.RestartAsync(() =>
        {
            var content = File.ReadAllBytes(_rig.FilePath);
            content.AsSpan(intactBytes).Fill(0x5A);
            File.WriteAllBytes(_rig.FilePath, content);
        });
        Assert.Empty(await _rig.ReadAllTracesAsync());
        Assert.Contains("corrupt", _rig.History.Retention.Problem, StringComparison.Ordinal);

        var traceId = _rig.AddRequest(503);
        await _rig.RestartAsync();

        Assert.Single(await _rig.FindAsync(traceId));
        Assert.Null(_rig.History.Retention.Problem);
    }

    [Fact]
    public async Task Corrupt_entry_does_not_hide_the_others()
    {
        var corruptId = _rig.AddRequest(503);
        var intactId = _rig.AddRequest(503);
        await _rig.RestartAsync(() => Execute($"UPDATE entries SET body = x'00112233' WHERE trace_id = '{corruptId}'"));

        Assert.Equal(intactId, Assert.Single(await _rig.ReadAllTracesAsync()).TraceId);
    }

    [Fact]
    public async Task File_of_a_later_release_is_left_unchanged()
    {
        byte[] content = [];
        await _rig.RestartAsync(() =>
        {
            Execute($"PRAGMA user_version = {EntryTable.SchemaVersion + 1}");
            content = File.ReadAllBytes(_rig.FilePath);
        });
        await _rig.SaveAfterAsync(TimeSpan.FromDays(2));

        Assert.False(_rig.History.Retention.IsOnDisk);
        Assert.Contains("later release", _rig.History.Retention.Problem, StringComparison.Ordinal);
        Assert.Equal(content, await File.ReadAllBytesAsync(_rig.FilePath));
    }

    // SQLite reports its size limit with the same error as a full disk.
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Full_database_counts_drops_stays_readable_and_recovers()
    {
        using var rig = new HistoryRig(historyHours: 0);
        var database = rig.History.Database;
        await rig.SaveAfterAsync(TimeSpan.Zero);
        await database.WriteAsync(table =>
        {
            var spareBytes = EntryQuota.MaxDatabaseSizeBytes(isOnDisk: false) - table.SizeBytes;
            table.Put(new NewEntry((EntryKind)99, rig.Clock.Now, new byte[spareBytes - 100_000]) { Identities = [1] }, rig.Clock.Now);
        });
        rig.Stores.Traces.Add("node-1", Enumerable.Range(0, 250).Select(_ => rig.NewRequest(503)).ToList());
        await rig.SaveAfterAsync(TimeSpan.Zero);

        Assert.Equal(250, rig.History.Retention.DroppedRecords);
        Assert.Contains("disk is full", rig.History.Retention.Problem, StringComparison.Ordinal);
        Assert.NotNull(await rig.History.ReadSnapshotAsync(rig.Clock.Now, CancellationToken.None));

        // A small entry still fits, which does not mean that the problem is solved.
        rig.AddRequest(503);
        await rig.SaveAfterAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(250, rig.History.Retention.DroppedRecords);
        Assert.NotNull(rig.History.Retention.Problem);

        await database.WriteAsync(table => table.DeleteByIdentity(1));
        await rig.SaveAfterAsync(TimeSpan.FromMinutes(1));
        Assert.Null(rig.History.Retention.Problem);
    }

    private void Execute(string sql)
    {
        using var connection = new SqliteConnection($"Data Source={_rig.FilePath};Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        command.ExecuteNonQuery();
    }
}
