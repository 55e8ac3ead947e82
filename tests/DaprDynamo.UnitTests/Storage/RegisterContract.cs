using DaprDynamo.Cluster.Records;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Tests that every record store must pass for Paxos registers, which it stores separately from the records.</summary>
public abstract class RegisterContract : RecordStoreContract
{
    [Fact]
    public async Task Paxos_state_and_stored_value_are_updated_atomically()
    {
        var returned = await Store.ChangeRegisterAsync(Key("k"), held => new(Write("v")(held.Record), Register("1")), None);
        Assert.Equal(("v", "1"), (Value(returned.Record), Text(returned.Register)));

        var seen = default(StoredKey);
        await Store.ChangeRegisterAsync(
            Key("k"),
            held =>
            {
                seen = held;
                return new(Write("w")(held.Record), Register("2"));
            },
            None);

        Assert.Equal(("v", "1"), (Value(seen.Record), Text(seen.Register)));
        Assert.Equal("2", Text(await Store.ReadRegisterAsync(Key("k"), None)));
        Assert.Equal("w", Value(await Store.ReadAsync(Key("k"), None)));
    }

    [Fact]
    public async Task Paxos_state_is_unaffected_by_changing_or_removing_the_stored_value()
    {
        await Store.ChangeAsync(Key("k"), Write("v"), None);
        await PutRegisterAsync(Store, "k", "promised");

        await Store.ChangeAsync(Key("k"), Write("w"), None);
        Assert.Equal("promised", Text(await Store.ReadRegisterAsync(Key("k"), None)));
        await Store.ChangeAsync(Key("k"), _ => null, None);
        Assert.Equal("promised", Text(await Store.ReadRegisterAsync(Key("k"), None)));
        Assert.False(await Store.ReplaceCorruptAsync(Key("k"), null, None));
        Assert.Equal("promised", Text(await Store.ReadRegisterAsync(Key("k"), None)));
    }

    [Fact]
    public async Task Key_with_only_Paxos_state_is_absent_from_reads_listings_and_statistics()
    {
        await using var store = await OpenAsync(OnePartition);
        await PutRegisterAsync(store, "k", "1");

        Assert.Null(await store.ReadAsync(Key("k"), None));
        Assert.Empty(await store.ReadPageAsync(0, null, 10, None));
        Assert.Empty(await store.ScanAllAsync(StoreKeys.Query(OnePartition, 10)));
        var statistics = await store.ReadStatisticsAsync(None);
        Assert.Equal((0, 0), (statistics.LiveKeys, statistics.Tombstones));
    }

    [Fact]
    public async Task Values_and_tombstones_count_as_records_but_Paxos_state_does_not()
    {
        await PutRegisterAsync(Store, "k", "1");
        Assert.False(await Store.HasRecordAsync(Key("k"), None));

        await Store.ChangeAsync(Key("k"), Write("v"), None);
        Assert.True(await Store.HasRecordAsync(Key("k"), None));

        await Store.ChangeAsync(Key("k"), _ => Tombstone(), None);
        Assert.True(await Store.HasRecordAsync(Key("k"), None));

        await Store.ChangeAsync(Key("k"), _ => null, None);
        Assert.False(await Store.HasRecordAsync(Key("k"), None));
    }

    [Fact]
    public async Task Removing_the_Paxos_state_of_a_key_keeps_its_stored_value()
    {
        await Store.ChangeAsync(Key("k"), Write("v"), None);
        await PutRegisterAsync(Store, "k", "1");

        await Store.ChangeRegisterAsync(Key("k"), held => held with { Register = null }, None);

        Assert.Null(await Store.ReadRegisterAsync(Key("k"), None));
        Assert.Equal("v", Value(await Store.ReadAsync(Key("k"), None)));
    }

    [Fact]
    public async Task Paxos_state_is_paged_in_key_order()
    {
        await using var store = await OpenAsync(OnePartition);
        string[] texts = ["c", "a", "d", "b", "e", "é"];
        foreach (var text in texts)
        {
            await store.ChangeAsync(Key("record of " + text), Write(text), None);
            await PutRegisterAsync(store, text, text);
        }

        await store.ChangeRegisterAsync(Key("b"), _ => default, None);

        foreach (var limit in new[] { 1, 2, 100 })
        {
            var found = new List<string?>();
            var page = await store.ReadRegistersAsync(0, null, limit, None);
            while (page.Count > 0)
            {
                Assert.InRange(page.Count, 1, limit);
                found.AddRange(page.Select(pair => Text(pair.Value)));
                page = await store.ReadRegistersAsync(0, page[^1].Key, limit, None);
            }

            Assert.Equal(["a", "c", "d", "e", "é"], found);
        }
    }

    [Fact]
    public async Task Failed_update_leaves_the_Paxos_state_unchanged()
    {
        await PutRegisterAsync(Store, "k", "1");

        await Assert.ThrowsAsync<FormatException>(
            () => Store.ChangeRegisterAsync(Key("k"), _ => throw new FormatException(), None).AsTask());

        Assert.Equal("1", Text(await Store.ReadRegisterAsync(Key("k"), None)));
    }

    [Fact]
    public async Task Changes_of_one_call_apply_in_order_and_fail_independently()
    {
        var corruption = new StoreCorruptException("Corrupt.") { Key = Key("b") };
        KeyChange[] changes =
        [
            new(Key("a"), held => held with { Register = Register("1") }),
            new(Key("b"), _ => throw corruption),
            new(Key("a"), held => held with { Register = Register($"{Text(held.Register)}2") }),
        ];

        await Store.ChangeRegistersAsync(changes);

        Assert.Equal([null, corruption, null], changes.Select(change => change.Failure));
        Assert.Equal("12", Text(await Store.ReadRegisterAsync(Key("a"), None)));
    }

    private static async Task PutRegisterAsync(IRecordStore store, string key, string text) =>
        await store.ChangeRegisterAsync(Key(key), held => held with { Register = Register(text) }, None);
}
