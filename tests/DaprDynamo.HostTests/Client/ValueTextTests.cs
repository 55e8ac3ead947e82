using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>The client serializes values without unnecessary escapes, and preserves the bytes of parsed JSON.</summary>
public sealed class ValueTextTests(RunningStore store) : IClassFixture<RunningStore>
{
    [Theory]
    [InlineData("ж", 500_000)]
    [InlineData("😀", 250_000)]
    public async Task Non_ASCII_text_near_the_size_limit_is_stored_and_read_back(string letter, int count)
    {
        var text = string.Concat(Enumerable.Repeat(letter, count));

        var created = await store.Client().CreateAsync($"long {letter}", text);

        Assert.True(created.Created);
        Assert.Equal(text, (await store.Client().GetAsync<string>($"long {letter}")).Value);
    }

    [Fact]
    public async Task JsonElement_value_is_stored_and_read_back_byte_for_byte()
    {
        const string Json = """{"имя":"\u0416ж😀\/","n":1.0,"n":1e2}""";

        await store.Client().CreateAsync("as written", JsonElement.Parse($" {Json} "));

        Assert.Equal(Json, (await store.Client().GetAsync<JsonElement>("as written")).Value.GetRawText());
    }

    [Fact]
    public async Task Every_way_to_read_a_value_of_another_type_names_its_key()
    {
        const string Key = "people/17";
        var client = store.Client();
        var batch = new KeyBatch();
        var inBatch = batch.Get<int>(Key);
        await client.OverwriteAsync(Key, "text");

        await client.BatchAsync(batch);
        Exception[] failures =
        [
            inBatch.Failure!,
            await Assert.ThrowsAsync<JsonException>(() => client.GetAsync<int>(Key)),
            await Assert.ThrowsAsync<JsonException>(() => client.TryCreateAsync(Key, 1)),
            await Assert.ThrowsAsync<JsonException>(() => client.UpdateAsync<int>(Key, _ => 1)),
            await Assert.ThrowsAsync<JsonException>(() => client.ListPageAsync<int>("people/")),
            await Assert.ThrowsAsync<JsonException>(() => client.TransactAsync([Key], (read, _) => read.Get<int>(Key))),
        ];

        Assert.All(failures, failure => Assert.Matches($"{Key}.*Int32", failure.Message));
    }

    [Fact]
    public void Any_text_survives_a_round_trip()
    {
        var text = string.Concat(
            Enumerable.Range(0, char.MaxValue + 1).Select(number => (char)number).Where(letter => !char.IsSurrogate(letter))) + "😀";

        Assert.Equal(text, JsonSerializer.Deserialize<string>(JsonSerializer.SerializeToUtf8Bytes(text, ApiJson.Options)));
        Assert.Equal("a\uFFFDb", JsonSerializer.Deserialize<string>(JsonSerializer.SerializeToUtf8Bytes("a\uD83Db", ApiJson.Options)));
    }
}
