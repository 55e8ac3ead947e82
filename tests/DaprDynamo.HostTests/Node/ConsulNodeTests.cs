using DaprDynamo.Node;
using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Tests discovery through Consul when the catalog or the node's own address is misconfigured.</summary>
public class ConsulNodeTests
{
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Unrelated_service_with_the_node_tag_does_not_block_bootstrap()
    {
        await using var shop = await StartShopAsync();
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?>
        {
            ["Dynamo:NodeId"] = "node-1",
            ["Dynamo:Discovery"] = "Consul",
            ["Dynamo:AdvertisedAddress"] = "http://127.0.0.1:1",
            ["Dynamo:ConsulAddress"] = shop.Urls.First(),
        });

        await node.WaitUntilReadyAsync();
    }

    [Theory]
    [InlineData("urls", "http://0.0.0.0:0")]
    [InlineData("urls", "http://*:0")]
    [InlineData("urls", "http://[::]:0;http://127.0.0.1:0")]
    [InlineData("http_ports", "0")]
    public async Task Node_on_a_wildcard_address_needs_an_advertised_address_for_Consul(string name, string value)
    {
        var error = new StringWriter();

        var exitCode = await HostRunner.RunAsync(
            () => NodeHost.Build(
                [], new Dictionary<string, string?> { [name] = value, ["Dynamo:Storage"] = "Memory", ["Dynamo:Discovery"] = "Consul" }),
            NodeStartupFailure.Recognize,
            error);

        Assert.Equal(StartupFailure.ExitCodeBadOptions, exitCode);
        Assert.Contains("set Dynamo:AdvertisedAddress", error.ToString(), StringComparison.Ordinal);
        Assert.Single(error.ToString().TrimEnd().Split('\n'));
    }

    /// <summary>
    /// Starts one server with two roles: an unrelated web shop that carries the nodes' tag by mistake, and a fake Consul that lists it.
    /// </summary>
    private static async Task<WebApplication> StartShopAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var app = builder.Build();
        app.MapGet("/v1/catalog/services", () => Results.Text("""{"shop":["daprdynamo"]}""", "application/json"));
        app.MapGet("/v1/health/service/shop", (HttpContext context) => Results.Text(
            $$"""
            [{
              "Node":{"Address":"127.0.0.1"},
              "Service":{"Address":"127.0.0.1","Port":{{context.Connection.LocalPort}},"Meta":{ } },
              "Checks":[{"Status":"passing"}]
            }]
            """,
            "application/json"));
        app.MapGet("/v1/kv/{**key}", () => Results.NotFound());
        app.MapPut("/v1/kv/{**key}", () => Results.Text("true", "application/json"));
        app.MapGet("/v1/agent/{**rest}", () => Results.NotFound());
        app.MapPut("/v1/agent/{**rest}", () => Results.Ok());
        await app.StartAsync();
        return app;
    }
}
