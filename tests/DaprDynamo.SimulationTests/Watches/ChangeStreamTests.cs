using System.Text;
using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.SimulationTests.Cluster;
using Xunit;

namespace DaprDynamo.SimulationTests.Watches;

/// <summary>Tests change streams and single-key watches on real threads.</summary>
public class ChangeStreamTests
{
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Stream_emits_a_key_that_is_created_updated_and_deleted_elsewhere()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        await using var reader = await ChangeReader.OpenAsync(cluster[cluster.Walk[4]], "some");

        var created = await cluster.CreateAsync(cluster.Walk[0], "1");
        await WaitForEventsAsync(reader, 1);
        var updated = await cluster.PutAsync(cluster.Walk[1], "2", created.CausalContext);
        await WaitForEventsAsync(reader, 2);
        await cluster.DeleteAsync(cluster.Walk[2], updated.CausalContext);
        await WaitForEventsAsync(reader, 3);

        Assert.Equal([ChangeKind.Created, ChangeKind.Updated, ChangeKind.Deleted], reader.Events.Select(change => change.Kind));
        Assert.Equal([RecordTag.Of(created.Versions), RecordTag.Of(updated.Versions), null], reader.Events.Select(change => change.Tag));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Stream_emits_only_keys_with_its_prefix()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        await using var orders = await ChangeReader.OpenAsync(cluster["node-1"], "orders/");
        await using var all = await ChangeReader.OpenAsync(cluster["node-1"]);

        await WriteAsync(cluster["node-2"], "carts/1");
        await WriteAsync(cluster["node-2"], "orders/1");
        await WaitForEventsAsync(all, 2);
        await WaitForEventsAsync(orders, 1);

        Assert.Equal("orders/1", Assert.Single(orders.Events).Key.ToString());
    }

    [Fact]
    public async Task Client_that_resumes_on_another_node_misses_nothing()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        ChangePosition? position;
        await using (var first = await ChangeReader.OpenAsync(cluster["node-1"], "k"))
        {
            await WriteAsync(cluster["node-2"], "k0");
            await WaitForEventsAsync(first, 1);
            position = first.Position;
        }

        await cluster.StopNodeAsync("node-1");
        await Task.WhenAll(Enumerable.Range(1, 200).Select(number => WriteAsync(cluster["node-3"], $"k{number}")));
        await using var second = await ChangeReader.OpenAsync(cluster["node-4"], "k", position);
        await WriteAsync(cluster["node-3"], "k201");

        await Poll.UntilAsync(
            () => second.Events.Select(change => change.Key.ToString()).ToHashSet()
                .IsSupersetOf(Enumerable.Range(1, 201).Select(number => $"k{number}")),
            () => $"Only {second.Events.Count} keys were emitted.");
        Assert.False(second.HasGap);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Last_event_of_each_key_matches_its_final_state_after_concurrent_writes()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        await using var one = await ChangeReader.OpenAsync(cluster["node-1"], "k");
        await using var other = await ChangeReader.OpenAsync(cluster["node-5"], "k");

        await Task.WhenAll(Enumerable.Range(0, 8).Select(async writer =>
        {
            for (var i = 0; i < 50; i++)
            {
                await WriteAsync(cluster[$"node-{(writer % 5) + 1}"], $"k{i % 10}");
            }
        }));

        for (var i = 0; i < 10; i++)
        {
            var key = Key.FromText($"k{i}");
            var tag = RecordTag.Of((await ExecuteAsync(cluster["node-2"], new ReadKey(key, 3))).Versions);
            await Poll.UntilAsync(
                () => one.EventsFor(key) is [.., { Tag: var last }] && last == tag
                    && other.EventsFor(key) is [.., { Tag: var otherLast }] && otherLast == tag,
                () => $"The last event of {key} is not its newest state.");
        }
    }

    [Fact]
    public async Task Slow_reader_catches_up_from_the_change_logs()
    {
        var options = LinkedCluster.Strict with { Watches = new() { MaxPendingKeysPerStream = 5 } };
        await using var cluster = await LinkedCluster.StartAsync(options: options);
        using var cancellation = new CancellationTokenSource();
        await using var stream =
            cluster["node-1"].Watches.ReadChangesAsync(Key.FromText("k"), null, cancellation.Token).GetAsyncEnumerator(cancellation.Token);
        await stream.MoveNextAsync();

        await Task.WhenAll(Enumerable.Range(0, 100).Select(number => WriteAsync(cluster["node-3"], $"k{number}")));
        var emitted = new HashSet<string>(StringComparer.Ordinal);
        while (emitted.Count < 100 && await stream.MoveNextAsync())
        {
            emitted.UnionWith(stream.Current.Changes.Select(change => change.Key.ToString()));
        }

        Assert.Equal(100, emitted.Count);
        await cancellation.CancelAsync();
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Reading_the_watch_position_skips_a_suspected_node_and_uses_offset_zero_for_it()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        cluster.Down.Add("node-2");
        await Poll.UntilAsync(() => cluster["node-1"].Admin.IsSuspect("node-2"), () => "The node is not suspected.");

        var position = await cluster["node-1"].Watches.ReadChangePositionAsync(CancellationToken.None);

        Assert.Equal(["node-2"], position.FeedPositionsByNode.Where(feed => feed.Value == default).Select(feed => feed.Key));
        Assert.DoesNotContain(cluster.Sent, sent => sent is { Target: "node-2", Request: ReadChanges });
    }

    [Fact]
    public async Task Watch_of_a_key_wakes_up_when_the_key_changes()
    {
        await using var cluster = await LinkedCluster.StartAsync();
        using var watch = cluster[cluster.Walk[4]].Watches.Watch(new ReadKey(LinkedCluster.SomeKey, null));
        await watch.WaitUntilActiveAsync(CancellationToken.None);
        var woken = watch.WaitAsync(Deadline.After(TestTimeout.Max, TimeProvider.System), CancellationToken.None);

        await cluster.CreateAsync(cluster.Walk[0], "1");
        Assert.True(await woken, "The watch timed out instead of waking up.");

        Assert.Equal(["1"], LinkedCluster.ValuesOf((await watch.ReadAsync())!));
    }

    private static Task WaitForEventsAsync(ChangeReader reader, int count) =>
        Poll.UntilAsync(() => reader.Events.Count >= count, () => $"Only {reader.Events.Count} changes were emitted, not {count}.");

    private static async Task WriteAsync(StorageNode node, string key)
    {
        var written = await ExecuteAsync(node, WriteKey.Put(Key.FromText(key), null, Encoding.UTF8.GetBytes("1"), VersionVector.Empty));
        Assert.True(written.HasWritten || written.Status == OperationStatus.TooManySiblings, $"{written.Status}");
    }

    private static Task<OperationResult> ExecuteAsync(StorageNode node, KeyOperation operation) =>
        node.Keys.ExecuteAsync(operation, Deadline.After(TestTimeout.Max, TimeProvider.System), CancellationToken.None);
}
