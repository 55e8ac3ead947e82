using Microsoft.Data.Sqlite;
using Xunit;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>A temporary data directory for one test. Disposing it deletes the directory and its contents.</summary>
internal sealed class StoreFolder : IDisposable
{
    public string FullPath { get; } = Directory.CreateTempSubdirectory("daprdynamo-store-").FullName;

    public string DatabasePath => Path.Combine(FullPath, "store.db");

    /// <summary>Copies the folder of an open store as it would be left if the process were killed now.</summary>
    public StoreFolder CopyAfterKill()
    {
        var copy = new StoreFolder();
        // Skip the lock file, which cannot be read while it is held, and the shared-memory index, which SQLite rebuilds.
        foreach (var path in Directory.GetFiles(FullPath).Where(path => Path.GetExtension(path) is not ".lock" and not ".db-shm"))
        {
            File.Copy(path, Path.Combine(copy.FullPath, Path.GetFileName(path)));
        }

        return copy;
    }

    /// <summary>Runs SQL on the database file, bypassing the store.</summary>
    /// <returns>The number of changed rows.</returns>
    public int Execute(string sql) => Run(sql, static command => command.ExecuteNonQuery());

    /// <summary>Runs a query that yields one number on the database file, bypassing the store.</summary>
    public long ReadNumber(string sql) => Run(sql, static command => (long)command.ExecuteScalar()!);

    /// <summary>Fills each page of the closed database that a predicate selects with garbage.</summary>
    public void OverwritePages(Func<byte[], bool> isSelected)
    {
        var pages = File.ReadAllBytes(DatabasePath).Chunk(4096).ToList();
        var selected = pages.Where(isSelected).ToList();
        Assert.NotEmpty(selected);
        selected.ForEach(page => Array.Fill(page, (byte)0xA5));
        File.WriteAllBytes(DatabasePath, pages.SelectMany(page => page).ToArray());
    }

    public void Dispose() => Directory.Delete(FullPath, recursive: true);

    private T Run<T>(string sql, Func<SqliteCommand, T> execute)
    {
        using var connection = new SqliteConnection($"Data Source={DatabasePath};Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
#pragma warning disable CA2100 // The statements are constants of the tests.
        command.CommandText = sql;
#pragma warning restore CA2100
        return execute(command);
    }
}
