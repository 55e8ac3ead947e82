using System.Net;
using System.Text.Json;
using Dapr;
using Dapr.Client;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>Dapr's state API through a real sidecar, with Dapr's .NET SDK and with plain HTTP.</summary>
public sealed class DaprStateTests(DaprStateFixture dapr) : IClassFixture<DaprStateFixture>
{
    private const HttpStatusCode Done = HttpStatusCode.NoContent;
    private const string StatePath = $"/v1.0/state/{IStateApi.Store}";

    private readonly string _key = Guid.NewGuid().ToString("N");

    public static TheoryData<string> Protocols => ["HTTP", "SDK"];

    [Fact]
    public async Task Query_fails_and_says_that_the_store_has_no_queries()
    {
        var query = new { page = new { limit = 1 } };

        using var response = await dapr.Http.PostAsJsonAsync($"/v1.0-alpha1/state/{IStateApi.Store}/query", query);

        Assert.False(response.IsSuccessStatusCode);
        Assert.Contains("no queries", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task Values_are_set_overwritten_and_deleted(string protocol)
    {
        var api = dapr.Api(protocol);
        Assert.Equal((null, ""), await api.GetAsync(_key));

        Assert.Equal((Done, Done), (await api.SetAsync(_key, 1), await api.SetAsync(_key, 2)));
        Assert.Equal(2, (await api.GetAsync(_key)).Value);

        Assert.Equal((Done, Done), (await api.DeleteAsync(_key), await api.DeleteAsync(_key)));
        Assert.Equal((null, ""), await api.GetAsync(_key));
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task ETag_and_first_write_admit_one_write(string protocol)
    {
        var api = dapr.Api(protocol);
        Assert.Equal(Done, await api.SetAsync(_key, 1, etag: "", firstWrite: true));
        Assert.Equal(HttpStatusCode.Conflict, await api.SetAsync(_key, 9, firstWrite: true));
        var (_, etag) = await api.GetAsync(_key);

        Assert.Equal(Done, await api.SetAsync(_key, 2, etag));

        Assert.Equal(HttpStatusCode.Conflict, await api.SetAsync(_key, 9, etag));
        Assert.Equal(HttpStatusCode.Conflict, await api.SetAsync(_key, 9, "bad-etag"));
        Assert.Equal(HttpStatusCode.BadRequest, await api.SetAsync(_key, 9, "not an ETag"));
        Assert.Equal(HttpStatusCode.Conflict, await api.DeleteAsync(_key, etag));
        var current = await api.GetAsync(_key);
        Assert.Equal((2, Done), (current.Value, await api.DeleteAsync(_key, current.ETag)));
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task Bulk_requests_carry_ETags_and_report_a_mismatch_as_a_whole(string protocol)
    {
        var api = dapr.Api(protocol);
        var other = _key + "-other";
        Assert.Equal(Done, await api.BulkSetAsync((_key, 0, null), (other, 1, null), (_key, 1, null)));
        var read = await api.BulkGetAsync(_key, other, "missing");
        Assert.Equal([await api.GetAsync(_key), await api.GetAsync(other), (null, "")], read);

        Assert.Equal(HttpStatusCode.Conflict, await api.BulkSetAsync((_key, 2, "bad-etag"), (other, 2, read[1].ETag)));

        Assert.Equal([1, 2], (await api.BulkGetAsync(_key, other)).Select(item => item.Value));
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    public async Task TTL_is_reported_removed_and_applied(string protocol)
    {
        var api = dapr.Api(protocol);
        Assert.Equal(HttpStatusCode.BadRequest, await api.SetAsync(_key, 1, ttl: "foo"));
        Assert.Equal((Done, true), (await api.SetAsync(_key, 1, ttl: "3600"), await HasExpiryAsync()));
        Assert.Equal((Done, false), (await api.SetAsync(_key, 2, (await api.GetAsync(_key)).ETag, ttl: "-1"), await HasExpiryAsync()));

        Assert.Equal(Done, await api.SetAsync(_key, 3, ttl: "1"));

        await Poll.ForValueAsync(async () => (await api.GetAsync(_key)).Value, value => value is null, "The value does not expire.");
    }

    [Fact]
    public async Task Binary_values_come_back_unchanged_and_limits_are_named()
    {
        var value = new byte[3 * 1024 * 1024];
        new Random(TestSeed.Value).NextBytes(value);
        await dapr.Dapr.SaveByteStateAsync(IStateApi.Store, _key, value);

        Assert.Equal(value, (await dapr.Dapr.GetByteStateAsync(IStateApi.Store, _key)).ToArray());

        var unreadable = new string('v', (4 * 1024 * 1024) - 1024);
        using var tooLarge = await dapr.Http.PostAsJsonAsync(StatePath, new[] { new { key = _key, value = unreadable } });
        await AssertErrorAsync(tooLarge, HttpStatusCode.BadRequest, "4 MiB");
        using var tooLong = await dapr.Http.GetAsync($"{StatePath}/{new string('k', 1024)}");
        await AssertErrorAsync(tooLong, HttpStatusCode.BadRequest, "1024 bytes");
        using var tooMany = await dapr.Http.PostAsJsonAsync($"{StatePath}/bulk", new { keys = Enumerable.Repeat(_key, 4) });
        await AssertErrorAsync(tooMany, HttpStatusCode.RequestEntityTooLarge, "4 MiB");

        await dapr.Dapr.DeleteBulkStateAsync(IStateApi.Store, [new(_key, etag: ""), new("missing", etag: "")]);
        Assert.True((await dapr.Dapr.GetByteStateAsync(IStateApi.Store, _key)).IsEmpty);
    }

    [Fact]
    public async Task Transaction_is_atomic_and_its_error_text_names_a_conflict()
    {
        var api = dapr.Api("SDK");
        var other = _key + "-other";
        await dapr.Dapr.ExecuteStateTransactionAsync(IStateApi.Store, [Upsert(_key, 1), Upsert(other, 1)]);

        var conflict = await Assert.ThrowsAsync<DaprException>(
            () => dapr.Dapr.ExecuteStateTransactionAsync(IStateApi.Store, [Upsert(_key, 2), Upsert(other, 2, "bad-etag")]));

        Assert.Contains($"'shop||{other}' does not have the expected version", conflict.InnerException!.Message, StringComparison.Ordinal);
        Assert.Equal([1, 1], (await api.BulkGetAsync(_key, other)).Select(item => item.Value));

        static StateTransactionRequest Upsert(string key, int value, string? etag = null) =>
            new(key, JsonSerializer.SerializeToUtf8Bytes(value), StateOperationType.Upsert, etag);
    }

    [Fact]
    public async Task Transaction_with_too_many_operations_names_the_limit()
    {
        var operations = Enumerable.Repeat(new { operation = "delete", request = new { key = _key } }, 10_001);

        using var response = await dapr.Http.PostAsJsonAsync($"{StatePath}/transaction", new { operations });

        await AssertErrorAsync(response, HttpStatusCode.InternalServerError, "10,000");
    }

    [Fact]
    public async Task Sidecar_starts_with_other_URLs_of_the_cluster_but_not_with_a_wrong_token()
    {
        var nodes = dapr.Cluster.Nodes;

        var wrongToken = await Assert.ThrowsAsync<InvalidOperationException>(() => dapr.StartSidecarAsync(nodes[0].Address, "wrong"));
        await using var otherUrls = await dapr.StartSidecarAsync(nodes[2].Address);

        Assert.Contains("rejected 'apiToken'", wrongToken.Message, StringComparison.Ordinal);
        Assert.Equal(Done, await dapr.Api("HTTP").SetAsync(_key, 1));
    }

    [Fact]
    public async Task Cart_sample_loses_no_item_that_is_added_concurrently()
    {
        using var folder = new TempFolder();
        var url = $"http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}";
        Dictionary<string, string> variables = new()
        {
            ["ASPNETCORE_URLS"] = url,
            ["DAPR_GRPC_PORT"] = $"{dapr.Sidecar.GrpcAddress.Port}",
            ["CHECKOUT"] = "false",
        };
        await using var app = ChildProcess.Start("cart", "DaprDynamo.CartSample.dll", [], folder.Path, variables);
        await Poll.UntilAsync(() => app.Output.Contains("Application started"), app.Output.ToString);
        string[] items = ["bread", "eggs", "milk", "tea"];
        var cart = $"{url}/carts/{_key}";

        await Task.WhenAll(items.Select(async item => (await dapr.Http.PostAsync($"{cart}/{item}", null)).EnsureSuccessStatusCode()));

        Assert.Equal(items, (await dapr.Http.GetFromJsonAsync<string[]>(cart))!.Order());
        (await dapr.Http.DeleteAsync(cart)).EnsureSuccessStatusCode();
        Assert.Equal("[]", await dapr.Http.GetStringAsync(cart));
    }

    private static async Task AssertErrorAsync(HttpResponseMessage response, HttpStatusCode status, string text)
    {
        Assert.Contains(text, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal(status, response.StatusCode);
    }

    private async Task<bool> HasExpiryAsync()
    {
        using var response = await dapr.Http.GetAsync($"{StatePath}/{_key}");
        return response.Headers.Contains("Metadata.ttlExpireTime");
    }
}
