using DaprDynamo.Backup;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Quorum;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.Configuration;
using DaprDynamo.TestKit.Backups;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Transport.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.HostTests.Backups;

/// <summary>
/// Checks that the limits of backups, restores and imports fit the records that the engine can produce. Each replica applies
/// <see cref="RecordLimits"/> to its own copy only, so a merged record can be several times as large.
/// </summary>
public sealed class RecordSizeTests
{
    private const int MiB = 1024 * 1024;

    private static readonly RecordLimits PerReplica = RecordLimits.Default;

    /// <summary>The projects of these limits cannot refer to each other, so only this test keeps them consistent.</summary>
    [Fact]
    public void Limits_of_backups_and_restores_follow_from_those_of_the_engine()
    {
        Assert.Equal(KeyApi.MaxSiblingsPerWrite, QuorumSettings.MaxReplicas * PerReplica.MaxSiblings);
        Assert.Equal(KeyApi.MaxSiblingsBodySizeBytes, (new NodeOptions().Replicas * PerReplica.MaxValuesSizeBytes) + MiB);
        Assert.Equal(EntryJson.MaxSizeBytes, (QuorumSettings.MaxReplicas * PerReplica.MaxValuesSizeBytes) + MiB);

        // A replica's response to a Paxos prepare can hold both its record and a proposal in progress.
        Assert.InRange(2 * KeyApi.MaxSiblingsBodySizeBytes, 0, new TransportOptions().MaxBodySizeBytes - MiB);
    }

    [Theory]
    [InlineData(DataFormat.JsonLines)]
    [InlineData(DataFormat.Csv)]
    [Trait("Tier", "CI")]
    public async Task Export_of_the_largest_record_is_imported(DataFormat format)
    {
        var entry = LargestEntry("k");
        using var file = new MemoryStream();
        await ExportWriter.WriteAsync(new[] { entry }.ToAsyncEnumerable(), file, format, []);
        file.Position = 0;

        var run = await ImportRun.OfAsync(file, new ImportOptions());

        Assert.True(Assert.Single(run.Entries).Values.SequenceEqual(entry.Values));
    }

    [Theory]
    [InlineData(KeyApi.MaxSiblingsPerWrite + 1, 1, "The key has 1,025 siblings, but the limit is 1,024.")]
    [InlineData(26, 1_020_000, "The key's siblings are larger than 26,214,400 bytes together.")]
    [Trait("Tier", "CI")]
    public async Task Backup_keeps_and_names_a_key_that_is_too_large_to_restore(int siblingCount, int valueLength, string reason)
    {
        var oversized = EntryOf("a", [.. Enumerable.Repeat(Value($"\"{new string('x', valueLength)}\""), siblingCount)]);
        using var file = new MemoryStream();
        await using var writer = new BackupFileWriter(file, new(DateTimeOffset.UnixEpoch, Prefix: "", ClusterId: null));

        await writer.WriteAsync(oversized);
        await writer.WriteAsync(EntryOf("b", Value("1")));
        var backup = await writer.CompleteAsync([]);

        Assert.Equal(
            [$"'a' is in the backup, but cannot be restored. {reason} Merge them, and back up again."],
            backup.DescribeOversizedKeys(key => key));
        file.Position = 0;
        Assert.Equal([siblingCount, 1], await new BackupFileReader(file).ReadAsync().Select(entry => entry.Values.Count).ToListAsync());
    }

    [Fact]
    public async Task Backup_fails_instead_of_writing_a_line_that_no_reader_accepts()
    {
        var entry = EntryOf("a", [.. Enumerable.Repeat(Value($"\"{new string('x', MiB - 2)}\""), EntryJson.MaxSizeBytes / MiB)]);

        var failure = await Assert.ThrowsAsync<IOException>(() => FileOfAsync([entry]));

        Assert.StartsWith("The siblings of 'a' exceed", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restore_names_a_key_that_exceeds_the_memory_of_the_node_and_continues()
    {
        await using var node = await TestNode.StartAsync(configure: services => services.AddSingleton(new RequestBodyReader(1000)));
        var large = Value($"\"{new string('x', 1000)}\"");
        var file = await FileOfAsync([EntryOf("a", large, large), EntryOf("b", Value("1"), Value("2"))]);
        var job = new RestoreJob(BackupRestoreTests.Clusters.ClientOf(node.Http, node.Address), new()) { KeepsExisting = true };

        var report = (await job.RunAsync(new MemoryStream(file))).Report;

        Assert.Equal((1, "a"), (report.Written, Assert.Single(report.Rejections).Key));
        Assert.Contains("too large for this server's memory", report.Rejections[0].Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(DataFormat.JsonLines)]
    [InlineData(DataFormat.Csv)]
    [Trait("Tier", "CI")]
    public async Task Largest_value_of_a_Dapr_application_survives_a_restore_and_an_export(DataFormat format)
    {
        await using var node = await TestNode.StartAsync(configure: services => services.AddSingleton(new RequestBodyReader(MiB)));
        var client = BackupRestoreTests.Clusters.ClientOf(node.Http, node.Address).ExtendLimits();
        var large = Value($"\"data:;base64,{Convert.ToBase64String(new byte[KeyApi.MaxExtendedValueSizeBytes])}\"");
        Entry[] entries = [EntryOf("a", large), EntryOf("b", Value("1")), EntryOf("c", large, Value("2"))];
        using var export = new MemoryStream();

        await new RestoreJob(client, new()) { KeepsExisting = true }.RunAsync(new MemoryStream(await FileOfAsync(entries)));
        await ExportWriter.WriteAsync(entries.ToAsyncEnumerable(), export, format, []);

        Assert.True(entries.Select(TextOf).SequenceEqual(await ReadClusterAsync(client, prefix: "")));
        export.Position = 0;
        Assert.True(entries.Select(TextOf).SequenceEqual((await ImportRun.OfAsync(export, new ImportOptions())).Entries.Select(TextOf)));
    }

    /// <summary>Returns the most siblings that a restore writes, with the bytes that the default number of replicas can accept.</summary>
    internal static Entry LargestEntry(string key)
    {
        var valueSizeBytes = (int)(new NodeOptions().Replicas * PerReplica.MaxValuesSizeBytes / KeyApi.MaxSiblingsPerWrite);
        var values = Enumerable.Range(0, KeyApi.MaxSiblingsPerWrite)
            .Select(number => Value($"\"{$"{number}".PadLeft(valueSizeBytes - 2, 'x')}\"", Tomorrow.AddSeconds(number)));
        return EntryOf(key, [.. values]);
    }
}
