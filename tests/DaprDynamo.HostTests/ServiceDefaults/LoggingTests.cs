using System.Text.Json;
using DaprDynamo.TestKit.Processes;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Serilog.Events;
using Xunit;

namespace DaprDynamo.HostTests.ServiceDefaults;

public sealed class LoggingTests
{
    [Fact]
    public async Task Log_line_shows_the_node_ID_category_and_message()
    {
        await using var host = await TestHost.StartAsync(node: "node-7");

        LoggerOf(host).LogWarning("kept {Count} hints for {Owner}", 3, "node-2");

        Assert.Contains("WRN node-7 Room: kept 3 hints for node-2", host.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Control_characters_in_a_value_are_escaped()
    {
        await using var host = await TestHost.StartAsync();

        LoggerOf(host).LogWarning("got {Value}", "a\r\n\e[2Jb\u202e\u2028");

        Assert.Contains(@"got a\u000d\u000a\u001b[2Jb\u202e\u2028", host.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Log_levels_are_read_from_the_Serilog_section()
    {
        await using var quiet = await TestHost.StartAsync();
        Assert.False(LoggerOf(quiet, "Microsoft.AspNetCore.Routing").IsEnabled(LogLevel.Information));
        Assert.True(LoggerOf(quiet).IsEnabled(LogLevel.Information));
        Assert.False(LoggerOf(quiet).IsEnabled(LogLevel.Debug));

        await using var configured = await TestHost.StartAsync(
            settings: [("Serilog:MinimumLevel:Override:Microsoft.AspNetCore", "Debug"), ("Serilog:MinimumLevel:Default", "Error")]);
        Assert.True(LoggerOf(configured, "Microsoft.AspNetCore.Routing").IsEnabled(LogLevel.Debug));
        Assert.False(LoggerOf(configured).IsEnabled(LogLevel.Warning));
    }

    [Fact]
    public async Task Default_log_level_of_the_host_applies_unless_settings_override_it()
    {
        await using var host = await TestHost.StartAsync(options: defaults => defaults.MinimumLogLevel = LogEventLevel.Warning);
        Assert.False(LoggerOf(host).IsEnabled(LogLevel.Information));

        await using var configured = await TestHost.StartAsync(
            options: defaults => defaults.MinimumLogLevel = LogEventLevel.Warning, settings: ("Serilog:MinimumLevel:Default", "Debug"));
        Assert.True(LoggerOf(configured).IsEnabled(LogLevel.Debug));
    }

    [Fact]
    public async Task Hosts_in_one_process_have_separate_logs()
    {
        await using var first = await TestHost.StartAsync(node: "node-1");
        await using (var second = await TestHost.StartAsync(node: "node-2"))
        {
            LoggerOf(first).LogInformation("from the first");
            LoggerOf(second).LogInformation("from the second");
            Assert.DoesNotContain("node-1", second.Log, StringComparison.Ordinal);
            Assert.Contains("node-2 Room: from the second", second.Log, StringComparison.Ordinal);
        }

        LoggerOf(first).LogInformation("still here");
        Assert.DoesNotContain("node-2", first.Log, StringComparison.Ordinal);
        Assert.Contains("node-1 Room: still here", first.Log, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Configured_log_sink_receives_compact_JSON_that_contains_no_user_keys()
    {
        using var folder = new TempFolder();
        var file = Path.Combine(folder.Path, "log.json");
        await using (var host = await StartLoggingHostAsync(
            ("Serilog:WriteTo:0:Name", "File"),
            ("Serilog:WriteTo:0:Args:path", file),
            ("Serilog:WriteTo:0:Args:formatter", "Serilog.Formatting.Compact.CompactJsonFormatter, Serilog.Formatting.Compact")))
        {
            await SendRequestAsync(host);
        }

        var log = await File.ReadAllTextAsync(file);
        var lines = log.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonElement.Parse(line)).ToList();
        var line = Assert.Single(lines, line => line.GetProperty("@mt").GetString() == "kept {Count} hints for {Owner}");
        Assert.Equal(3, line.GetProperty("Count").GetInt32());
        Assert.Equal(("node-1", "test-cluster", "abc"), (Text(line, "NodeId"), Text(line, "Cluster"), Text(line, "CorrelationId")));
        Assert.Equal(32, Text(line, "@tr").Length);
        Assert.DoesNotContain("secret", log, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Seq_receives_events_without_user_data()
    {
        const int requests = 1_500;
        await using var seq = await FakeCollector.StartAsync();
        await using (var host = await StartLoggingHostAsync(("Seq:ServerUrl", seq.Url), ("Seq:ApiKey", "key12")))
        {
            for (var request = 0; request < requests; request++)
            {
                await SendRequestAsync(host);
            }
        }

        Assert.All(seq.All, batch => Assert.Equal("key12", batch.SeqApiKey));
        Assert.InRange(seq.All.Count, 2, requests / 10);
        var events = seq.All.SelectMany(batch => batch.Body.Split('\n', StringSplitOptions.RemoveEmptyEntries))
            .Select(line => JsonElement.Parse(line))
            .ToList();
        Assert.Equal(requests, events.Count(line => line.GetProperty("@mt").GetString() == "kept {Count} hints for {Owner}"));
        Assert.All(seq.All, batch => Assert.DoesNotContain("secret", batch.Body, StringComparison.Ordinal));
    }

    private static Task<TestHost> StartLoggingHostAsync(params (string, string?)[] settings) => TestHost.StartAsync(
        app =>
            app.MapGet("/v1/{key}", (ILogger<LoggingTests> logger) => logger.LogInformation("kept {Count} hints for {Owner}", 3, "node-2")),
        settings: [("Serilog:MinimumLevel:Default", "Debug"), .. settings]);

    private static async Task SendRequestAsync(TestHost host)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/secret-key?clock=secret");
        request.Headers.Add("X-Correlation-Id", "abc");
        request.Headers.Add("Authorization", "Bearer secret");
        using var response = await host.Client.SendAsync(request);
        response.EnsureSuccessStatusCode();
    }

    private static string Text(JsonElement line, string property) => line.GetProperty(property).GetString()!;

    private static ILogger LoggerOf(TestHost host, string category = "Room") =>
        host.App.Services.GetRequiredService<ILoggerFactory>().CreateLogger(category);
}
