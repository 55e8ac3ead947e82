using DaprDynamo.Client;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Xunit;

namespace DaprDynamo.Aspire.Tests;

/// <summary>Tests clients that are configured by connection strings, as in an Aspire application.</summary>
public sealed class ClientTests
{
    [Fact]
    public void Clients_take_nodes_token_and_options_from_the_configuration()
    {
        using var host = HostWith(
            static builder =>
            {
                builder.AddDaprDynamoClient("store");
                builder.AddKeyedDaprDynamoClient("orders", static options => options.BearerToken += "!");
            },
            ("ConnectionStrings:store", "Endpoints=http://one:1,http://two:2;Token=\"a;b\";CombineRequests=true"),
            ("ConnectionStrings:orders", "http://three:3"),
            ("Aspire:DaprDynamo:Client:TimeoutMs", "700"),
            ("Aspire:DaprDynamo:Client:BearerToken", "for all"),
            ("Aspire:DaprDynamo:Client:orders:TimeoutMs", "900"));

        var options = host.Services.GetRequiredService<IOptionsMonitor<DaprDynamoClientOptions>>();

        Assert.Equal("http://one:1 http://two:2 a;b 700", Text(options.CurrentValue));
        Assert.Equal("http://three:3 for all! 900", Text(options.Get("orders")));
        Assert.Equal((true, false), (options.CurrentValue.CombineRequests, options.Get("orders").CombineRequests));
        Assert.NotNull(host.Services.GetRequiredKeyedService<DaprDynamoClient>("orders"));
        static string Text(DaprDynamoClientOptions options) =>
            $"{string.Join(' ', options.Nodes)} {options.BearerToken} {options.TimeoutMs}";
    }

    [Theory]
    [InlineData(null)]
    [InlineData("Endpoints=;Token=secret")]
    [InlineData("Endpoints=http://one:1;Tokn=secret")]
    [InlineData("Endpoints=http://one:1;secret")]
    [InlineData("Endpoints=http://one:1;CombineRequests=yes")]
    public async Task Application_does_not_start_without_a_valid_connection_string(string? text)
    {
        using var host = HostWith(static builder => builder.AddDaprDynamoClient("store"), ("ConnectionStrings:store", text));

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains("ConnectionStrings:store", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("=http://one:1;", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, HealthStatus.Unhealthy)]
    [InlineData("true", HealthStatus.Healthy)]
    public async Task Unreachable_store_is_unhealthy_unless_health_checks_are_disabled(string? isDisabled, HealthStatus expected)
    {
        using var host = HostWith(
            static builder => builder.AddDaprDynamoClient("store"),
            ("ConnectionStrings:store", $"http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}"),
            ("Aspire:DaprDynamo:Client:DisableHealthChecks", isDisabled));

        Assert.Equal(expected, (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status);
    }

    private static IHost HostWith(Action<IHostApplicationBuilder> add, params (string Key, string? Value)[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(settings.Select(setting => KeyValuePair.Create(setting.Key, setting.Value)));
        builder.Services.AddHealthChecks();
        add(builder);
        return builder.Build();
    }
}
