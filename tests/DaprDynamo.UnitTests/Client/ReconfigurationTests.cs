using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>Tests a second <c>AddDaprDynamoClient</c> call, with which a test host overrides an application's registration.</summary>
public sealed class ReconfigurationTests
{
    private const string Token = "first";

    [Theory]
    [InlineData("base one", "base two", "http://two/v1/a ")]
    [InlineData("base one", "base one", "http://one/v1/a Bearer first")]
    [InlineData("base one", "nothing", "http://one/v1/a Bearer first")]
    [InlineData("base one", "base two token", "http://two/v1/a Bearer first")]
    [InlineData("base one", "base one anonymous", "http://one/v1/a ")]
    [InlineData("base one", "nodes two", "http://two/v1/a ")]
    [InlineData("base one", "nodes one", "http://one/v1/a Bearer first")]
    [InlineData("base one", "dapr one", "http://localhost:3500/v1.0/invoke/one/method/v1/a ")]
    [InlineData("nodes one", "base two", "http://two/v1/a ")]
    [InlineData("nodes one", "add two", "http://one/v1/a ")]
    [InlineData("dapr one", "base two", "http://two/v1/a ")]
    [InlineData("dapr one", "nodes two", "http://two/v1/a ")]
    [InlineData("dapr one", "dapr one", "http://localhost:3500/v1.0/invoke/one/method/v1/a Bearer first")]
    [InlineData("dapr one", "dapr two", "http://localhost:3500/v1.0/invoke/two/method/v1/a ")]
    [InlineData("nothing", "base two", "http://two/v1/a Bearer first")]
    public async Task Second_registration_keeps_the_first_token_unless_it_changes_the_address(string first, string second, string expected)
    {
        var services = new ServiceCollection();
        services.AddDaprDynamoClient(options => Configure(options, $"{first} token"));
        services.AddDaprDynamoClient(options => Configure(options, second));

        Assert.Equal(expected, await SendAsync(services));
    }

    [Fact]
    public async Task Registering_a_removed_client_again_keeps_its_earlier_options()
    {
        var services = new ServiceCollection();
        services.AddDaprDynamoClient(options => (options.BaseAddress, options.TimeoutMs) = (new Uri("http://one"), 12_345));
        services.RemoveAll<DaprDynamoClient>();
        services.AddDaprDynamoClient(options => Configure(options, "base two"));

        await using var provider = services.BuildServiceProvider();
        Assert.Equal(12_345, provider.GetRequiredService<IOptions<DaprDynamoClientOptions>>().Value.TimeoutMs);
        Assert.Equal("http://two/v1/a ", await SendAsync(services));
    }

    [Fact]
    public async Task Second_connection_string_replaces_the_first_and_its_health_check()
    {
        var builder = Builder(("ConnectionStrings:one", "Endpoints=http://one;Token=first"), ("ConnectionStrings:two", "http://two"));
        builder.AddDaprDynamoClient("one");
        builder.AddDaprDynamoClient("two");

        await using var provider = builder.Services.BuildServiceProvider();
        Assert.Single(provider.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations);
        Assert.Equal("http://two/v1/a ", await SendAsync(builder.Services));
    }

    [Fact]
    public async Task Missing_connection_string_is_ignored_if_a_later_registration_sets_the_address()
    {
        var builder = Builder();
        builder.AddDaprDynamoClient("missing");
        builder.Services.AddDaprDynamoClient(options => Configure(options, "base two"));

        Assert.Equal("http://two/v1/a ", await SendAsync(builder.Services));
    }

    [Fact]
    public async Task Missing_connection_string_throws_instead_of_reusing_an_earlier_registration()
    {
        var builder = Builder(("ConnectionStrings:one", "http://one"));
        builder.AddDaprDynamoClient("one");
        builder.AddDaprDynamoClient("missing");

        await Assert.ThrowsAsync<InvalidOperationException>(() => SendAsync(builder.Services));
    }

    [Fact]
    public void Configuration_that_asks_updates_to_merge_is_rejected()
    {
        var builder = Builder(("ConnectionStrings:one", "http://one"), ("Aspire:DaprDynamo:Client:UpdateMode", "merge"));

        Assert.Throws<InvalidOperationException>(() =>
        {
            builder.AddDaprDynamoClient("one");
            using var provider = builder.Services.BuildServiceProvider();
            return provider.GetRequiredService<IOptions<DaprDynamoClientOptions>>().Value;
        });
    }

    private static HostApplicationBuilder Builder(params (string Key, string? Value)[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(settings.Select(setting => KeyValuePair.Create(setting.Key, setting.Value)));
        return builder;
    }

    private static void Configure(DaprDynamoClientOptions options, string description)
    {
        var words = description.Split(' ');
        switch (words[0])
        {
            case "base":
                options.BaseAddress = new Uri($"http://{words[1]}");
                break;
            case "nodes":
                options.Nodes = [$"http://{words[1]}"];
                break;
            case "add":
                options.Nodes.Add($"http://{words[1]}");
                break;
            case "dapr":
                options.UseDapr(words[1]);
                break;
        }

        if (words[^1] is "token" or "anonymous")
        {
            options.BearerToken = words[^1] == "token" ? Token : null;
        }
    }

    /// <summary>Sends one write, and returns its address and token.</summary>
    private static async Task<string> SendAsync(IServiceCollection services)
    {
        var sent = "";
        services.AddHttpClient(nameof(DaprDynamoClient)).ConfigurePrimaryHttpMessageHandler(() => new StubHandler(request =>
        {
            if (request.Method == HttpMethod.Get)
            {
                return ScriptedNodes.Problem(404, ProblemTypes.NoSuchPath);
            }

            sent = $"{request.RequestUri} {request.Headers.Authorization}";
            return ScriptedNodes.CreateResponse(HttpStatusCode.Created, """{"clock":"c"}""");
        }));
        await using var provider = services.BuildServiceProvider();
        await provider.GetRequiredService<DaprDynamoClient>().CreateAsync("a", 1);
        return sent;
    }
}
