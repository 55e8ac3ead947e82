using System.Net;
using DaprDynamo.ServiceDefaults.Guard;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Tests a host that has reached its connection limit.</summary>
public sealed class ConnectionLimitTests
{
    [Fact]
    public async Task Connection_above_the_limit_gets_503_and_open_connections_keep_working()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(static kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, static listen => ConnectionLimit.AddTo(listen, max: 4)));
        await using var host = builder.Build();
        host.MapGet("/", static () => "served");
        await host.StartAsync();
        var address = new Uri(host.Urls.First());
        List<HttpClient> served = [.. Enumerable.Range(0, 4).Select(_ => NewClient(address))];
        foreach (var client in served)
        {
            Assert.Equal("served", await client.GetStringAsync("/"));
        }

        using var extraClient = NewClient(address);
        using var rejection = await extraClient.GetAsync("/");

        Assert.Equal(
            (HttpStatusCode.ServiceUnavailable, "application/problem+json"),
            (rejection.StatusCode, rejection.Content.Headers.ContentType?.MediaType));
        Assert.Contains("Too many connections are open.", await rejection.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal("served", await served[0].GetStringAsync("/"));
        served.ForEach(client => client.Dispose());
        await Poll.ForValueAsync(
            async () => (await extraClient.GetAsync("/")).StatusCode,
            status => status == HttpStatusCode.OK,
            "New connections are still rejected.");
    }

    private static HttpClient NewClient(Uri address) => new() { BaseAddress = address, Timeout = TestTimeout.Max };
}
