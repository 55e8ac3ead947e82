using System.Net;
using System.Text;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Xunit;

namespace DaprDynamo.HostTests.Client;

public class DaprDynamoClientTests(RunningStore store) : IClassFixture<RunningStore>
{
    private sealed record Cart(string Owner, int[] Items);

    [Fact]
    public async Task Value_can_be_created_read_replaced_and_deleted()
    {
        var client = store.Client();
        var created = await client.CreateAsync("cart/1", new Cart("ann", [1, 2]));
        var read = await client.GetAsync<Cart>("cart/1");
        await client.PutAsync("cart/1", read.Value with { Items = [3] }, read.Clock!);

        Assert.True(created.Created);
        Assert.Equal(created.Current.Clock, read.Clock);
        Assert.Equal(3, Assert.Single((await client.GetAsync<Cart>("cart/1")).Value.Items));
        Assert.True(await client.DeleteAsync("cart/1"));
        Assert.False((await client.GetAsync<Cart>("cart/1")).Exists);
        Assert.False(await client.DeleteAsync("cart/1"));
    }

    [Fact]
    public async Task Deeply_nested_value_is_written_and_read()
    {
        var text = new string('[', KeyApi.MaxValueDepth) + new string(']', KeyApi.MaxValueDepth);
        var deep = JsonElement.Parse(text, ApiJson.DocumentOptions);
        var client = store.Client();
        await client.CreateAsync("deep", deep);

        Assert.Equal(text, (await client.GetAsync<JsonElement>("deep")).Value.GetRawText());
        using var http = new HttpClient { BaseAddress = store.Address };
        var replica = await http.GetFromJsonAsync<ReplicaResponse>(new Uri("/admin/replica?key=deep", UriKind.Relative), ApiJson.Options);
        Assert.Equal(text, Assert.Single(replica!.Record!.Values).GetRawText());
    }

    [Fact]
    public async Task Create_of_an_existing_key_fails_and_returns_the_existing_value()
    {
        var client = store.Client();
        await client.CreateAsync("taken", 1);

        var second = await client.CreateAsync("taken", 2);

        Assert.False(second.Created);
        Assert.Equal(1, second.Current.Value);
        Assert.NotNull(second.Current.Clock);
    }

    [Fact]
    public async Task Reading_the_Value_property_throws_when_the_key_has_siblings()
    {
        var client = store.Client();
        var clock = (await client.CreateAsync("conflict", 0)).Current.Clock!;
        await client.PutAsync("conflict", 1, clock);
        await client.PutAsync("conflict", 2, clock);

        var read = await client.GetAsync<int>("conflict");

        Assert.True(read.HasConflict);
        Assert.Equal([1, 2], read.Siblings.Order());
        Assert.Throws<InvalidOperationException>(() => read.Value);
    }

    [Theory]
    [InlineData("plain-key_1~.x")]
    [InlineData("a/b//c")]
    [InlineData("..")]
    [InlineData(".")]
    [InlineData("../admin/ring")]
    [InlineData("50% off?#&+=")]
    [InlineData("schlüssel 😀")]
    [InlineData("nul\0byte")]
    public async Task Key_with_special_characters_can_be_created_read_and_deleted(string key)
    {
        var client = store.Client();
        await client.CreateAsync(key, key);

        Assert.Equal(key, (await client.GetAsync<string>(key)).Value);
        Assert.True(await client.DeleteAsync(key));
    }

    [Fact]
    public async Task Invalid_keys_are_rejected_before_sending()
    {
        var client = store.Client(new Stub(_ => throw new InvalidOperationException("No request was expected.")));

        foreach (var key in (string[])["", new string('a', 1025), "\uD800"])
        {
            await Assert.ThrowsAsync<ArgumentException>(() => client.GetAsync<int>(key));
        }
    }

    [Fact]
    public async Task Put_with_a_malformed_causal_context_throws_a_request_exception()
    {
        var error = await Assert.ThrowsAsync<DaprDynamoRequestException>(() => store.Client().PutAsync("key", 1, "no clock"));

        Assert.Equal(ProblemTypes.BadClock, error.ProblemType);
        Assert.NotNull(error.TraceId);
    }

    [Fact]
    public async Task Token_that_exceeds_the_limit_of_the_headers_throws_a_request_exception()
    {
        using var http = new HttpClient();
        var options = LongTimeouts.Client with { BaseAddress = store.Address, BearerToken = new('t', 100_000) };

        var error = await Assert.ThrowsAsync<DaprDynamoRequestException>(() => new DaprDynamoClient(http, options).GetAsync<int>("key"));

        Assert.Equal(HttpStatusCode.RequestHeaderFieldsTooLarge, error.Status);
    }

