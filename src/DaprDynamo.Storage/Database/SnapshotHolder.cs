namespace DaprDynamo.Storage.Database;

/// <summary>
/// Keeps a connection's read transaction open, which SQLite does while any statement is open. Holds that may be nested need separate
/// holders, because a holder's next hold ends its previous one. Not thread-safe.
/// </summary>
internal sealed class SnapshotHolder(StoreConnection connection)
{
    private readonly SqliteStatement _select = connection.Prepare("SELECT 1 FROM facts");

    /// <summary>Makes all reads of the connection see the same state of the database, until the result is disposed of.</summary>
    public SqliteRows Hold()
    {
        var rows = _select.Read();
        rows.Read();
        return rows;
    }
}
