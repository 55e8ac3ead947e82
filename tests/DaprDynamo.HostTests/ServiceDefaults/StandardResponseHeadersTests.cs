using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace DaprDynamo.HostTests.ServiceDefaults;

public sealed class StandardResponseHeadersTests
{
    [Fact]
    public async Task Responses_are_no_store_unless_the_endpoint_sets_Cache_Control()
    {
        await using var host = await TestHost.StartAsync(app =>
        {
            app.MapGet("/value", () => "1");
            app.MapGet("/file", (HttpContext context) =>
            {
                context.Response.Headers.CacheControl = "max-age=60";
                return "body {}";
            });
        });

        Assert.Equal(["no-store", "no-store", "max-age=60"], await Task.WhenAll(new[] { "/value", "/missing", "/file" }.Select(async path =>
        {
            using var response = await host.Client.GetAsync(new Uri(path, UriKind.Relative));
            return $"{response.Headers.CacheControl}";
        })));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Responses_of_a_node_are_marked_no_store()
    {
        await using var node = await TestNode.StartAsync();
        foreach (var path in new[] { "/v1/cart", "/admin/members", "/openapi/v1.json", "/metrics" })
        {
            using var response = await node.Http.GetAsync(new Uri(path, UriKind.Relative));
            Assert.Equal((path, true), (path, response.Headers.CacheControl?.NoStore));
        }
    }
}
