using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage.Log;

/// <summary>Simulates a power cut at every step of accepting and committing proposals, while the log rotates between the two.</summary>
public sealed class PendingProposalPowerCutTests
{
    private const int Proposals = 16;
    private const int ValueSizeBytes = 500;
    private static readonly CancellationToken None = CancellationToken.None;

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Accepted_write_is_in_the_record_or_in_a_register_that_the_index_lists()
    {
        List<(StoreFolder Folder, int AcceptedCount)> snapshots = [];
        var acceptedCount = 0;
        using (var folder = new StoreFolder())
        {
            await using var store = Open(folder, 4 * 1024, new(folder, snapshot => snapshots.Add((snapshot, acceptedCount))));
            for (var number = 0; number < Proposals; number++)
            {
                await AcceptAsync(store, number);
                acceptedCount++;

                // Each commit follows the next key's accept, and the last one never arrives.
                await (number > 0 ? CommitAsync(store, number - 1) : Task.CompletedTask);
            }
        }

        Assert.True(snapshots.Count > 4 * Proposals);
        foreach (var (folder, count) in snapshots)
        {
            using (folder)
            {
                await using var store = Open(folder, 4 * 1024);
                var listed = await store.Index.ReadDueKeysAsync(new(Partition: 0, DueKind.Register, FromMs: 0, ToMs: 0), None);
                for (var number = 0; number < count; number++)
                {
                    var key = KeyOf(number);
                    var register = listed.Keys.Any(due => due.Key == key) ? await store.ReadRegisterAsync(key, None) : null;
                    var proposed = register is null ? null : RegisterCodec.Decode(register.Bytes).Accepted?.NewRecord;
                    Assert.Equal(ProposalOf(number).NewRecord, proposed ?? (await store.ReadAsync(key, None))?.Versions);
                }
            }
        }
    }

    [Fact]
    public async Task Commit_does_not_log_the_value_again()
    {
        using var folder = new StoreFolder();
        await using var store = Open(folder, 64 * 1024);
        await AcceptAsync(store, 0);
        await CommitAsync(store, 0);

        var logged = Directory.GetFiles(folder.FullPath, "*.log").Sum(static path =>
        {
            using var reader = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            return reader.ReadToEnd().Split(ValueOf(0)).Length - 1;
        });
        Assert.Equal(1, logged);
    }

    [Fact]
    public async Task Accepted_write_is_committed_on_a_disk_that_rejects_new_values()
    {
        using var folder = new StoreFolder();
        var freeBytes = 1L << 29;
        await using var store = SqliteStoreFactory.Open(
            new() { Folder = folder.FullPath, MaxLogSizeBytes = 0 }, OnePartition, TimeProvider.System, NullLogger.Instance,
            readVolumeSpace: _ => (Volatile.Read(ref freeBytes), 1L << 30));
        await Task.WhenAll(Enumerable.Range(0, 100).Select(number => AcceptAsync(store, number)));
        Volatile.Write(ref freeBytes, 12L << 20);
        await Assert.ThrowsAsync<StoreFullException>(() => store.ChangeAsync(Key("new"), Write(new string('x', 500_000)), None).AsTask());

        await Task.WhenAll(Enumerable.Range(0, 100).Select(number => CommitAsync(store, number)));

        Assert.Equal(100, (await store.ReadStatisticsAsync(None)).LiveKeys);
    }

    private static SqliteRecordStore Open(StoreFolder folder, int logSizeBytes, PowerCutSimulator? simulator = null) =>
        SqliteStoreFactory.Open(
            new SqliteStoreOptions { Folder = folder.FullPath, ReadConnections = 1, MaxLogSizeBytes = logSizeBytes },
            OnePartition, TimeProvider.System, NullLogger.Instance, simulator is null ? null : simulator.Open);

    private static Key KeyOf(int number) => Key($"k{number}");

    private static string ValueOf(int number) => $"{number}".PadRight(ValueSizeBytes, '.');

    private static Proposal ProposalOf(int number) => new(new(new(1, 1), Step: 1), Record(ValueOf(number)).Versions, []);

    private static async Task AcceptAsync(SqliteRecordStore store, int number) => await store.ChangeRegisterAsync(
        KeyOf(number), held => held with { Register = new(RegisterCodec.Encode(new() { Accepted = ProposalOf(number) })) }, None);

    private static async Task CommitAsync(SqliteRecordStore store, int number) => await store.ChangeRegisterAsync(
        KeyOf(number),
        _ => new(Record(ValueOf(number)), new(RegisterCodec.Encode(new() { LastCommittedProposalId = ProposalOf(number).Id }))),
        None);
}
