namespace DaprDynamo.UnitTests.Storage;

/// <summary>
/// Runs the SQLite store's tests without a write-ahead log. Each change goes directly to the database, as it does on a nearly full disk.
/// </summary>
public sealed class NoLogStoreTests : SqliteRecordStoreTests
{
    protected override int MaxLogSizeBytes => 0;
}
