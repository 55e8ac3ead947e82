using System.Text.Json;
using Dapr.DurableTask.Protobuf;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Packing;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.DaprState.Values;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Workflows;
using Google.Protobuf;
using Xunit;
using Writes = System.Collections.Generic.Dictionary<string, DaprDynamo.Contracts.PublicApi.RawJson?>;

namespace DaprDynamo.UnitTests.DaprState;

public sealed class PackingTests
{
    private const int MaxLength = 12;

    // A head of format 1: the metadata, an empty custom status, history-000005, and two segments before that.
    private const string ReleasedHead =
        "0701" + "2A00000000000000" + "03" + "000001020801" + "01000100" + "03050101FF" + "01" + "0300020203";

    private static readonly WorkflowId Id = new(new("shop", "default"), "a||history-000000||b");
    private static readonly string[] Lists = ["history-", "inbox-", "signature-", "sigcert-", "ext-sigcert-"];
    private static readonly string[] Singles = [Id.KeyPrefix + "customStatus", Id.KeyPrefix + "propagated-history"];

    private static readonly string[] AllKeys =
        [Id.MetadataKey, .. Singles, .. Lists.SelectMany(list => Enumerable.Range(0, MaxLength).Select(index => KeyOf(list, index)))];

    private readonly Random _random = new(TestSeed.Value);
    private readonly FakeStateSource _source = new();

