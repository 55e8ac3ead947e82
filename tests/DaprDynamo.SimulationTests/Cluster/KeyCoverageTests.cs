using DaprDynamo.Cluster.Listing;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.SimulationTests.Cluster;

public class KeyCoverageTests
{
    [Theory]
    [InlineData(500, 256, 500)]
    [InlineData(500, 64, 185)]
    [InlineData(500, 1, 23)]
    [InlineData(10, 1, 10)]
    public void Member_is_asked_for_its_share_of_the_page_plus_a_margin(int limit, int partitions, int expected) => Assert.Equal(
        expected, KeyCoverage.RequestFor(new([], default, limit), [.. Enumerable.Range(0, partitions)], new PartitionSpace(256)).Limit);

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Listing_skips_no_key_when_peers_return_truncated_pages()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        List<string> written = [.. Enumerable.Range(0, 100).Select(number => $"key/{number:00}")];
        foreach (var store in cluster.Stores.Values)
        {
            foreach (var text in written)
            {
                await store.ChangeAsync(Key(text), Write("v"), CancellationToken.None);
            }
        }

        var truncations = 0;
        cluster.InterceptResponse = response =>
        {
            if (response is not KeysListed { Keys.Length: > 3 } listed)
            {
                return response;
            }

            Interlocked.Increment(ref truncations);
            return new KeysListed(listed.Keys[..3], listed.Keys[2].Key);
        };

        var all = new List<string>();
        Key? after = null;
        do
        {
            var page = await cluster["node-1"].Keys.ListKeysAsync(
                new(Key("key/"), after),
                40,
                ScanEffort.Thorough,
                Deadline.After(TimeSpan.FromSeconds(30), TimeProvider.System),
                CancellationToken.None);
            Assert.Empty(page.MissingPartitions);
            Assert.Empty(page.PartitionsBelowReadQuorum);
            all.AddRange(page.Keys.Select(listed => listed.Key.ToString()));
            after = page.ContinueAfter;
        }
        while (after is not null);

        Assert.True(truncations > 0);
        Assert.Equal(written, all);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Listing_resolves_keys_on_which_the_replicas_disagree()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        List<Key> keys = [.. Enumerable.Range(0, 400).Select(number => Key($"key/{number:000}"))];
        var view = cluster["node-1"].Membership.Current;
        foreach (var (i, key) in keys.Index())
        {
            // One replica is stale: for an even key it has missed the write, and for an odd key the delete.
            var replicas = view.PreferenceListOf(key).ReplicaIds;
            foreach (var nodeId in replicas.Where(nodeId => nodeId != replicas[i % 3]))
            {
                await cluster.Stores[nodeId].ChangeAsync(key, i % 2 == 0 ? Write("v") : _ => Tombstone(), CancellationToken.None);
            }

            if (i % 2 == 1)
            {
                await cluster.Stores[replicas[i % 3]].ChangeAsync(key, Write("deleted"), CancellationToken.None);
            }
        }

        var pages = await Task.WhenAll(Enumerable.Range(1, 5).Select(number =>
            cluster[$"node-{number}"].Keys.ListKeysAsync(
                default,
                400,
                ScanEffort.Thorough,
                Deadline.After(TimeSpan.FromSeconds(60), TimeProvider.System),
                CancellationToken.None)));

        Assert.All(pages, page => Assert.Empty(page.PartitionsBelowReadQuorum));
        Assert.All(pages, page => Assert.Equal(keys.Where((_, i) => i % 2 == 0), page.Keys.Select(listed => listed.Key)));
    }
}