    [Fact]
    public async Task Failed_quorum_throws_with_the_needed_and_received_response_counts()
    {
        var client = ClientWithResponse(
            HttpStatusCode.GatewayTimeout,
            $$"""{"type":"{{ProblemTypes.QuorumNotReached}}","detail":"d","needed":2,"answered":1,"replicas":3,"traceId":"t"}""");

        var error = await Assert.ThrowsAsync<QuorumNotReachedException>(() => client.GetAsync<int>("key"));

        Assert.Equal((2, 1, 3, "t"), (error.Needed, error.Answered, error.Replicas, error.TraceId));
    }

    [Fact]
    public async Task Overload_exception_includes_the_retry_delay()
    {
        var client = ClientWithResponse(
            HttpStatusCode.ServiceUnavailable,
            $$"""{"type":"{{ProblemTypes.Overloaded}}","detail":"d"}""",
            response => response.Headers.Add("Retry-After", "3"));

        Assert.Equal(
            TimeSpan.FromSeconds(3),
            (await Assert.ThrowsAsync<DaprDynamoOverloadedException>(() => client.GetAsync<int>("key"))).RetryAfter);
    }

    [Theory]
    [InlineData(500, """{"errorCode":"ERR_DIRECT_INVOKE","message":"failed to invoke, id: node-1"}""")]
    [InlineData(502, "<html>Bad gateway</html>")]
    [InlineData(404, "<html>No such page</html>")]
    [InlineData(200, "<html>Welcome</html>")]
    [InlineData(200, """{"unexpected":true}""")]
    [InlineData(500, "")]
    public async Task Error_response_from_a_proxy_throws_an_exception_that_names_the_HTTP_status(int status, string body)
    {
        var error = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(
            () => ClientWithResponse((HttpStatusCode)status, body).GetAsync<int>("key"));

        Assert.Contains($"{status}", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unreachable_store_throws_unavailable()
    {
        var client = store.Client(new Stub(_ => throw new HttpRequestException("refused")));

        await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => client.GetAsync<int>("key"));
    }

    [Fact]
    public async Task Request_through_a_sidecar_carries_the_app_ID_bearer_token_and_Content_Length()
    {
        (string Address, string Token, long? Length)? sent = null;
        await using var services = new ServiceCollection()
            .AddDaprDynamoClient(options =>
            {
                options.UseDapr("node-1");
                options.BearerToken = "secret";
            })
            .ConfigurePrimaryHttpMessageHandler(() => new Stub(request =>
            {
                sent = (request.RequestUri!.AbsoluteUri, $"{request.Headers.Authorization}", request.Content!.Headers.ContentLength);
                return Respond(HttpStatusCode.Created, """{"message":"Created.","clock":"c"}""");
            }))
            .Services.BuildServiceProvider();

        await services.GetRequiredService<DaprDynamoClient>().CreateAsync("a/b", 1, quorum: 3);

        Assert.Equal(("http://localhost:3500/v1.0/invoke/node-1/method/v1/YS9i?encoding=base64url&quorum=3", "Bearer secret", 11), sent);
    }

    [Fact]
    public async Task Client_is_available_from_dependency_injection()
    {
        await using var services = new ServiceCollection()
            .AddDaprDynamoClient(options => options.BaseAddress = store.Address).Services.BuildServiceProvider();

        Assert.False((await services.GetRequiredService<DaprDynamoClient>().GetAsync<JsonElement>("nothing here")).Exists);
    }

    [Fact]
    public async Task Invalid_options_fail_the_start()
    {
        using var host = new HostBuilder().ConfigureServices(
            services => services.AddDaprDynamoClient(options => options.BaseAddress = new Uri("ftp://x"))).Build();

        await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());
    }

    private DaprDynamoClient ClientWithResponse(HttpStatusCode status, string body, Action<HttpResponseMessage>? change = null) =>
        store.Client(new Stub(_ =>
        {
            var response = Respond(status, body);
            change?.Invoke(response);
            return response;
        }));

    private static HttpResponseMessage Respond(HttpStatusCode status, string body) =>
        new(status) { Content = new StringContent(body, Encoding.UTF8, "application/json") };

    private sealed class Stub(Func<HttpRequestMessage, HttpResponseMessage> answer) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(ClusterTimeProbe.Matches(request) ? ClusterTimeProbe.CreateResponse() : answer(request));
    }
}
