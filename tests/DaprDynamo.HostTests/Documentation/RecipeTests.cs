using System.Collections.Concurrent;
using System.Net;
using System.Text.RegularExpressions;
using DaprDynamo.Client;
using DaprDynamo.HostTests.Testing;
using DaprDynamo.Portal.Components.Pages.Api;
using DaprDynamo.Testing;
using DaprDynamo.TestKit.Documentation;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace DaprDynamo.HostTests.Documentation;

/// <summary>Runs the recipes of <c>dotnet.md</c>, as they are printed, against the testing package, with a named client's token.</summary>
[Trait("Tier", "CI")]
public sealed partial class RecipeTests : IAsyncLifetime
{
    private const string ShopToken = "the-token-of-the-named-client";
    private const string ReaderToken = "the-token-of-the-reading-client";

    // The blocks that cannot run alone, each by a text that only it contains, and the test that runs it or the reason why none does.
    private static readonly Dictionary<string, string> RunElsewhere = new(StringComparer.Ordinal)
    {
        ["AddEndpointFilter"] = nameof(Rate_limiter_rejects_requests_over_the_limit_until_the_window_ends),
        ["FollowAsync"] = nameof(Watch_recipe_survives_a_start_during_an_outage),
        ["AddDaprDynamoConfiguration"] = nameof(Settings_recipe_follows_a_key_that_its_token_may_only_read),
        ["WebApplicationFactory<Program>"] = "TestingPackageTests, because the factory needs an application project",
    };

    private static readonly string[] ShopPrefixes =
    [
        "carts/", "visits", "stock/", "shop/", "cache/", "data-protection-keys", "orders/", "accounts/", "users/", "emails/", "locks/",
        "reports/", "limits/", "inbox/", "readings/",
    ];

    private DaprDynamoTestCluster _cluster = null!;

    /// <summary>The first line of each block that runs alone.</summary>
    public static TheoryData<int> Lines =>
        [.. RecipeBlocks.Where(block => !RunElsewhere.Keys.Any(text => Contains(block, text))).Select(block => block.Line)];

    private static IEnumerable<CodeBlock> RecipeBlocks =>
        MarkdownPage.At("src/docs/dotnet.md").Blocks.Where(block => block.Language == "csharp");

    /// <summary>A client that may use only <see cref="ShopPrefixes"/>.</summary>
    private DaprDynamoClient Shop { get; set; } = null!;

    public async ValueTask InitializeAsync()
    {
        var options = PatientCluster.CreateOptions();
        options.Settings["ApiToken"] = ExampleServers.ApiToken;
        options.Settings["ClusterToken"] = ExampleServers.ClusterToken;
        options.Settings["Clients:shop:Tokens:0"] = ShopToken;
        options.Settings["Clients:reader:Tokens:0"] = ReaderToken;
        options.Settings["Clients:reader:Read:0"] = "shop/settings";
        options.Settings["Clients:reader:Read:1"] = "orders/";
        foreach (var (index, prefix) in ShopPrefixes.Index())
        {
            options.Settings[$"Clients:shop:Write:{index}"] = prefix;
        }

        _cluster = await DaprDynamoTestCluster.StartAsync(options);
        Shop = CreateClient(ShopToken, LongTimeouts.ClientTimeoutMs);
    }

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    /// <summary>Runs a block with all rights. If it registers services, their application must also start and reach the cluster.</summary>
    [Theory]
    [MemberData(nameof(Lines))]
    public async Task Recipe_runs(int line)
    {
        var block = RecipeBlocks.Single(each => each.Line == line);
        var client = CreateClient(ExampleServers.ApiToken, LongTimeouts.ClientTimeoutMs);
        await client.OverwriteAsync("accounts/ann", 15);
        await client.OverwriteAsync("accounts/bo", 0);
        var builder = CreateBuilder(ExampleServers.ApiToken);
        var registeredCount = builder.Services.Count;
        var code = LocalNodeAddress().Replace(block.Code, _ => _cluster.Nodes[0].Address.GetLeftPart(UriPartial.Authority))
            .Replace("builder.Build()", "(WebApplication)(testResult = builder.Build())", StringComparison.Ordinal);
        var example = new CSharpExample(code);
        Assert.True(example.HasStatements, $"The block at {block} only declares types. Give it a test, and an entry in RunElsewhere.");

        var built = (WebApplication?)await example.RunAsync(client, builder);

        if (builder.Services.Count > registeredCount)
        {
            await using var app = built ?? builder.Build();
            await app.StartAsync();
            Assert.Equal(15, (await app.Services.GetRequiredService<IDaprDynamoClient>().GetAsync<int>("accounts/ann")).Value);
            await app.StopAsync();
        }
    }

