using Microsoft.Data.Sqlite;

namespace DaprDynamo.Tests.Storage;

/// <summary>A data directory of its own for one test, deleted with all that is in it.</summary>
internal sealed class StoreFolder : IDisposable
{
    public string FullPath { get; } = Directory.CreateTempSubdirectory("daprdynamo-store-").FullName;

    public string DatabasePath => Path.Combine(FullPath, "store.db");

    /// <summary>What a store that is open would leave behind if its process were killed now.</summary>
    public StoreFolder CopyAfterKill()
    {
        var copy = new StoreFolder();
        // The lock file is locked, and SQLite makes its index anew.
        foreach (var path in Directory.GetFiles(FullPath).Where(path => Path.GetExtension(path) is not ".lock" and not ".db-shm"))
        {
            File.Copy(path, Path.Combine(copy.FullPath, Path.GetFileName(path)));
        }

        return copy;
    }

    /// <summary>Runs SQL on the database file, bypassing the store.</summary>
    /// <returns>The number of changed rows.</returns>
    public int Execute(string sql)
    {
        using var connection = new SqliteConnection($"Data Source={DatabasePath};Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
#pragma warning disable CA2100 // The statements are constants of the tests.
        command.CommandText = sql;
#pragma warning restore CA2100
        return command.ExecuteNonQuery();
    }

    public void Dispose() => Directory.Delete(FullPath, recursive: true);
}
