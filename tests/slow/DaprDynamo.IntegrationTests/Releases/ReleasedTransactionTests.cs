using DaprDynamo.Client;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Releases;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.IntegrationTests.Releases;

/// <summary>
/// Nodes finish the transactions of an earlier release. <c>pack.sh</c> killed its nodes while they committed a decided transaction of 500
/// keys, and while other transactions had locked some of their keys.
/// </summary>
public sealed class ReleasedTransactionTests
{
    private const int Partitions = 16;

    public static TheoryData<string> Versions => [.. Release.Since("0.4.0").Select(release => release.Version)];

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Decided_transaction_takes_effect_and_undecided_ones_are_aborted(string version)
    {
        var archive = Release.Of(version).PathOfFixture("transactions.tar.gz");
        var locks = await ReadLocksAsync(archive);
        var decision = Assert.Single(locks.Select(held => held.Role).OfType<Decision>().DistinctBy(role => role.AttemptId));
        Assert.Contains(locks, held => held.Role is Intent && held.Role.AttemptId == decision.AttemptId);
        var undecidedKeys = locks.Where(held => held.Role.AttemptId != decision.AttemptId).Select(held => held.Key).Distinct().ToList();
        Assert.NotEmpty(undecidedKeys);

        await using var cluster = await TestCluster.OpenAsync(archive, ReleasedFolderTests.Settings);

        var client = new DaprDynamoClient(
            cluster.Http, new DaprDynamoClientOptions { BaseAddress = cluster[1].Address, TimeoutMs = LongTimeouts.ClientTimeoutMs });
        for (var number = 0; number < 500; number++)
        {
            Assert.Equal(number, (await client.GetAsync<int>($"decided/{number}", ReadConsistency.Strong)).Value);
        }

        foreach (var key in undecidedKeys)
        {
            Assert.True((await client.TryCreateAsync(key, -1)).Created);
        }
    }

    private static async Task<List<(string Key, TransactionRole Role)>> ReadLocksAsync(string archive)
    {
        using var folder = new TempFolder();
        folder.Unpack(archive);
        var locks = new List<(string, TransactionRole)>();
        foreach (var directory in Directory.GetDirectories(folder.Path))
        {
            await using var store = await SqliteRecordStore.OpenAsync(
                new SqliteStoreOptions { Folder = directory }, new PartitionSpace(Partitions), TimeProvider.System, NullLogger.Instance,
                CancellationToken.None);
            for (var partition = 0; partition < Partitions; partition++)
            {
                foreach (var (key, stored) in await store.ReadRegistersAsync(partition, null, 1000, CancellationToken.None))
                {
                    if (RegisterCodec.Decode(stored.Bytes).Accepted?.Role is { } role)
                    {
                        locks.Add((key.ToString(), role));
                    }
                }
            }
        }

        return locks;
    }
}
