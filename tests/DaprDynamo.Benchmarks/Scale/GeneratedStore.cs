using System.Text;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Storage;
using DaprDynamo.TestKit.Processes;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Scale;

/// <summary>Writes many keys straight into a data directory, which is far faster than sending them to a cluster.</summary>
internal static class GeneratedStore
{
    public const int Partitions = 256;

    private const int KeysPerBatch = 4000;

    /// <summary>Generates a store unless the folder has one. Every tenth value expires, on a day that no run reaches.</summary>
    public static async Task CreateAsync(string folder, int keys, int valueSizeBytes)
    {
        var completeMarker = Path.Combine(folder, "complete");
        if (File.Exists(completeMarker))
        {
            return;
        }

        var value = Encoding.UTF8.GetBytes('"' + new string('v', valueSizeBytes - 2) + '"');
        var now = DateTimeOffset.UtcNow;
        await using (var store = await SqliteRecordStore.OpenAsync(
            new() { Folder = folder, MaxLogSizeBytes = 512 << 20, MaxCommitChanges = KeysPerBatch, MaxCacheSizeBytes = 0 },
            new(Partitions), TimeProvider.System, NullLogger.Instance, CancellationToken.None))
        {
            foreach (var batch in Enumerable.Range(0, keys).Chunk(KeysPerBatch))
            {
                await Task.WhenAll(batch.Select(number =>
                    store.ChangeAsync(Key.FromText(Invariant($"generated/{number:D9}")), _ => RecordOf(number), default).AsTask()));
            }
        }

        await File.WriteAllTextAsync(completeMarker, "");

        StoredRecord RecordOf(int number)
        {
            var expiresAtMs = number % 10 == 0 ? now.AddYears(5).ToUnixTimeMilliseconds() + number : 0;
            var sibling = new Sibling(new Dot(new("generator", 1, (ulong)number + 1), 1), value) { ExpiresAtMs = expiresAtMs };
            return new(DottedVersionVectorSet.FromParts(VersionVector.Of(sibling.Dot), [sibling]), 0, now.ToUnixTimeMilliseconds());
        }
    }

    /// <summary>Gives a stopped node the generated records. The node keeps its identity.</summary>
    public static void CopyTo(NodeProcess node, string folder)
    {
        var path = Path.Combine(node.DataDirectory, "store.db");
        File.Move(path, path + ".own");
        File.Copy(Path.Combine(folder, "store.db"), path);
        using var connection = new SqliteConnection($"Data Source={path};Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
        command.Parameters.AddWithValue("own", path + ".own");
        command.CommandText = """
            ATTACH $own AS own;
            INSERT INTO metadata SELECT * FROM own.metadata;
            UPDATE facts SET value = (SELECT value FROM own.facts WHERE name = 'generation') WHERE name = 'generation';
            """;
        command.ExecuteNonQuery();
    }
}
