using System.Net;
using DaprDynamo.Client;
using DaprDynamo.HostTests.PublicApi;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Tests two instances of an ASP.NET Core application that store their sessions in the cluster.</summary>
[Collection(FiveNodes.Name)]
[Trait("Tier", "Release")]
public sealed class SessionTests(FiveNodes nodes, ITestOutputHelper output) : ClusterTest(nodes, output)
{
    private readonly string _prefix = NewKeys(1)[0];

    [Fact]
    public async Task Web_session_survives_the_crash_of_a_node_that_stores_it()
    {
        await using var first = await StartShopAsync();
        await using var second = await StartShopAsync();
        using var browser = new HttpClient(new HttpClientHandler { CookieContainer = new CookieContainer() }) { Timeout = TestTimeout.Max };
        Assert.Equal("milk", await AddAsync(browser, first, "milk"));

        var keys = (await AnyApi(0).SendAsync(HttpMethod.Get, $"/v1?prefix={_prefix}/session/")).ShouldBeJson(200).Json.GetProperty("keys");
        var replicas = await Nodes.PrimariesAsync(Assert.Single(keys.EnumerateArray()).GetString()!);
        await Nodes.KillAsync(Nodes.Cluster.Node(replicas[0]));

        // The second instance can decrypt the cookie, because both share their data protection keys through the cluster.
        Assert.Equal("milk, bread", await AddAsync(browser, second, "bread"));
        Assert.Equal("milk, bread, tea", await AddAsync(browser, first, "tea"));
    }

    private static async Task<string> AddAsync(HttpClient browser, WebApplication shop, string item)
    {
        using var response = await browser.PostAsync(new Uri($"{shop.Urls.First()}/cart/{item}"), content: null);
        response.EnsureSuccessStatusCode();
        return await response.Content.ReadAsStringAsync();
    }

    private async Task<WebApplication> StartShopAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddLongConnectTimeout().AddDaprDynamoClient(options =>
            options.Nodes = [.. Nodes.Cluster.Nodes.Take(2).Select(static node => node.Address.GetLeftPart(UriPartial.Authority))]);
        builder.Services.AddDaprDynamoCache(options => options.KeyPrefix = $"{_prefix}/session/");
        builder.Services.AddDataProtection().SetApplicationName("shop").PersistKeysToDaprDynamo($"{_prefix}/keys");
        builder.Services.AddSession();

        var shop = builder.Build();
        shop.UseSession();
        shop.MapPost("/cart/{item}", async (HttpContext context, string item) =>
        {
            await context.Session.LoadAsync();
            var cart = context.Session.GetString("cart") is { } before ? $"{before}, {item}" : item;
            context.Session.SetString("cart", cart);
            await context.Session.CommitAsync();
            return cart;
        });
        await shop.StartAsync();
        return shop;
    }
}
