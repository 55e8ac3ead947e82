using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Commits;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.Storage.Database;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Tests what a database transaction commits after one of its operations fails.</summary>
public sealed class WriteSessionTests : IDisposable
{
    private const int MaxSizeBytes = 512 * 1024;

    private static readonly PartitionSpace Space = new(16);

    private readonly StoreFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Operation_that_fails_after_changing_a_row_is_rolled_back()
    {
        await using (var writer = CreateWriter())
        {
            var failing = writer.WriteAsync(
                session =>
                {
                    session.WriteMetadata("first half", [1]);
                    RunOutOfMemory(session);
                },
                CancellationToken.None);
            writer.Start("writer");

            await Assert.ThrowsAsync<InsufficientMemoryException>(() => failing);
        }

        Assert.Equal(0, _folder.Execute("DELETE FROM metadata"));
    }

    [Fact]
    public async Task Operation_that_fails_before_changing_a_row_does_not_fail_the_others()
    {
        await using (var writer = CreateWriter())
        {
            var earlier = writer.WriteAsync(static session => session.WriteMetadata("earlier", [1]), CancellationToken.None);
            var failing = writer.WriteAsync(RunOutOfMemory, CancellationToken.None);
            writer.Start("writer");

            await earlier;
            await Assert.ThrowsAsync<InsufficientMemoryException>(() => failing);
        }

        Assert.Equal(1, _folder.Execute("DELETE FROM metadata"));
    }

    [Fact]
    public async Task Hint_that_does_not_fit_fails_no_other_operation()
    {
        await using var writer = CreateWriter();
        var kept = ChangeHintAsync("kept", Write("v"));
        var removed = ChangeHintAsync("removed", Write("v"));
        var large = ChangeHintAsync("large", Write(new string('x', MaxSizeBytes)));
        var removal = ChangeHintAsync("removed", _ => null);
        writer.Start("writer");

        await Task.WhenAll(kept, removed, removal);
        await Assert.ThrowsAsync<StoreFullException>(() => large);
        Assert.Equal(1, writer.Session.CommittedHintCounts.Total);

        Task ChangeHintAsync(string key, RecordChange change) =>
            writer.WriteAsync(session => session.ChangeHint("node-2", Key(key), change), CancellationToken.None);
    }

    [Fact]
    public async Task Operation_that_lacks_only_the_space_of_the_log_succeeds_after_its_truncation()
    {
        await using var writer = CreateWriter();
        writer.Start("writer");

        await writer.WriteAsync(
            session =>
            {
                if (new FileInfo(_folder.DatabasePath + "-wal").Length > 0)
                {
                    throw new SqliteException("The disk is full.", SQLitePCL.raw.SQLITE_FULL);
                }

                session.WriteMetadata("name", [1]);
            },
            CancellationToken.None);

        Assert.Equal(1, writer.CommitCount);
    }

    private static void RunOutOfMemory(WriteSession session) => throw new InsufficientMemoryException();

    /// <summary>Creates a writer that is not started, so that the operations which a test queues share one transaction.</summary>
    private GroupCommitWriter<WriteSession> CreateWriter()
    {
        var options = new SqliteStoreOptions { Folder = _folder.FullPath, MaxSizeBytes = MaxSizeBytes };
        var file = new SqliteFile(options);
        var connection = file.OpenWriter();
        SqliteSchema.Create(connection, Space, generation: 1);
        var records = SqliteSchema.ReadRecordCounts(connection, file.ExceptionFactory);
        var hints = SqliteSchema.ReadHintCounts(connection, file.ExceptionFactory);
        var session = new WriteSession(connection, Space, file, records, hints, NullLogger.Instance);
        return new("test", session, options, TimeProvider.System, NullLogger.Instance);
    }
}
