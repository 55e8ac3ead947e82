using DaprDynamo.Core.Ring;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>A read-only connection and its prepared statements. Not thread-safe.</summary>
internal sealed class ReadSession(SqliteConnection connection, PartitionSpace space, StoreExceptionFactory exceptions) : IDisposable
{
    public RecordTable Records { get; } = new(connection, space, exceptions);

    public LiveKeyTable LiveKeys { get; } = new(connection);

    public RecordKeyMerger RecordKeys { get; } = new(connection, space);

    public RegisterTable Registers { get; } = new(connection, space);

    public ReceiptTable Receipts { get; } = new(connection);

    public HintTable Hints { get; } = new(connection, exceptions);

    public MetadataTable Metadata { get; } = new(connection, exceptions);

    public void Dispose()
    {
        Records.Dispose();
        LiveKeys.Dispose();
        RecordKeys.Dispose();
        Registers.Dispose();
        Receipts.Dispose();
        Hints.Dispose();
        Metadata.Dispose();
        connection.Dispose();
    }
}