    [Fact]
    public void Each_entry_for_a_block_that_runs_elsewhere_matches_one_block() =>
        Assert.All(RunElsewhere.Keys, text => Assert.Single(RecipeBlocks, block => Contains(block, text)));

    [Fact]
    public async Task Cart_example_merges_siblings_and_adds_an_item()
    {
        await Shop.CreateAsync("carts/ann", Array.Empty<string>());
        var clock = (await Shop.GetAsync<string[]>("carts/ann")).Clock!;
        await Shop.PutAsync<string[]>("carts/ann", ["milk"], clock);
        await Shop.PutAsync<string[]>("carts/ann", ["eggs"], clock);

        await new CSharpExample(Recipe("Shopping cart")[0]).RunAsync(Shop);

        Assert.Equal(["eggs", "milk", "tea"], (await Shop.GetAsync<string[]>("carts/ann")).Value.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Inbox_recipe_pages_from_the_newest_message_to_the_oldest()
    {
        await Task.WhenAll(Enumerable.Range(10, 25).Select(day => Shop.CreateAsync($"inbox/ann/2020-01-{day}", $"{day}")));

        var code = Recipe("Inbox")[0] + "\ntestResult = page.Items.Concat(older.Items).Select(item => item.Value.Value).ToList();";
        var shown = (List<string>)(await new CSharpExample(code).RunAsync(Shop))!;

        Assert.Equal(["Welcome!", .. Enumerable.Range(10, 25).Reverse().Select(day => $"{day}")], shown);
    }

    [Fact]
    public async Task Time_series_recipe_deletes_only_the_old_readings()
    {
        string[] kept = [$"readings/oven/{DateTime.UtcNow.AddDays(-29):O}", "readings/other/2020-01-01"];
        await Task.WhenAll(kept.Append($"readings/oven/{DateTime.UtcNow.AddDays(-31):O}").Select(key => Shop.CreateAsync(key, 1.5)));

        await new CSharpExample(Recipe("Time series")[0]).RunAsync(Shop);

        var remaining = await Shop.ListAsync("readings/").ToListAsync();
        Assert.Equal((3, 2), (remaining.Count, remaining.Intersect(kept).Count()));
    }

    [Fact]
    public async Task Extension_data_example_keeps_the_unknown_member()
    {
        await new CSharpExample(Recipe("Values")[0]).RunAsync(Shop);

        Assert.Equal("""{"name":"Anna","phone":"555"}""", (await Shop.GetAsync<object>("users/ann")).Value.ToString());
    }

    [Fact]
    public async Task Portal_API_page_runs_with_the_methods_of_the_recipes()
    {
        var steps = new ApiSnippets(_cluster.Nodes[0].Address, requiresToken: false).CSharp;
        string[] writes = [.. steps.Skip(1).Select(step => step.Text)];
        const string Read = """testResult = await store.GetAsync<object>("demo/hello");""";
        var code = string.Join('\n', ["var store = client;", .. writes[..^1], Read, writes[^1]]);

        var patched = await new CSharpExample(code).RunAsync(CreateClient(ExampleServers.ApiToken, LongTimeouts.ClientTimeoutMs));

        Assert.Equal("""{"text":"good night","views":1}""", Assert.IsType<Versioned<object>>(patched).Value.ToString());
    }

    [Fact]
    public async Task Counter_example_increments_the_counter_by_one()
    {
        await new CSharpExample(Recipe("Counter")[0]).RunAsync(Shop);

        Assert.Equal(1, (await Shop.GetAsync<long>("visits")).Value);
    }

    [Fact]
    public async Task Stock_examples_sell_and_move_only_what_is_left()
    {
        var example = new CSharpExample(Recipe("Stock")[0]);

        await example.RunAsync(Shop);
        await example.RunAsync(Shop);

        Assert.Equal("""{"left":1,"sold":2}""", (await Shop.GetAsync<object>("stock/tea")).Value.ToString());
        Assert.Equal("""{"left":5}""", (await Shop.GetAsync<object>("stock/outlet/tea")).Value.ToString());
    }

    [Fact]
    public async Task Rate_limiter_rejects_requests_over_the_limit_until_the_window_ends()
    {
        // A longer window cannot expire on a slow machine.
        var code = Recipe("Rate limiter")[0].Replace("FromMinutes", "FromHours", StringComparison.Ordinal);
        var example = new CSharpExample($"testResult = app = builder.Build();\n{code}");
        await using var app = (WebApplication)(await example.RunAsync(Shop, CreateBuilder()))!;
        await app.StartAsync();
        using var browser = new HttpClient { BaseAddress = new(app.Urls.Single()), Timeout = TestTimeout.Max };
        await browser.GetStringAsync("/search");
        await Shop.IncrementAsync("limits/127.0.0.1", 98);

        Assert.Equal("Found.", await browser.GetStringAsync("/search"));
        await _cluster.AdvanceTimeAsync(TimeSpan.FromMinutes(30));
        using var rejected = await browser.GetAsync("/search");
        Assert.Equal(HttpStatusCode.TooManyRequests, rejected.StatusCode);
        Assert.InRange(rejected.Headers.RetryAfter?.Delta?.TotalMinutes ?? 0, 2, 30);
        await _cluster.AdvanceTimeAsync(rejected.Headers.RetryAfter!.Delta!.Value);
        Assert.Equal("Found.", await browser.GetStringAsync("/search"));
    }

    [Fact]
    public async Task Batch_example_creates_an_order()
    {
        await new CSharpExample(Recipe("Batches")[0]).RunAsync(Shop);

        Assert.Equal("carts/ann", (await Shop.GetAsync<string>("orders/4711")).Value);
    }

    [Fact]
    public async Task Transaction_recipes_transfer_index_and_publish()
    {
        await Shop.OverwriteAsync("accounts/ann", 15);
        await Shop.OverwriteAsync("accounts/bo", 0);

        foreach (var example in Recipe("Transactions").Select(static code => new CSharpExample(code)))
        {
            await example.RunAsync(Shop);
            await example.RunAsync(Shop);
        }

        Assert.Equal(15, (await Shop.GetAsync<int>("accounts/bo")).Value);
        Assert.Equal(17, (await Shop.GetAsync<int>("emails/ann@example.com")).Value);
        Assert.Equal("All is well.", (await Shop.GetAsync<string>("reports/latest")).Value);
    }

    [Fact]
    public async Task Watch_recipe_reports_a_change_during_the_listing()
    {
        await Shop.OverwriteAsync("orders/1", "listed");
        var code = Recipe("List and watch")[0].Replace("Console.WriteLine(", """
            if (item.Key == "orders/1") testOutput(item);
            if (orders.TryGetValue("orders/2", out var late) && (testResult = late.Value) is not null) return;
            _ = (
            """, StringComparison.Ordinal);
        var example = new CSharpExample(code) { Output = _ => Shop.OverwriteAsync("orders/2", "late").GetAwaiter().GetResult() };

        Assert.Equal("late", await example.RunAsync(CreateClient(ReaderToken, LongTimeouts.ClientTimeoutMs)));
    }

    [Fact]
    public async Task Settings_recipe_follows_a_key_that_its_token_may_only_read()
    {
        await Shop.OverwriteAsync("shop/settings", new { Checkout = new { MaxItems = 50 } });
        var builder = CreateBuilder();
        builder.Configuration["ConnectionStrings:store"] = $"{_cluster.ConnectionString};Token={ReaderToken}";
        var code = Recipe("Settings")[0].Replace("class ", """
            testResult = new Func<IServiceProvider, int>(services =>
                services.GetRequiredService<Microsoft.Extensions.Options.IOptionsMonitor<CheckoutOptions>>().CurrentValue.MaxItems);
            class
            """ + " ", StringComparison.Ordinal);
        var readMaxItems = (Func<IServiceProvider, int>)(await new CSharpExample(code).RunAsync(builder: builder))!;
        await using var app = builder.Build();
        Assert.Equal(50, readMaxItems(app.Services));

        await Shop.OverwriteAsync("shop/settings/production", new { Checkout = new { MaxItems = 7 } });

        await Poll.UntilAsync(() => readMaxItems(app.Services) == 7, () => "The options have not changed.");
    }

    [Fact]
    public async Task Watch_recipe_survives_a_start_during_an_outage()
    {
        await Shop.OverwriteAsync("orders/1", "listed");
        await _cluster.StopAllAsync();
        var (logger, output) = (new FakeLogger(), new ConcurrentQueue<object>());
        using var stopping = new CancellationTokenSource();
        var code = Recipe("List and watch")[0].Replace("Console.WriteLine(", "testOutput(", StringComparison.Ordinal);
        var example = new CSharpExample(code) { Output = output.Enqueue, Stopping = stopping.Token };
        using var http = new HttpClient();
        var options = new DaprDynamoClientOptions { Nodes = [.. _cluster.Addresses], BearerToken = ShopToken, TimeoutMs = 2000 };

        var running = example.RunAsync(new(http, options, time: null, logger));
        try
        {
            await Poll.UntilAsync(() => running.IsCompleted || logger.Collector.Count > 0, () => "The recipe has not noticed the outage.");
            await _cluster.StartAllAsync();
            await Poll.UntilAsync(() => running.IsCompleted || output.Count == 2, () => "The recipe has not listed the order.");
        }
        finally
        {
            await stopping.CancelAsync();
        }

        await running.ContinueWith(ended => Assert.Null(ended.Exception), TaskScheduler.Default);
        Assert.Equal(["Value: 1 orders", "CaughtUp: 1 orders"], output);
    }

    [Fact]
    public async Task Session_and_data_protection_recipes_share_a_session_between_instances()
    {
        var code = $"{Recipe("Data protection")[0]}\n{Recipe("Sessions")[0]}\ntestResult = app;";
        await using var first = await StartCountingAppAsync(code);
        await using var second = await StartCountingAppAsync(code);
        using var browser = TestHttp.Create();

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

    [GeneratedRegex(@"http://(localhost|127\.0\.0\.1):508\d")]
    private static partial Regex LocalNodeAddress();

    private static bool Contains(CodeBlock block, string text) => block.Code.Contains(text, StringComparison.Ordinal);

    private static string[] Recipe(string heading) =>
        [.. RecipeBlocks.Where(block => block.Heading == heading).Select(block => block.Code)];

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

    private DaprDynamoClient CreateClient(string token, int timeoutMs) => _cluster.CreateClient(options =>
    {
        options.BearerToken = token;
        options.TimeoutMs = timeoutMs;
    });

    private WebApplicationBuilder CreateBuilder(string token = ShopToken)
    {
        // Use an empty builder, so that the application ignores the settings files in the tests' output folder.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder.Host.UseDefaultServiceProvider(provider => provider.ValidateOnBuild = true);
        builder.Services.AddRoutingCore().AddLongConnectTimeout().UseDaprDynamo(_cluster).AddDaprDynamoClient(static _ => { });
        builder.Services.PostConfigureAll<DaprDynamoClientOptions>(options =>
        {
            options.BearerToken = token;
            options.TimeoutMs = LongTimeouts.ClientTimeoutMs;
        });
        return builder;
    }
}
