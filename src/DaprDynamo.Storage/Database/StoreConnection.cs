using Microsoft.Data.Sqlite;

namespace DaprDynamo.Storage.Database;

/// <summary>
/// A connection that owns its reusable statements. It finalizes them before it closes, because SQLite keeps the file open while a
/// statement exists. Not thread-safe.
/// </summary>
internal sealed class StoreConnection(string connectionString) : SqliteConnection(connectionString)
{
    private readonly List<IDisposable> _owned = [];

    /// <summary>Creates a statement that lasts until the connection closes. For a single use, construct and dispose of one.</summary>
    public SqliteStatement Prepare(string sql) => Own(new SqliteStatement(this, sql));

    /// <summary>Disposes of <paramref name="resource"/> before the connection closes.</summary>
    public T Own<T>(T resource)
        where T : IDisposable
    {
        _owned.Add(resource);
        return resource;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _owned.ForEach(static resource => resource.Dispose());
        }

        base.Dispose(disposing);
    }
}
