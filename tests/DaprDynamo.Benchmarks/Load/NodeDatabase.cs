using DaprDynamo.TestKit.Processes;
using Microsoft.Data.Sqlite;

namespace DaprDynamo.Benchmarks.Load;

/// <summary>Reads a node's database file, even while the node runs. The results lack what is only in its write-ahead log so far.</summary>
internal static class NodeDatabase
{
    public static long CountRows(NodeProcess node, string table) => ReadNumber(node, $"SELECT count(*) FROM {table}");

    /// <summary>Reads the size of the file without its free pages, in bytes.</summary>
    public static long ReadUsedSizeBytes(NodeProcess node) => ReadNumber(
        node, "SELECT (page_count - freelist_count) * page_size FROM pragma_page_count, pragma_freelist_count, pragma_page_size");

    private static long ReadNumber(NodeProcess node, string sql)
    {
        using var database = new SqliteConnection(
            $"Data Source={Path.Combine(node.DataDirectory, "store.db")};Mode=ReadOnly;Pooling=False");
        database.Open();
        using var query = database.CreateCommand();
#pragma warning disable CA2100 // The statements are constants of the benchmarks.
        query.CommandText = sql;
#pragma warning restore CA2100
        return (long)query.ExecuteScalar()!;
    }
}