    [Theory]
    [InlineData(1)]
    [InlineData(8)]
    [InlineData(60)]
    [Trait("Tier", "CI")]
    public async Task Packed_instance_equals_a_dictionary_under_saves_resets_and_purges(int headLimitBytes)
    {
        var packer = new WorkflowPacker(headLimitBytes);
        var model = AllKeys.ToDictionary(key => key, _ => (RawJson?)null);
        for (var step = 0; step < 1500; step++)
        {
            var writes = NextTransaction(model);
            var before = packer.Read(Id.MetadataKey);
            var restarts = model[KeyOf("history-", 0)] is not null && writes.ContainsKey(KeyOf("history-", 0));

            _source.Apply(packer.Pack(writes));
            writes.ToList().ForEach(write => model[write.Key] = write.Value);

            Assert.Equal(AllKeys.Select(key => model[key]), await ReadAsync(AllKeys));
            var head = packer.Read(Id.MetadataKey);
            string[] listed = head is null ? [] : [Id.MetadataKey, .. head.Segments.Select(range => Id.KeyPrefix + range.First)];
            Assert.Equal(listed.ToHashSet(), packer.Keys.ToHashSet());
            Assert.Equal(model.Values.Count(value => value is not null), listed.Sum(key => packer.Read(key)!.Entries.Count));
            Assert.True(before is null || head is null || restarts == (before.Execution != head.Execution), $"Step {step}");
        }
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Read_during_saves_returns_for_each_key_a_value_that_it_had_meanwhile()
    {
        var packer = new WorkflowPacker(headLimitBytes: 20);
        var model = AllKeys.ToDictionary(key => key, _ => (RawJson?)null);
        HashSet<KeyValuePair<string, RawJson?>> held = [];
        var savesLeft = 0;
        _source.BeforeKey = () =>
        {
            if (savesLeft > 0 && _random.Next(3) == 0)
            {
                savesLeft--;
                var writes = NextTransaction(model);
                _source.Apply(packer.Pack(writes));
                writes.ToList().ForEach(write => model[write.Key] = write.Value);
                held.UnionWith(writes);
            }
        };
        for (var run = 0; run < 1000; run++)
        {
            held = [.. model];
            savesLeft = 3;

            var values = await ReadAsync(AllKeys);

            Assert.Subset(held, AllKeys.Zip(values, KeyValuePair.Create).ToHashSet());
        }
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Head_stays_below_4_KiB_and_most_saves_are_single_writes_up_to_the_load_limit()
    {
        int[] eventSizes = [27, 43, 83];
        var packer = new WorkflowPacker(headLimitBytes: 2048);
        var transactionCount = 0;
        for (var step = 0; step < 8000; step++)
        {
            var writes = eventSizes.Index().ToDictionary(it => KeyOf("history-", (3 * step) + it.Index), it => NextValue(it.Item));
            writes[Id.MetadataKey] = NextValue(6);

            var stored = packer.Pack(writes);

            Assert.InRange(stored[Id.MetadataKey]!.Value.Utf8.Length, 0, 3900);
            transactionCount += stored.Count > 1 ? 1 : 0;
            Assert.Equal((step + 1) / 14, transactionCount);
        }
    }

    [Fact]
    public void Head_limit_doubles_with_each_thousand_segments()
    {
        var packer = new WorkflowPacker(headLimitBytes: 1);
        packer.Pack(Enumerable.Range(0, 3000).Select(index => KeyOf("history-", index)).Append(Id.MetadataKey)
            .ToDictionary(key => key, key => NextValue(key == Id.MetadataKey ? 0 : 40)));

        Assert.Single(packer.Pack(new Writes { [KeyOf("history-", 3000)] = NextValue(6) }));
        Assert.Equal(2, packer.Pack(new Writes { [KeyOf("history-", 3001)] = NextValue(6) }).Count);
    }

    [Fact]
    public void Released_head_keeps_its_meaning_and_is_neither_protobuf_nor_JSON()
    {
        var bytes = Convert.FromHexString(ReleasedHead);

        var head = PackedCodec.Decode(bytes)!;

        Assert.Equal(42, head.Execution);
        Assert.Equal(
            ["metadata=0801", "customStatus=", "history-000005=FF"],
            head.Entries.Select(entry => $"{entry.Key}={Convert.ToHexString(entry.Value.Span)}"));
        Assert.Equal(["history-000000+2", "history-000002+3"], head.Segments.Select(range => $"{range.First}+{range.Count}"));
        Assert.Equal([3, 4, 5, 6, 7], Lists.Select(list => Slot.Parse($"{list}000000")!.Value.List));
        Assert.Equal(bytes, PackedCodec.Encode(head).ToArray());
        Assert.Throws<InvalidProtocolBufferException>(() => BackendWorkflowStateMetadata.Parser.ParseFrom(bytes));
        Assert.ThrowsAny<JsonException>(() => JsonElement.Parse(bytes));
    }

    [Fact]
    public void Truncated_head_is_corrupt_and_no_changed_byte_breaks_the_decoder()
    {
        var bytes = Convert.FromHexString(ReleasedHead);
        for (var index = 0; index < bytes.Length; index++)
        {
            Assert.Null(PackedCodec.Decode(bytes.AsMemory(0, index)));
            foreach (var inserted in "00 01 08 7F FF FFFFFFFF07 FFFFFFFF0F".Split().Select(Convert.FromHexString))
            {
                byte[] changed = [.. bytes[..index], .. inserted, .. bytes[(index + 1)..]];
                var decoded = JsonElement.Parse(StateDecoder.Decode(Id.MetadataKey, StateValue.Encode(changed)).Utf8.Span);
                Assert.Equal(PackedCodec.Decode(changed) is null ? JsonValueKind.String : JsonValueKind.Object, decoded.ValueKind);
            }
        }
    }

    [Theory]
    [InlineData("history-1")]
    [InlineData("history-")]
    [InlineData("history-0000001")]
    [InlineData("history-2147483647")]
    [InlineData("outbox-000000")]
    public void Name_that_Dapr_does_not_write_today_is_not_packed(string name) => Assert.Null(PackableKey.Parse(Id.KeyPrefix + name));

    [Fact]
    public void Decoded_records_show_the_same_entries_as_the_unpacked_keys()
    {
        var recorded = RecordedWorkflows.Load(RecordedWorkflows.DotNet);

        var entries =
            from stored in recorded.Pack().Keys
            from entry in JsonElement.Parse(StateDecoder.Decode(stored.Key, stored.Value).Utf8.Span).EnumerateObject()
            where entry.Name != "segments"
            select (PackableKey.Parse(stored.Key)!.Instance.KeyPrefix + entry.Name, entry.Value.GetRawText());

        Assert.Equal(recorded.Keys.Select(it => (it.Key, $"{StateDecoder.Decode(it.Key, it.Value)}")).ToHashSet(), entries.ToHashSet());
    }

    [Fact]
    public async Task Segment_of_another_execution_counts_as_lost()
    {
        var packer = new WorkflowPacker();
        var first = KeyOf("history-", 0);
        var old = packer.Pack(new Writes { [first] = NextValue(9), [Id.MetadataKey] = NextValue(1) });
        _source.Apply(packer.Pack(new Writes { [first] = NextValue(9), [Id.MetadataKey] = NextValue(1) }));

        _source.Set(first, old[first]);

        Assert.Equal([null], await ReadAsync([first]));
    }

    private static string KeyOf(string list, int index) => Id.KeyPrefix + WorkflowKey.EntryName(list, index);

    private Task<IReadOnlyList<RawJson?>> ReadAsync(string[] keys) => new UnpackingSource(_source)
        .ReadAsync(keys, (_, entry) => entry.ETag is null ? (RawJson?)null : StateValue.Encode(entry.Value), _ => false, default);

    private RawJson? NextValue(int? sizeBytes = null)
    {
        var bytes = new byte[sizeBytes ?? _random.Next(_random.Next(10) == 0 ? 300 : 6)];
        _random.NextBytes(bytes);
        return StateValue.Encode(bytes);
    }

    private Writes NextTransaction(Writes model)
    {
        if (_random.Next(25) == 0)
        {
            return AllKeys.ToDictionary(key => key, _ => (RawJson?)null);
        }

        var writes = new Writes { [Id.MetadataKey] = NextValue() };
        foreach (var list in Lists)
        {
            var keys = Enumerable.Range(0, MaxLength).Select(index => KeyOf(list, index)).ToList();
            var isReset = _random.Next(8) == 0;
            var free = keys.Where(key => isReset || model[key] is null).ToList();
            free.Take(isReset ? MaxLength : 0).ToList().ForEach(key => writes[key] = null);
            free.Take(_random.Next(4)).ToList().ForEach(key => writes[key] = NextValue());
        }

        // Dapr changes no entry in the middle of a list, but rescheduling does.
        foreach (var key in _random.GetItems([.. Singles, .. _random.GetItems(AllKeys[1..], 2)], _random.Next(3)))
        {
            writes[key] = _random.Next(3) == 0 ? null : NextValue();
        }

        return writes;
    }
}
