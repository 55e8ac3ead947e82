using System.Buffers.Text;
using System.Text;
using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Tests watch streams, which notify clients of changes to keys.</summary>
public abstract class StreamingContract(IApiUnderTest target, ITestOutputHelper output) : ApiContract(target, output)
{
    [Fact]
    public async Task Stream_reports_create_update_and_delete_with_the_ETag()
    {
        var key = NewKey(IsThroughSidecars ? "key" : "schlüssel/mit \"#%?");
        using var changes = await Api.StreamAsync($"?prefix={Uri.EscapeDataString(key)}");
        await changes.WaitForFirstIdAsync();

        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);
        Assert.Equal(("created", key, created.ETag), await changes.NextAsync());
        var updated = (await Api.PutAsync(key, "2", created.Clock)).ShouldBeJson(200);
        Assert.Equal(("updated", key, updated.ETag), await changes.NextAsync());
        (await Api.DeleteAsync(key)).ShouldBeJson(200);
        Assert.Equal(("deleted", key, null), await changes.NextAsync());
    }

    [Fact]
    public async Task Watch_with_Accept_text_event_stream_receives_change_events()
    {
        var key = NewKey();
        using var changes = await Api.StreamAsync($"?prefix={key}", accept: "text/event-stream");
        await changes.WaitForFirstIdAsync();

        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);

        Assert.Equal(("created", key, created.ETag), await changes.NextAsync());
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Stream_reports_that_a_value_has_expired()
    {
        var key = NewKey();
        using var changes = await Api.StreamAsync($"?prefix={key}");
        await changes.WaitForFirstIdAsync();

        var created = (await Api.PostAsync(key, "1")).ShouldBeJson(201);
        Assert.Equal(("created", key, created.ETag), await changes.NextAsync());

        var updated = (await Api.PutAsync(key, "2", created.Clock, "?ttl=1")).ShouldBeJson(200);

        // The stream omits the update if the value expires before the node reads it.
        var next = await changes.NextAsync();
        if (next == ("updated", key, updated.ETag))
        {
            next = await changes.NextAsync();
        }

        Assert.Equal(("expired", key, null), next);
    }

    [Fact]
    public async Task Stream_resumes_from_an_event_id_and_reports_the_missed_changes()
    {
        var prefix = NewKey();
        string id;
        using (var first = await Api.StreamAsync($"?prefix={prefix}"))
        {
            await first.WaitForFirstIdAsync();
            await CreateKeyAsync($"{prefix}/0", "1");
            Assert.Equal([$"{prefix}/0"], await first.ReadUntilAsync($"{prefix}/0"));
            id = first.LastId!;
        }

        string[] keys = [$"{prefix}/1", $"{prefix}/2", $"{prefix}/3"];
        await Task.WhenAll(keys.Select(key => CreateKeyAsync(key, "1")));

        using var byHeader = await Api.StreamAsync($"?prefix={prefix}", id);
        using var byParameter = await Api.StreamAsync($"?prefix={prefix}&from={id}");
        await byHeader.ReadUntilAsync(keys);
        await byParameter.ReadUntilAsync(keys);
    }

    [Fact]
    public async Task Stream_opened_at_the_position_of_a_listing_reports_a_key_created_since()
    {
        var prefix = NewKey();
        var list = (await Api.SendAsync(HttpMethod.Get, $"/v1?prefix={prefix}")).ShouldBeJson(200);
        await CreateKeyAsync($"{prefix}/1", "1");

        using var changes = await Api.StreamAsync($"?prefix={prefix}&from={list.Json.GetProperty("changesFrom").GetString()}");

        Assert.Equal($"{prefix}/1", (await changes.NextAsync()).Key);
    }

    [Fact]
    public async Task Stream_from_an_event_id_that_is_no_longer_retained_is_rejected()
    {
        List<byte> stalePosition = [1];
        foreach (var nodeId in (string[])["node-1", "node-2", "node-3"])
        {
            stalePosition.AddRange(
                [(byte)nodeId.Length, .. Encoding.ASCII.GetBytes(nodeId), 1, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0]);
        }

        var response = await SendWatchAsync($"?from={Base64Url.EncodeToString(stalePosition.ToArray())}");

        var message = IsThroughSidecars ? response.ShouldBe(200).Body : response.ShouldBeProblem(410).Body;
        Assert.Contains("List the keys again", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("?from=x", "'from'")]
    [InlineData("?from=", "'from'")]
    [InlineData("?prefix=a&prefix=b", "'prefix'")]
    [InlineData("?prefix=%FF", "'prefix'")]
    [InlineData("?prefix=a&color=blue", "'color'")]
    [InlineData("?prefix=a&limit=5", "'limit' is not valid as a query parameter of a watch")]
    [InlineData("?prefix=a&after=b", "'after' is not valid as a query parameter of a watch")]
    public async Task Stream_with_an_invalid_query_is_rejected(string query, string message) =>
        ShouldBeRejected(await SendWatchAsync(query), message);

    [Fact]
    public async Task Invalid_Last_Event_ID_is_rejected() =>
        ShouldBeRejected(await SendWatchAsync("", ("Last-Event-ID", "42")), "'Last-Event-ID'");

    /// <summary>
    /// Whether requests go through sidecars. Sidecars normalize paths, and behind them a node reports an expired event ID inside the stream
    /// instead of with a 410.
    /// </summary>
    protected virtual bool IsThroughSidecars => false;

    private static void ShouldBeRejected(ApiTestResponse response, string message) =>
        Assert.Contains(message, response.ShouldBeProblem(400).Body, StringComparison.Ordinal);

    private Task<ApiTestResponse> SendWatchAsync(string query, params (string Name, string Value)[] headers) =>
        Api.SendAsync(HttpMethod.Get, "/v1" + query, null, [("Accept", ChangeEventReader.Accept), .. headers]);
}
