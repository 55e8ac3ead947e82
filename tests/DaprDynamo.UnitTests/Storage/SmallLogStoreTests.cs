namespace DaprDynamo.UnitTests.Storage;

/// <summary>
/// Runs the SQLite store's tests with a write-ahead log that fills up every few changes, so that most reads must merge data from the log
/// and the database.
/// </summary>
public sealed class SmallLogStoreTests : SqliteRecordStoreTests
{
    protected override int MaxLogSizeBytes => 4 * 1024;
}
