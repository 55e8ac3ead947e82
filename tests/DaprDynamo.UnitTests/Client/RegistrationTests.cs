using System.Net;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>Clients that are registered for dependency injection.</summary>
public sealed class RegistrationTests
{
    [Fact]
    public async Task Keyed_clients_have_their_own_options()
    {
        var sent = new List<string>();
        var services = new ServiceCollection();
        var clients = new[]
        {
            services.AddDaprDynamoClient(options => options.BaseAddress = new Uri("http://one")),
            services.AddKeyedDaprDynamoClient(
                "carts", options => (options.BaseAddress, options.BearerToken) = (new Uri("http://two"), "secret")),
            services.AddKeyedDaprDynamoClient("users", options => options.UseDapr("three")),
        };
        foreach (var client in clients)
        {
            client.ConfigurePrimaryHttpMessageHandler(() => new StubHandler(request =>
            {
                sent.Add($"{request.RequestUri} {request.Headers.Authorization}");
                return new HttpResponseMessage(HttpStatusCode.Created) { Content = new StringContent("""{"clock":"c"}""") };
            }));
        }

        await using var provider = services.BuildServiceProvider();
        await provider.GetRequiredService<DaprDynamoClient>().CreateAsync("a", 1);
        await provider.GetRequiredKeyedService<DaprDynamoClient>("carts").CreateAsync("b", 1);
        await provider.GetRequiredKeyedService<DaprDynamoClient>("users").CreateAsync("c", 1);

        Assert.Equal(["http://one/v1/a ", "http://two/v1/b Bearer secret", "http://localhost:3500/v1.0/invoke/three/method/v1/c "], sent);
        Assert.Throws<InvalidOperationException>(
            () => services.AddKeyedDaprDynamoClient("carts", options => options.BaseAddress = new Uri("http://four")));
    }

    [Fact]
    public async Task Clients_of_one_registration_share_discovered_nodes()
    {
        var nodes = new ScriptedNodes();
        var services = new ServiceCollection();
        services.AddKeyedDaprDynamoClient("carts", options =>
        {
            options.Nodes = ["http://n1"];
            options.Json = new(JsonSerializerDefaults.Web) { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };
        }).ConfigurePrimaryHttpMessageHandler(() => nodes);
        await using var provider = services.BuildServiceProvider();
        DaprDynamoClient NewClient() => provider.GetRequiredKeyedService<DaprDynamoClient>("carts");

        await Poll.UntilAsync(
            async () =>
            {
                await NewClient().GetAsync<int>("cart");
                return nodes.Sent[^1] == "n2 GET";
            },
            () => $"New clients do not use the nodes that earlier ones discovered. Last request: {nodes.Sent[^1]}");

        Assert.Same(JsonNamingPolicy.SnakeCaseLower, NewClient().Json.PropertyNamingPolicy);
    }

    [Theory]
    [InlineData("http://store")]
    [InlineData("https+http://store")]
    public async Task Node_name_is_resolved_by_service_discovery(string name)
    {
        var nodes = new ScriptedNodes { SupportsDiscovery = false };
        var services = new ServiceCollection();
        services.AddSingleton<IConfiguration>(
            new ConfigurationBuilder().AddInMemoryCollection([new("Services:store:http:0", "http://n3")]).Build());
        services.AddServiceDiscovery();
        services.ConfigureHttpClientDefaults(static http => http.AddServiceDiscovery());
        services.AddDaprDynamoClient(options => options.Nodes = [name]).ConfigurePrimaryHttpMessageHandler(() => nodes);
        await using var provider = services.BuildServiceProvider();

        await provider.GetRequiredService<DaprDynamoClient>().CreateAsync("cart", 1);

        Assert.Equal(["n3 POST"], nodes.Sent);
    }

    [Fact]
    public async Task Nodes_named_by_app_ids_are_called_through_the_sidecar()
    {
        var sent = new List<string>();
        var services = new ServiceCollection();
        services.AddDaprDynamoClient(options => options.Nodes = ["node-1", "node-2"])
            .ConfigurePrimaryHttpMessageHandler(() => new StubHandler(request =>
            {
                lock (sent)
                {
                    sent.Add(request.RequestUri!.AbsolutePath);
                }

                return request.RequestUri!.AbsolutePath.Contains("node-1", StringComparison.Ordinal)
                    ? new HttpResponseMessage(HttpStatusCode.InternalServerError)
                    {
                        Content = new StringContent("""{"errorCode":"ERR_DIRECT_INVOKE","message":"connection refused"}"""),
                    }
                    : new HttpResponseMessage(HttpStatusCode.Created) { Content = new StringContent("""{"clock":"c"}""") };
            }));
        await using var provider = services.BuildServiceProvider();

        Assert.True((await provider.GetRequiredService<DaprDynamoClient>().CreateAsync("a", 1)).Created);

        lock (sent)
        {
            Assert.Equal(
                ["/v1.0/invoke/node-1/method/v1/a", "/v1.0/invoke/node-2/method/v1/a"],
                sent.Where(path => path.EndsWith("/a", StringComparison.Ordinal)));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Default_resilience_handler_does_not_repeat_creates(bool isAddedFirst)
    {
        var tries = 0;
        var services = new ServiceCollection();
        void AddDefaults() =>
            services.ConfigureHttpClientDefaults(
                http => http.AddStandardResilienceHandler(resilience => resilience.Retry.Delay = TimeSpan.Zero));
        if (isAddedFirst)
        {
            AddDefaults();
        }

        services.AddDaprDynamoClient(options => options.BaseAddress = new Uri("http://one"))
            .ConfigurePrimaryHttpMessageHandler(() => new StubHandler(_ =>
            {
                tries++;
                return new HttpResponseMessage(HttpStatusCode.BadGateway);
            }));
        if (!isAddedFirst)
        {
            AddDefaults();
        }

        await using var provider = services.BuildServiceProvider();
        await Assert.ThrowsAsync<DaprDynamoUnavailableException>(
            () => provider.GetRequiredService<DaprDynamoClient>().CreateAsync("cart", 1));

        Assert.Equal(1, tries);
    }
}
