using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.History;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Microsoft.Data.Sqlite;
using Xunit;

namespace DaprDynamo.Portal.Tests.History;

/// <summary>The history that an earlier release's portal stored, while one of its three nodes stopped, is fully readable.</summary>
public sealed class ReleasedHistoryTests
{
    public static TheoryData<string> Versions => [.. Release.Since("0.3.0").Select(release => release.Version)];

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task History_of_an_earlier_release_loses_no_entry_or_value(string version)
    {
        using var folder = new TempFolder();
        folder.Unpack(Release.Of(version).PathOfFixture("history.tar.gz"));
        var (storedCount, end) = ReadCountAndEnd(folder);
        var start = end.AddMinutes(-20);
        using var rig = new HistoryRig();
        rig.Clock.Now = end;

        using var history = rig.Open(new PortalOptions { DataDirectory = folder.Path });

        var readCount = 0;
        foreach (var kind in Enum.GetValues<EntryKind>())
        {
            var entries = await history.Database.ReadAsync(table => table.Read(kind, start, end), CancellationToken.None);
            Assert.All(entries!, entry => AssertLosesNoValue(entry.Body, TypeOf(kind)));
            readCount += entries!.Count;
        }

        Assert.Equal(storedCount, readCount);
        var errors = await history.ReadErrorTracesAsync(start, end, _ => true, 100, CancellationToken.None);
        Assert.Contains(errors, trace => trace.IsRejected);
        Assert.Contains(errors, trace => trace.IsFailure);
        var snapshot = await history.ReadSnapshotAsync(end, CancellationToken.None);
        Assert.Equal(version, snapshot!.Cluster.Nodes["node-1"].Stats!.Version);
        Assert.Equal(2, snapshot.Cluster.Ring!.Replicas);
        Assert.NotEmpty(snapshot.Events);
        var recordsChanges = Release.Since("0.8.0").Contains(Release.Of(version));
        Assert.Equal(recordsChanges, snapshot.Events.Any(stored => stored.Payload is MembershipChangeEvent));
        Assert.Contains(snapshot.Activity.Steps, step => step.Nodes.Count(node => node.NodeId is "node-1" or "node-2" or "node-3") == 3);
        Assert.Contains(snapshot.Activity.UnknownIntervals, interval => interval.NodeId == "node-3");
        var incidents = await new IncidentArchive(history.Database).ReadAsync(start, [], CancellationToken.None);
        Assert.Equal(version != "0.3.0", incidents.Any(incident => incident.NodeIds.Contains("node-3")));
    }

    /// <summary>Returns the number of entries and a time just after the last one. At the real time, all entries have expired.</summary>
    private static (int Count, DateTimeOffset End) ReadCountAndEnd(TempFolder folder)
    {
        using var connection = new SqliteConnection($"Data Source={Path.Combine(folder.Path, "history.db")};Pooling=false");
        connection.Open();
        using var command = new SqliteCommand("SELECT count(*), max(stored_at) FROM entries", connection);
        using var row = command.ExecuteReader();
        row.Read();
        return (row.GetInt32(0), new DateTimeOffset(row.GetInt64(1), TimeSpan.Zero).AddSeconds(1));
    }

    private static void AssertLosesNoValue(byte[] body, Type type)
    {
        using var json = new ZLibStream(new MemoryStream(body), CompressionMode.Decompress);
        var stored = JsonNode.Parse(json);
        var rewritten = JsonSerializer.SerializeToNode(stored.Deserialize(type, HistoryJson.Options), type, HistoryJson.Options);
        var expected = HistoryJsonTests.InCurrentForm(stored);
        Assert.Empty(HistoryJsonTests.ValuesOf(expected).Except(HistoryJsonTests.ValuesOf(rewritten)));
    }

    private static Type TypeOf(EntryKind kind) => kind switch
    {
        EntryKind.OrdinaryTrace or EntryKind.FailedTrace or EntryKind.RejectedTrace => typeof(TracePart[]),
        EntryKind.Event => typeof(ClusterEvent),
        EntryKind.Snapshot => typeof(SnapshotArchive.StoredSnapshot),
        EntryKind.Ring => typeof(RingResponse),
        EntryKind.Incident => typeof(Incident),
        EntryKind.UnknownInterval => typeof(UnknownInterval),
        _ => typeof(NodeStep[]),
    };
}
