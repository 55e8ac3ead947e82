using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Storage.Database;

/// <summary>Reads the columns that a listing returns, which the records table and the key index have in common.</summary>
internal static class ListedKeyRow
{
    /// <summary>The columns. A query selects one other column before them.</summary>
    public const string ColumnsSql = "key, siblings, values_size_bytes, changed_at_ms, expires_at_ms";

    /// <summary>Reads the current row, whose key the caller has already read.</summary>
    public static ListedKey Read(SqliteRows row, Key key) =>
        new(key, (int)row.Integer(2), row.Integer(3), row.Integer(4)) { ExpiresAtMs = row.Integer(5) };
}
