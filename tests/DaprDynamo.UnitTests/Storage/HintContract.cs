using DaprDynamo.Cluster.Records;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>
/// The tests of hinted handoff storage that every record store must pass. A hint is a record that a fallback node stores for an unreachable
/// replica.
/// </summary>
public abstract class HintContract : ReceiptContract
{
    [Fact]
    public async Task Hints_are_stored_per_owner()
    {
        await Store.ChangeAsync(Key("k"), Write("own"), None);
        await Store.ChangeHintAsync("node-2", Key("k"), Write("for 2"), None);
        await Store.ChangeHintAsync("node-3", Key("k"), Write("for 3"), None);
        Assert.Equal("own", Value(await Store.ReadAsync(Key("k"), None)));
        Assert.Equal("for 2", Value(await Store.ReadHintAsync("node-2", Key("k"), None)));
        Assert.Equal("for 3", Value(await Store.ReadHintAsync("node-3", Key("k"), None)));
        Assert.Null(await Store.ReadHintAsync("node-4", Key("k"), None));
    }

    [Fact]
    public async Task Hints_are_paged_oldest_first()
    {
        string[] texts = ["z", "a", "m", "é", "b"];
        foreach (var text in texts)
        {
            await Store.ChangeHintAsync("node-3", Key(text), Write("other"), None);
            await Store.ChangeHintAsync("node-2", Key(text), Write(text), None);
        }

        foreach (var limit in new[] { 1, 2, 100 })
        {
            Assert.Equal(texts, (await ReadHintsAsync(limit)).Select(hint => Value(hint.Record)));
        }
    }

    [Fact]
    public async Task Updated_hint_keeps_its_place_in_the_delivery_order()
    {
        await Store.ChangeHintAsync("node-2", Key("a"), Write("1"), None);
        await Store.ChangeHintAsync("node-2", Key("b"), Write("1"), None);
        await Store.ChangeHintAsync("node-2", Key("a"), Write("2"), None);
        var hints = await ReadHintsAsync(10);
        Assert.Equal(["a", "b"], hints.Select(hint => hint.Key.ToString()));
        Assert.Equal(["2", "1"], hints.Select(hint => Value(hint.Record)));
        Assert.Equal(2, hints.Select(hint => hint.Sequence).Distinct().Count());
    }

    [Fact]
    public async Task Hint_that_is_removed_and_stored_again_gets_a_higher_sequence_number()
    {
        await Store.ChangeHintAsync("node-2", Key("a"), Write("1"), None);
        var last = (await ReadHintsAsync(10))[^1].Sequence;
        await Store.ChangeHintAsync("node-2", Key("a"), _ => null, None);
        Assert.Empty(await ReadHintsAsync(10));
        await Store.ChangeHintAsync("node-2", Key("a"), Write("2"), None);
        Assert.Equal("2", Value(Assert.Single(await Store.ReadHintsAsync("node-2", last, 10, None)).Record));
    }

    [Fact]
    public async Task Hint_updated_during_its_delivery_is_not_removed_when_the_delivery_completes()
    {
        var delivered = await Store.ChangeHintAsync("node-2", Key("a"), Write("1"), None);
        await Store.ChangeHintAsync("node-2", Key("a"), Write("2"), None);
        var remaining = await Store.ChangeHintAsync(
            "node-2", Key("a"), current => current!.Versions.Equals(delivered!.Versions) ? null : current, None);
        Assert.Equal("2", Value(remaining));
    }

    [Fact]
    public async Task Hints_are_counted_by_owner()
    {
        Assert.Empty(await Store.CountHintsAsync(None));
        for (var i = 0; i < 5; i++)
        {
            await Store.ChangeHintAsync("node-2", Key($"{i}"), Write("v"), None);
        }

        await Store.ChangeHintAsync("node-3", Key("0"), Write("v"), None);
        await Store.ChangeHintAsync("node-3", Key("0"), Write("w"), None);
        await Store.ChangeHintAsync("node-4", Key("0"), _ => null, None);
        await Store.ChangeHintAsync("node-2", Key("1"), _ => null, None);
        Assert.Equal(new Dictionary<string, long> { ["node-2"] = 4, ["node-3"] = 1 }, await Store.CountHintsAsync(None));
        await Store.ChangeHintAsync("node-3", Key("0"), _ => null, None);
        Assert.Equal(["node-2"], (await Store.CountHintsAsync(None)).Keys);
    }

    [Fact]
    public async Task Concurrent_updates_of_one_hint_are_all_applied()
    {
        await Task.WhenAll(Enumerable.Range(0, 1000).Select(i => Store.ChangeHintAsync("node-2", Key("k"), Write($"{i}"), None).AsTask()));
        Assert.Equal(1000ul, Counter(await Store.ReadHintAsync("node-2", Key("k"), None)));
        Assert.Single(await ReadHintsAsync(10));
    }

    private async Task<List<Hint>> ReadHintsAsync(int limit)
    {
        var all = new List<Hint>();
        for (var page = await Store.ReadHintsAsync("node-2", 0, limit, None); page.Count > 0;)
        {
            Assert.InRange(page.Count, 1, limit);
            all.AddRange(page);
            page = await Store.ReadHintsAsync("node-2", page[^1].Sequence, limit, None);
        }

        return all;
    }
}
