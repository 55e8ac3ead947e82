using System.Text;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.StateStore.Protocol;
using DaprDynamo.StateStore.State;
using Google.Protobuf;
using Xunit;
using static DaprDynamo.HostTests.StateStore.FakeSidecar;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>Values come back byte for byte, and JSON stays readable through the HTTP API.</summary>
[Collection(StateStoreFixture.Collection)]
public sealed class StateValueTests(StateStoreFixture store)
{
    private const string EnvelopeStart = "\"data:application/vnd.daprdynamo.state;base64,";

    // An envelope of the bytes FB FF FE, with the escape sequences that some JSON libraries write.
    private const string EscapedEnvelope = @"""\u0064ata:application\/vnd.daprdynamo.state;base64,\u002B\/\/\u002b""";

    private static readonly string[] CompactJson =
    [
        "123", "-0.10e+02", "true", "null", "\"\"", "\"hello world\"", "\"⏱️ <é> \\u00e9 \\/\"", "{\"a\":1,\"a\":[2,{}]}",
        "\"data:image/png;base64,AQID\"", Nested(KeyApi.MaxValueDepth),
    ];

    private static readonly string[] OtherText =
    [
        "", " ", "plain text", "{\"a\": 1}", "1\n", "1 2", "[1,]", "{", "nul", "\uFEFF1", "\"\\ud800\"", "\"a\tb\"", "[1/**/]",
        EnvelopeStart + "AQID\"", EnvelopeStart + "?\"", EnvelopeStart, EscapedEnvelope, Nested(KeyApi.MaxValueDepth + 1),
    ];

    private readonly FakeSidecar _sidecar = store.Sidecar;

    [Fact]
    public async Task Every_value_comes_back_byte_for_byte_alone_and_in_bulk()
    {
        byte[][] values = [.. CompactJson.Concat(OtherText).Select(Encoding.UTF8.GetBytes), [1], [0x22, 0xFF, 0x22], [0xFB, 0xFF, 0xFE, 0]];
        var single = Array.ConvertAll(values, value => new SetRequest { Key = NewKey(), Value = ByteString.CopyFrom(value) });
        var bulk = Array.ConvertAll(values, value => new SetRequest { Key = NewKey(), Value = ByteString.CopyFrom(value) });

        await _sidecar.BulkSetAsync(bulk);
        foreach (var set in single)
        {
            await _sidecar.Grpc.SetAsync(set);
            var read = await _sidecar.GetAsync(set.Key);
            Assert.Equal(set.Value, read.Value);
            Assert.NotEmpty(read.Etag.Text);
        }

        Assert.Equal(values, (await _sidecar.BulkGetAsync(bulk.Select(set => set.Key))).Select(item => item.Value.ToByteArray()));
    }

    [Fact]
    public async Task Compact_JSON_is_stored_as_it_is_and_other_values_in_an_envelope()
    {
        foreach (var value in CompactJson.Concat(OtherText))
        {
            var key = NewKey();
            await _sidecar.SetAsync(key, value);

            var envelope = $"{EnvelopeStart}{Convert.ToBase64String(Encoding.UTF8.GetBytes(value))}\"";
            var expected = CompactJson.Contains(value) ? value : envelope;
            Assert.Equal(expected, (await store.ClientOfNode(1).GetAsync<RawJson>(key)).Value.ToString());
        }
    }

    [Fact]
    public async Task Envelope_that_another_program_rewrote_with_escapes_is_decoded()
    {
        var key = NewKey();
        var client = store.ClientOfNode(1);
        await client.OverwriteAsync(key, new RawJson(Encoding.UTF8.GetBytes(EscapedEnvelope)));

        Assert.Equal(EscapedEnvelope, (await client.GetAsync<RawJson>(key, ReadConsistency.Strong)).Value.ToString());
        Assert.Equal([0xFB, 0xFF, 0xFE], (await _sidecar.GetAsync(key)).Value.ToByteArray());
    }

    [Fact]
    public async Task Malformed_envelope_from_the_HTTP_API_is_returned_as_JSON()
    {
        var key = NewKey();
        await store.ClientOfNode(1).OverwriteAsync(key, JsonElement.Parse(EnvelopeStart + "?\""));

        Assert.Equal(EnvelopeStart + "?\"", await _sidecar.ReadAsync(key));
    }

    [Theory]
    [InlineData("\"")]
    [InlineData("x")]
    [Trait("Tier", "CI")]
    public async Task Value_of_almost_4_MiB_is_stored_and_a_larger_one_is_rejected(string delimiter)
    {
        // The fake sidecar accepts as little as a real one, so its read shows that the longest key fits too.
        var key = NewKey().PadRight(KeyApi.MaxKeySizeBytes, 'k');
        var largest = delimiter + new string('v', StateWrite.MaxValueSizeBytes - 2) + delimiter;

        await _sidecar.SetAsync(key, largest);
        await AssertFailsAsync(_sidecar.SetAsync(key, largest + " "), 400, "at most 4192256 bytes");

        Assert.Equal(largest, await _sidecar.ReadAsync(key));
        Assert.Equal(largest.Length, Assert.Single(await _sidecar.BulkGetAsync(key)).Value.Length);
    }

    [Fact]
    public async Task Key_of_1024_bytes_is_stored_and_a_longer_one_is_rejected()
    {
        var longest = (NewKey() + "//../%2F?#é").PadRight(KeyApi.MaxKeySizeBytes - 1, 'k');

        await _sidecar.SetAsync(longest, "1");

        Assert.Equal("1", await _sidecar.ReadAsync(longest));
        foreach (var key in (string[])[longest + "k", ""])
        {
            await AssertFailsAsync(_sidecar.SetAsync(key, "1"), 400, "1 to 1024 bytes");
            await AssertFailsAsync(_sidecar.GetAsync(key), 400, "1 to 1024 bytes");
            await AssertFailsAsync(_sidecar.DeleteAsync(key), 400, "1 to 1024 bytes");
            await AssertFailsAsync(_sidecar.BulkGetAsync(longest, key), 400, "1 to 1024 bytes");
        }
    }

    [Fact]
    public async Task Key_with_siblings_shows_one_value_and_the_next_write_replaces_all()
    {
        var key = NewKey();
        var clock = (await store.ClientOfNode(1).CreateAsync(key, 0, quorum: 3)).Current.Clock!;
        await store.ClientOfNode(2).PutAsync(key, 2, clock, quorum: 3);
        await store.ClientOfNode(3).PutAsync(key, 3, clock, quorum: 3);

        var read = await _sidecar.GetAsync(key);

        foreach (var node in (int[])[1, 2, 3])
        {
            var siblings = (await store.ClientOfNode(node).GetAsync<int>(key)).Siblings;
            Assert.Equal((2, $"{siblings[^1]}"), (siblings.Count, read.Value.ToStringUtf8()));
        }

        await _sidecar.SetAsync(key, "4", read.Etag.Text);
        Assert.Equal([4], (await store.ClientOfNode(1).GetAsync<int>(key)).Siblings);
    }

    private static string Nested(int depth) => new string('[', depth) + new string(']', depth);
}
