using DaprDynamo.ServiceDefaults.Logging;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Serilog;
using Serilog.Core;
using Serilog.Events;
using Xunit;

namespace DaprDynamo.HostTests.ServiceDefaults;

/// <summary>Checks that a log destination that is down, slow or rejects events is reported, and costs bounded memory and time.</summary>
public sealed class LogDeliveryTests : IDisposable
{
    private const int BudgetBytes = 100_000;

    private readonly LogBudget _budget = new(BudgetBytes);
    private readonly FakeTimeProvider _time = new();
    private readonly CapturedLog _console = new();
    private readonly DeliveryReport _report;

    public LogDeliveryTests()
    {
        var console = LoggerOf(_console);
        _report = new DeliveryReport("Seq", _time, () => console);
    }

    [Theory]
    [InlineData(1, 200)]
    [InlineData(10_000, 5)]
    public async Task Queue_for_a_hanging_Seq_is_bounded_by_count_and_bytes(int textLength, int maxQueued)
    {
        await using var seq = await FakeSeq.StartAsync(FakeSeq.NeverRespondStatus);
        var sink = SinkFor(seq);
        using var logger = LoggerOf(sink);

        Repeat(1000, () => logger.Information("{Text}", new string('x', textLength)));

        Assert.InRange(1000 - _report.DroppedEventCount, 1, maxQueued);
        await sink.CloseAsync(TimeSpan.Zero);
        Assert.Equal((1000, 0), (_report.DroppedEventCount, _budget.UsedBytes));
        Assert.Contains("no response before shutdown", _console.Output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Queued_events_arrive_once_when_Seq_is_back()
    {
        await using var seq = await FakeSeq.StartAsync(503);
        var sink = SinkFor(seq);
        using var logger = LoggerOf(sink);
        logger.Information("first");
        await Poll.UntilAsync(() => _console.Output.Contains("status 503"), _console.Output.ToString);

        seq.Status = 201;
        logger.Information("second");
        await sink.CloseAsync(TestTimeout.Max);

        Assert.Equal(["first", "second"], seq.Events.Select(each => each.GetProperty("@mt").GetString()));
        Assert.Equal((0, 0), (_report.DroppedEventCount, _budget.UsedBytes));
        Assert.Contains("has resumed", _console.Output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Batch_that_Seq_can_never_accept_is_dropped_without_a_retry()
    {
        await using var seq = await FakeSeq.StartAsync(413);
        var sink = SinkFor(seq);
        using var logger = LoggerOf(sink);
        logger.Information("first");
        await Poll.UntilAsync(() => _console.Output.Contains("status 413"), _console.Output.ToString);

        seq.Status = 201;
        logger.Information("second");
        await sink.CloseAsync(TestTimeout.Max);

        Assert.Equal("second", Assert.Single(seq.Events).GetProperty("@mt").GetString());
        Assert.Equal((1, 0), (_report.DroppedEventCount, _budget.UsedBytes));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Events_below_the_minimum_level_set_by_Seq_are_not_counted_as_dropped()
    {
        await using var seq = await FakeSeq.StartAsync();
        seq.MinimumLevel = "Warning";
        var sink = SinkFor(seq);
        using var logger = LoggerOf(sink);

        // Send two batches: the Seq sink has applied the level from the first response by the time it sends the second batch.
        for (var batch = 1; batch <= 2; batch++)
        {
            logger.Warning("kept");
            await Poll.UntilAsync(() => seq.Events.Count == batch, () => $"Batch {batch} has not arrived.");
        }

        Repeat(1000, () => logger.Information("ignored"));
        await sink.CloseAsync(TestTimeout.Max);

        Assert.Equal((2, 0, 0), (seq.Events.Count, _report.DroppedEventCount, _budget.UsedBytes));
    }

    [Fact]
    public void Flood_of_request_log_events_does_not_cause_other_log_events_to_be_dropped()
    {
        using var logger = LoggerOf(new CallbackSink(each => _report.RecordDrops(_budget.Reserve(each) is null ? 1 : 0)));
        Repeat(1000, () => logger.Warning("{Route} failed", "/v1/{key}"));
        var dropped = _report.DroppedEventCount;

        Repeat(10, () => logger.Information("Summary"));

        Assert.InRange(dropped, 1, 999);
        Assert.Equal(dropped, _report.DroppedEventCount);
    }

    [Fact]
    public async Task Stalled_console_blocks_neither_logging_nor_shutdown()
    {
        using var reader = new ManualResetEventSlim();
        var written = 0;
        var console = LoggerOf(new CallbackSink(_ =>
        {
            reader.Wait();
            Interlocked.Increment(ref written);
        }));
        var sink = new BackgroundSink(console, _budget, _report);
        using var logger = LoggerOf(sink);

        Repeat(1000, () => logger.Information("event"));
        await sink.CloseAsync(TimeSpan.Zero);

        reader.Set();
        await sink.CloseAsync(TestTimeout.Max);
        Assert.InRange(written, 1, 200);
        Assert.Equal((1000, 0), (written + _report.DroppedEventCount, _budget.UsedBytes));
    }

    [Fact]
    public void Dropped_log_events_and_delivery_failures_are_each_reported_once_a_minute()
    {
        Repeat(150, () =>
        {
            _report.RecordDrops(10);
            _report.RecordFailure("refused");
            _time.Advance(TimeSpan.FromSeconds(1));
        });
        _time.Advance(TimeSpan.FromHours(1));

        var lines = _console.Output.ToString().Split('\n');
        Assert.Equal(3, lines.Count(line => line.Contains("Failed to deliver log events to Seq: refused", StringComparison.Ordinal)));
        Assert.Equal(4, lines.Count(line => line.Contains("Dropped", StringComparison.Ordinal)));
        Assert.Contains("Dropped 290 log events that could not be delivered to Seq (1500 since", lines[^1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("secret", "status 401. Check that Seq:ApiKey")]
    [InlineData("secret\nkey", "Seq:ApiKey contains characters")]
    [Trait("Tier", "CI")]
    public async Task Wrong_API_key_is_reported_on_the_console_without_the_key(string key, string cause)
    {
        await using var seq = await FakeSeq.StartAsync(401);
        await using var host = await TestHost.StartAsync(settings: [("Seq:ServerUrl", seq.Url), ("Seq:ApiKey", key)]);

        await host.WaitForLogAsync(cause);

        Assert.Contains($"WRN node-1 : Failed to deliver log events to Seq at {seq.Url}: ", host.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", host.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Redirect_to_a_sign_in_page_is_reported_as_a_failure()
    {
        await using var proxy = await TestHost.StartAsync(app =>
        {
            app.MapPost("/{**path}", () => Results.Redirect("/sign-in"));
            app.MapGet("/sign-in", () => "Sign in");
        });

        await using var host = await TestHost.StartAsync(settings: ("Seq:ServerUrl", proxy.App.Urls.Single()));

        await Poll.UntilAsync(() => host.Log.Contains("the server redirected the request", StringComparison.Ordinal), () => host.Log);
    }

    [Fact]
    public async Task Seq_sink_configured_in_the_settings_can_change_the_log_level_of_the_host()
    {
        await using var seq = await FakeSeq.StartAsync();
        seq.MinimumLevel = "Debug";

        await using var host = await TestHost.StartAsync(settings:
        [
            ("Serilog:Using:0", "Serilog.Sinks.Seq"),
            ("Serilog:LevelSwitches:$level", "Information"),
            ("Serilog:MinimumLevel:ControlledBy", "$level"),
            ("Serilog:WriteTo:0:Name", "Seq"),
            ("Serilog:WriteTo:0:Args:serverUrl", seq.Url),
            ("Serilog:WriteTo:0:Args:controlLevelSwitch", "$level"),
        ]);

        var logger = host.App.Services.GetRequiredService<ILogger>();
        await Poll.UntilAsync(() => logger.IsEnabled(LogEventLevel.Debug), () => "The level has not changed.");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Dropped_events_are_counted_in_a_metric()
    {
        await using var seq = await FakeSeq.StartAsync(400);
        await using var host = await TestHost.StartAsync(node: "node-dropping", settings: ("Seq:ServerUrl", seq.Url));
        await host.WaitForLogAsync("status 400");

        var dropped = PrometheusText.Parse(await host.Client.GetStringAsync("/metrics"))
            .Where(sample => sample.Name == "dynamo_log_events_dropped_total" && sample.Labels.ContainsValue("node-dropping"))
            .ToDictionary(sample => sample.Labels["sink"], sample => sample.Value);

        Assert.Equal((true, 0), (dropped["seq"] > 0, dropped["console"]));
    }

    [Fact]
    public async Task Logged_property_is_truncated_to_4096_characters()
    {
        await using var seq = await FakeSeq.StartAsync();
        await using (var host = await TestHost.StartAsync(settings: ("Seq:ServerUrl", seq.Url)))
        {
            host.App.Services.GetRequiredService<ILogger>().ForContext("SourceContext", "Long").Warning("{Text}", new string('x', 60_000));
        }

        Assert.Equal(new string('x', 4095) + "…", Assert.Single(seq.EventsOf("Long")).GetProperty("Text").GetString());
    }

    public void Dispose() => _report.Dispose();

    private static Logger LoggerOf(ILogEventSink sink) => new LoggerConfiguration().WriteTo.Sink(sink).CreateLogger();

    private static void Repeat(int count, Action action)
    {
        for (var i = 0; i < count; i++)
        {
            action();
        }
    }

    private SeqSink SinkFor(FakeSeq seq) => new(new Uri(seq.Url), "", _budget, _report);

    private sealed class CallbackSink(Action<LogEvent> emit) : ILogEventSink
    {
        public void Emit(LogEvent logEvent) => emit(logEvent);
    }
}
