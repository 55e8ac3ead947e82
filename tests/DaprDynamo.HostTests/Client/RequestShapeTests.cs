using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Fakes;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>The application's serializer options and HttpClient settings do not break the client's requests.</summary>
public sealed partial class RequestShapeTests(RunningStore store) : IClassFixture<RunningStore>
{
    private sealed record Cart(string Owner, string? Note);

    public static TheoryData<string> Options => ["generated", "no nulls", "upper case", "indented"];

    [Theory]
    [MemberData(nameof(Options))]
    public async Task Custom_JSON_options_affect_only_the_value_and_not_the_request_envelope(string name)
    {
        var client = new DaprDynamoClient(new HttpClient(), new DaprDynamoClientOptions { BaseAddress = store.Address })
        {
            Json = name switch
            {
                "generated" => CartJson.Default.Options,
                "no nulls" => new JsonSerializerOptions { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull },
                "upper case" => new JsonSerializerOptions { PropertyNamingPolicy = JsonNamingPolicy.KebabCaseUpper },
                _ => new JsonSerializerOptions { WriteIndented = true },
            },
        };

        var clock = (await client.CreateAsync<Cart?>($"{name} json", null)).Current.Clock!;
        await client.PutAsync($"{name} json", new Cart("ann", null), clock);

        Assert.Equal(new Cart("ann", null), (await client.GetAsync<Cart>($"{name} json")).Value);
    }

    [Theory]
    [InlineData("http://proxy/stores/one")]
    [InlineData("http://proxy/stores/one/")]
    public async Task Path_of_the_base_address_is_kept(string address)
    {
        var sent = new List<Uri?>();
        var handler = new Recorder(sent);
        using var admin = new DaprDynamoAdminClient(handler);

        await new DaprDynamoClient(new HttpClient(handler), new DaprDynamoClientOptions { BaseAddress = new Uri(address) })
            .GetAsync<int>("cart");
        await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => admin.ReadStatsAsync(new NodeAddress("node-1", new Uri(address))));

        Assert.Equal(["http://proxy/stores/one/v1/cart", "http://proxy/stores/one/admin/stats"], sent.Select(uri => uri!.AbsoluteUri));
    }

    [Fact]
    public async Task Admin_client_exception_includes_the_error_message_of_the_sidecar()
    {
        using var admin = new DaprDynamoAdminClient(new StubHandler(_ => StubHandler.Json(
            """{"errorCode":"ERR_DIRECT_INVOKE","message":"no healthy services found"}""", System.Net.HttpStatusCode.InternalServerError)));

        var failure = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(
            () => admin.ReadStatsAsync(new NodeAddress("node-1", new Uri("http://node-1"))));

        Assert.Contains("no healthy services found", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Shared_HttpClient_serves_several_stores_and_is_not_modified()
    {
        var sent = new List<Uri?>();
        using var http = new HttpClient(new Recorder(sent)) { BaseAddress = new Uri("http://other"), Timeout = TimeSpan.FromSeconds(77) };
        await http.GetAsync(new Uri("/own", UriKind.Relative));

        await new DaprDynamoClient(http, new DaprDynamoClientOptions { BaseAddress = new Uri("http://one") }).GetAsync<int>("cart");
        await new DaprDynamoClient(http, new DaprDynamoClientOptions { BaseAddress = new Uri("http://two") }).GetAsync<int>("cart");

        Assert.Equal((new Uri("http://other"), TimeSpan.FromSeconds(77)), (http.BaseAddress, http.Timeout));
        Assert.Equal(["http://other/own", "http://one/v1/cart", "http://two/v1/cart"], sent.Select(uri => uri!.AbsoluteUri));
    }

    [Fact]
    public async Task Request_to_an_unresponsive_store_fails_at_the_timeout()
    {
        using var http = new HttpClient(new HangingHandler());
        var client = new DaprDynamoClient(http, new DaprDynamoClientOptions { BaseAddress = new Uri("http://one"), TimeoutMs = 20 });

        var error = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(() => client.GetAsync<int>("cart"));

        Assert.Contains("within 20 ms", error.Message, StringComparison.Ordinal);
    }

    [JsonSerializable(typeof(Cart))]
    private sealed partial class CartJson : JsonSerializerContext;

    private sealed class Recorder(List<Uri?> sent) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            sent.Add(request.RequestUri);
            return Task.FromResult(
                new HttpResponseMessage(HttpStatusCode.OK)
                {
                    Content = new StringContent("""{"value":[1],"clock":"c"}""", Encoding.UTF8, "application/json"),
                });
        }
    }

    private sealed class HangingHandler : HttpMessageHandler
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            await Task.Delay(Timeout.Infinite, cancellationToken);
            throw new InvalidOperationException("The delay ends only by cancellation.");
        }
    }
}
