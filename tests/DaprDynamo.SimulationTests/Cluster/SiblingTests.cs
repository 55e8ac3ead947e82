using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

public class SiblingTests
{
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Puts_with_the_same_causal_context_at_two_coordinators_become_siblings()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        var first = await cluster.CreateAsync(cluster.Walk[0], "1", quorum: 3);
        await cluster.PutAsync(cluster.Walk[0], "2", first.Versions.Context);
        await cluster.PutAsync(cluster.Walk[1], "3", first.Versions.Context);

        var both = await cluster.GetAsync(cluster.Walk[4], quorum: 3);
        Assert.Equal(["2", "3"], LinkedCluster.ValuesOf(both));
        Assert.Equal(1, cluster[cluster.Walk[4]].Admin.Statistics.ReadsWithSiblings);

        await cluster.PutAsync(cluster.Walk[2], "4", both.Versions.Context);
        Assert.Equal(["4"], LinkedCluster.ValuesOf(await cluster.GetAsync(cluster.Walk[3], quorum: 3)));
        Assert.Equal(0, cluster[cluster.Walk[3]].Admin.Statistics.ReadsWithSiblings);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4)]
    [Trait("Tier", "CI")]
    public async Task Causal_context_returned_by_a_write_does_not_cover_concurrent_writes(int coordinator)
    {
        await using var cluster = await LinkedCluster.StartAsync();
        var first = await cluster.CreateAsync(cluster.Walk[0], "1", quorum: 3);
        await cluster.PutAsync(cluster.Walk[coordinator], "others", first.CausalContext, quorum: 3);
        var mine = await cluster.PutAsync(cluster.Walk[coordinator], "mine", first.CausalContext, quorum: 3);

        await cluster.PutAsync(cluster.Walk[1], "mine again", mine.CausalContext, quorum: 3);

        Assert.Equal(["mine again", "others"], LinkedCluster.ValuesOf(await cluster.GetAsync(cluster.Walk[3], quorum: 3)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Write_retried_on_another_coordinator_yields_one_value()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        var first = await cluster.CreateAsync(cluster.Walk[0], "1", quorum: 3);
        cluster.Down.Add(cluster.Walk[0]);
        await cluster.PutAsync(cluster.Walk[1], "2", first.CausalContext);
        cluster.Down.Remove(cluster.Walk[0]);

        await cluster.PutAsync(cluster.Walk[0], "2", first.CausalContext);

        Assert.Single((await cluster.GetAsync(cluster.Walk[4], quorum: 3)).Versions.Values);
    }

    [Fact]
    public async Task Second_create_returns_the_value_of_the_first()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        await cluster.CreateAsync(cluster.Walk[0], "1");

        var second = await cluster.CreateAsync(cluster.Walk[4], "2");

        Assert.Equal(OperationStatus.AlreadyExists, second.Status);
        Assert.Equal(["1"], LinkedCluster.ValuesOf(second));
    }

    [Fact]
    public async Task Concurrent_creates_at_one_coordinator_write_one_value()
    {
        await using var cluster = await LinkedCluster.StartAsync();

        var results = await Task.WhenAll(Enumerable.Range(0, 50).Select(number => cluster.CreateAsync(cluster.Walk[0], $"{number}")));

        Assert.Single(results, result => result.Status == OperationStatus.Created);
        Assert.All(
            results.Where(result => result.Status != OperationStatus.Created),
            result => Assert.Equal(OperationStatus.AlreadyExists, result.Status));
        Assert.Single((await cluster.GetAsync(cluster.Walk[4], quorum: 3)).Versions.Siblings);
    }

    [Fact]
    public async Task Deleted_key_can_be_created_again()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        await cluster.CreateAsync(cluster.Walk[0], "1");
        await cluster.DeleteAsync(cluster.Walk[1]);

        Assert.Equal(OperationStatus.Created, (await cluster.CreateAsync(cluster.Walk[2], "2")).Status);
        Assert.Equal(["2"], LinkedCluster.ValuesOf(await cluster.GetAsync(cluster.Walk[4], quorum: 3)));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Delete_keeps_the_siblings_that_its_causal_context_does_not_cover()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        var first = await cluster.CreateAsync(cluster.Walk[0], "1", quorum: 3);
        await cluster.PutAsync(cluster.Walk[1], "2", VersionVector.Empty);

        var deleted = await cluster.DeleteAsync(cluster.Walk[4], first.Versions.Context);

        Assert.Equal((OperationStatus.Deleted, "2"), (deleted.Status, Assert.Single(LinkedCluster.ValuesOf(deleted))));
        Assert.Equal(["2"], LinkedCluster.ValuesOf(await cluster.GetAsync(cluster.Walk[4], quorum: 3)));
    }

    [Fact]
    public async Task Number_of_siblings_is_limited()
    {
        await using var cluster = await LinkedCluster.StartAsync(
            options: LinkedCluster.Strict with { Limits = new RecordLimits(MaxSiblings: 3, MaxValuesSizeBytes: 1000) });
        for (var number = 0; number < 3; number++)
        {
            Assert.Equal(OperationStatus.Written, (await cluster.PutAsync(cluster.Walk[0], $"{number}", VersionVector.Empty)).Status);
        }

        Assert.Equal(OperationStatus.TooManySiblings, (await cluster.PutAsync(cluster.Walk[0], "3", VersionVector.Empty)).Status);
        var read = await cluster.GetAsync(cluster.Walk[0]);
        Assert.Equal(OperationStatus.Written, (await cluster.PutAsync(cluster.Walk[0], "4", read.Versions.Context)).Status);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Blind_write_creates_a_sibling_even_if_the_coordinator_lost_its_disk()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        var coordinator = cluster.Walk[0];
        await cluster.PutAsync(coordinator, "1", VersionVector.Empty, quorum: 3);
        await cluster.StartNodeAsync(coordinator);

        await cluster.PutAsync(coordinator, "2", VersionVector.Empty, quorum: 3);

        // Retry the read, because the restarted node rejects reads until it has copied the key from the other replicas.
        OperationResult? read = null;
        await Poll.UntilAsync(
            async () =>
            {
                read = await cluster.GetAsync(cluster.Walk[4], quorum: 3);
                return read.Status == OperationStatus.Found;
            },
            () => $"The read returned {read?.Status}.");
        Assert.Equal(["1", "2"], LinkedCluster.ValuesOf(read!));
    }

    [Fact]
    public async Task Blind_write_creates_a_sibling_even_if_the_coordinator_dropped_its_local_copy()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        var coordinator = cluster.Walk[0];
        await cluster.PutAsync(coordinator, "1", VersionVector.Empty, quorum: 3);
        await cluster.Stores[coordinator].ChangeAsync(LinkedCluster.SomeKey, _ => null, CancellationToken.None);

        await cluster.PutAsync(coordinator, "2", VersionVector.Empty, quorum: 3);

        Assert.Equal(["1", "2"], LinkedCluster.ValuesOf(await cluster.GetAsync(cluster.Walk[4], quorum: 3)));
    }

    [Fact]
    public async Task Successive_writes_at_one_coordinator_use_a_single_version_vector_entry()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        var context = VersionVector.Empty;
        for (var number = 0; number < 10; number++)
        {
            context = (await cluster.PutAsync(cluster.Walk[0], $"{number}", context)).Versions.Context;
        }

        Assert.Equal(10ul, Assert.Single(context.Ranges).Last);
    }
}
