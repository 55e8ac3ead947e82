using DaprDynamo.Client;
using DaprDynamo.TestKit.Documentation;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.HostTests.Documentation;

/// <summary>Runs the recipes of <c>dotnet.md</c>, as they are printed, with the token of a named client.</summary>
[Collection(ExampleServersCollection.Name)]
public sealed class RecipeTests(ExampleServers servers) : IAsyncLifetime
{
    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => servers.ClearShopAsync();

    [Fact]
    public async Task Cart_example_merges_siblings_and_adds_an_item()
    {
        await servers.Shop.CreateAsync("carts/ann", Array.Empty<string>());
        var clock = (await servers.Shop.GetAsync<string[]>("carts/ann")).Clock!;
        await servers.Shop.PutAsync<string[]>("carts/ann", ["milk"], clock);
        await servers.Shop.PutAsync<string[]>("carts/ann", ["eggs"], clock);

        await new CSharpExample(Recipe("Shopping cart")[0]).RunAsync(servers.Shop);

        Assert.Equal(["eggs", "milk", "tea"], (await servers.Shop.GetAsync<string[]>("carts/ann")).Value.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Both_documented_counter_examples_increment_the_counter_by_one()
    {
        var increments = Recipe("Counter")[..2];

        await Task.WhenAll(increments.Select(code => new CSharpExample(code).RunAsync(servers.Shop)));

        Assert.Equal(2, (await servers.Shop.GetAsync<long>("visits")).Value);
    }

    [Fact]
    public async Task Retry_safe_counter_counts_a_repeated_id_once()
    {
        const string caller = """
            foreach (var id in new[] { "a", "b", "a" })
            {
                await new Counters(client).IncrementAsync("likes", id);
            }

            testResult = (await client.GetAsync<Counter>("likes")).Value.Total;

            """;

        Assert.Equal(2L, await new CSharpExample(caller + Recipe("Counter")[2]).RunAsync(servers.Shop));
    }

    [Fact]
    public async Task Batch_example_creates_an_order()
    {
        await new CSharpExample(Recipe("Batches")[0]).RunAsync(servers.Shop);

        Assert.Equal("carts/ann", (await servers.Shop.GetAsync<string>("orders/4711")).Value);
    }

    [Fact]
    public async Task Transaction_recipes_transfer_index_and_publish()
    {
        await servers.Shop.OverwriteAsync("accounts/ann", 15);
        await servers.Shop.OverwriteAsync("accounts/bo", 0);

        foreach (var example in Recipe("Transactions").Select(static code => new CSharpExample(code)))
        {
            await example.RunAsync(servers.Shop);
            await example.RunAsync(servers.Shop);
        }

        Assert.Equal(10, (await servers.Shop.GetAsync<int>("accounts/bo")).Value);
        Assert.Equal(17, (await servers.Shop.GetAsync<int>("emails/ann@example.com")).Value);
        Assert.Equal("All is well.", (await servers.Shop.GetAsync<string>("reports/latest")).Value);
    }

    [Fact]
    public async Task Watch_recipe_reports_a_change_during_the_listing()
    {
        await servers.Shop.OverwriteAsync("orders/1", "listed");
        var code = Recipe("List and watch")[0]
            .Replace("Console.WriteLine(key);", """await client.OverwriteAsync("orders/2", "late");""", StringComparison.Ordinal)
            .Replace("Console.WriteLine(", """if ((testResult = current.Value) is "late") break; _ = (""", StringComparison.Ordinal);

        Assert.Equal("late", await new CSharpExample(code).RunAsync(servers.Shop));
    }

    [Fact]
    public async Task Session_and_data_protection_recipes_share_a_session_between_instances()
    {
        var code = $"{Recipe("Data protection")[0]}\n{Recipe("Sessions")[0]}\ntestResult = app;";
        await using var first = await StartCountingAppAsync(code);
        await using var second = await StartCountingAppAsync(code);
        using var browser = new HttpClient { Timeout = TestTimeout.Max };

        Assert.Equal("1", await browser.GetStringAsync(first.Urls.Single()));
        Assert.Equal("2", await browser.GetStringAsync(second.Urls.Single()));
    }

    [Fact]
    public async Task HybridCache_recipe_shares_an_entry_between_instances()
    {
        var example = new CSharpExample($"{Recipe("HybridCache")[0]}\ntestResult = builder.Build();");
        await using var first = (WebApplication)(await example.RunAsync(builder: CreateBuilder()))!;
        await using var second = (WebApplication)(await example.RunAsync(builder: CreateBuilder()))!;

        await first.Services.GetRequiredService<HybridCache>().SetAsync("price", 7);

        Assert.Equal(7, await second.Services.GetRequiredService<HybridCache>().GetOrCreateAsync("price", _ => ValueTask.FromResult(0)));
    }

    private static string[] Recipe(string heading) =>
        [.. MarkdownPage.At("src/docs/dotnet.md").Blocks.Where(block => block.Heading == heading).Select(block => block.Code)];

    private async Task<WebApplication> StartCountingAppAsync(string code)
    {
        var app = (WebApplication)(await new CSharpExample(code).RunAsync(builder: CreateBuilder()))!;
        app.Run(async context =>
        {
            await context.Session.LoadAsync();
            var count = (context.Session.GetInt32("count") ?? 0) + 1;
            context.Session.SetInt32("count", count);
            await context.Session.CommitAsync();
            await context.Response.WriteAsJsonAsync(count);
        });
        await app.StartAsync();
        return app;
    }

    private WebApplicationBuilder CreateBuilder()
    {
        // Use an empty builder, so that the application ignores the node's and the portal's appsettings.json in the tests' output folder.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders();
        builder.Services.AddLongConnectTimeout().AddDaprDynamoClient(options =>
        {
            options.Nodes = [servers.SecuredAddress.ToString()];
            options.BearerToken = ExampleServers.ShopToken;
            options.TimeoutMs = LongTimeouts.ClientTimeoutMs;
        });
        return builder;
    }
}
