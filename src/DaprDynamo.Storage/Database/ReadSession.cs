using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Database;

/// <summary>A read-only connection and its prepared statements. Not thread-safe.</summary>
internal sealed class ReadSession(StoreConnection connection, PartitionSpace space, StoreExceptionFactory exceptions) : IDisposable
{
    public SnapshotHolder Snapshot { get; } = new(connection);

    public RecordTable Records { get; } = new(connection, space, exceptions);

    public LiveKeyTable LiveKeys { get; } = new(connection);

    public ValueIndexTable ValueIndexes { get; } = new(connection);

    public TermTable Terms { get; } = new(connection);

    public RecordKeyMerger RecordKeys { get; } = new(connection, space);

    public RegisterTable Registers { get; } = new(connection, space);

    public ReceiptTable Receipts { get; } = new(connection);

    public HintTable Hints { get; } = new(connection, exceptions);

    public MetadataTable Metadata { get; } = new(connection, exceptions);

    public SummaryTable Summaries { get; } = new(connection, space);

    public DueKeyTable DueKeys { get; } = new(connection, space);

    public PartitionTotalsTable Totals { get; } = new(connection);

    /// <summary>Runs SQLite's integrity check on the tables of the key index, which reads all of them.</summary>
    public List<string> ListIndexTablesWithCorruptPages() =>
        IntegrityCheck.ListIndexTables(connection).FindAll(table => IntegrityCheck.FindFault(connection, table) is not null);

    public void Dispose() => connection.Dispose();
}
