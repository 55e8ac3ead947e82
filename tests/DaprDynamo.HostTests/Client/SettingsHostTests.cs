using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Client.Settings;
using DaprDynamo.HostTests.Testing;
using DaprDynamo.SettingsApp;
using DaprDynamo.Testing;
using DaprDynamo.TestKit.Fakes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>Applications that load their settings from a real node. <c>SettingsSourceTests</c> has the special cases.</summary>
public sealed class SettingsHostTests : IAsyncLifetime
{
    private const string Key = "shop/settings";

    private DaprDynamoTestCluster _cluster = null!;

    public async ValueTask InitializeAsync() => _cluster = await PatientCluster.StartAsync(nodeCount: 1);

    public async ValueTask DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Options_log_levels_feature_flags_and_health_follow_the_keys()
    {
        await WriteAsync(Key, """{"Checkout":{"MaxItems":5}}""");
        await using var factory = new WebApplicationFactory<CheckoutOptions>();
        await using var shop = factory.WithWebHostBuilder(host => host.UseContentRoot(AppContext.BaseDirectory)
            .UseSetting("ConnectionStrings:store", "http://store.invalid").UseDaprDynamo(_cluster)
            .ConfigureLogging(logging => logging.AddFakeLogging()));
        using var http = shop.CreateClient();
        var log = new FakeLogger(shop.Services.GetFakeLogCollector());
        Assert.Equal("5 items, coupons False, debug False", await http.GetStringAsync("/"));

        await WriteAsync(Key, """{"Checkout":{"MaxItems":6},"FeatureManagement":{"Coupons":true},"Logging":{"LogLevel":{"Default":1}}}""");
        await ExpectAsync("/", "6 items, coupons True, debug True");

        await WriteAsync($"{Key}/production", """{"Checkout":{"MaxItems":"secret"}}""");
        await Poll.UntilAsync(() => log.Warnings().Exists(text => text.Contains("listener", StringComparison.Ordinal)), () => "No log.");
        await WriteAsync($"{Key}/production", """{"Checkout":{"MaxItems":7}}""");
        await Poll.UntilAsync(async () => await Record.ExceptionAsync(() => http.GetStringAsync("/")) is null, () => "Binding fails.");
        await ExpectAsync("/", "7 items, coupons True, debug True");
        Assert.DoesNotContain(log.Warnings(), text => text.Contains("secret", StringComparison.Ordinal));

        await _cluster.StopAllAsync();
        await ExpectAsync("/health", "Degraded");
        Assert.Equal("7 items, coupons True, debug True", await http.GetStringAsync("/"));
        await _cluster.StartAllAsync();
        await _cluster.Client.DeleteAsync($"{Key}/production");
        await ExpectAsync("/", "6 items, coupons True, debug True");
        await ExpectAsync("/health", "Healthy");

        Task ExpectAsync(string path, string text) => Poll.ForValueAsync(() => http.GetStringAsync(path), text.Equals, $"Not '{text}'.");
    }

    [Fact]
    public async Task Document_redirects_neither_its_own_source_nor_the_next()
    {
        await WriteAsync(Key, """{"ConnectionStrings":{"store":"http://store.invalid"}}""");
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration.AddInMemoryCollection([new("ConnectionStrings:store", _cluster.ConnectionString)]);
        builder.AddDaprDynamoConfiguration("store", Key, options => options.ConfigureClient = PatientCluster.SetTimeout);
        builder.AddDaprDynamoConfiguration("store", Key, options => options.ConfigureClient = PatientCluster.SetTimeout);
        using var host = builder.Build();

        await WriteAsync(Key, """{"ConnectionStrings":{"store":"http://store.invalid"},"A":1}""");
        builder.Configuration.Sources.Insert(0, new Microsoft.Extensions.Configuration.Memory.MemoryConfigurationSource());

        Assert.Equal("1", builder.Configuration["A"]);
    }

    [Fact]
    public void Sources_share_a_client_only_if_their_options_are_equal()
    {
        using var configuration = new ConfigurationManager();
        configuration.AddInMemoryCollection([new("ConnectionStrings:store", _cluster.ConnectionString)]);
        var clients = SettingsClients.Of(new ServiceCollection());

        var first = clients.GetOrCreate(configuration, "store", configure: null);

        Assert.Same(first, clients.GetOrCreate(configuration, "store", configure: null));
        Assert.NotSame(first, clients.GetOrCreate(configuration, "store", options => options.BearerToken = "other"));
        var missing = Assert.Throws<InvalidOperationException>(() => clients.GetOrCreate(configuration, "other", configure: null));
        Assert.Contains("ConnectionStrings:other", missing.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Redirection_that_comes_too_late_for_a_source_throws()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        using var configuration = builder.Configuration;
        configuration["ConnectionStrings:store"] = _cluster.ConnectionString;
        builder.AddDaprDynamoConfiguration("store", Key, options => options.IsOptional = true);

        var failure = Assert.Throws<InvalidOperationException>(() => builder.WebHost.UseDaprDynamo(_cluster));

        Assert.Contains("args", failure.Message, StringComparison.Ordinal);
    }

    private Task WriteAsync(string key, string json) =>
        _cluster.CreatePatientClient().OverwriteAsync(key, JsonSerializer.Deserialize<JsonElement>(json));
}
