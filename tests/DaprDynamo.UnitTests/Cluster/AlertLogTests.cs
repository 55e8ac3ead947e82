using DaprDynamo.Cluster.Diagnostics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Cluster;

public class AlertLogTests
{
    private const string Wrong = "The cluster token is wrong.";

    private readonly ManualTime _time = new();
    private readonly FakeLogger _logger = new();
    private readonly AlertLog _alerts;

    public AlertLogTests() => _alerts = new AlertLog(_time, _logger);

    private List<(LogLevel Level, string Text)> Logged =>
        [.. _logger.Collector.GetSnapshot().Select(entry => (entry.Level, entry.Message))];

    [Fact]
    public void Lasting_problem_is_logged_when_it_begins_then_hourly_and_when_it_is_resolved()
    {
        for (var seconds = 0; seconds < 2.5 * 3600; seconds++)
        {
            _alerts.Warn("token", Wrong);
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal([(LogLevel.Warning, Wrong), (LogLevel.Warning, Wrong), (LogLevel.Warning, Wrong)], Logged);
        _alerts.Resolve("token");
        _alerts.Resolve("token");
        Assert.Equal((LogLevel.Information, $"Resolved: {Wrong}"), Assert.Single(Logged.Skip(3)));

        _alerts.Warn("token", Wrong);
        Assert.Equal(5, Logged.Count);
    }

    [Fact]
    public void Problem_whose_message_keeps_changing_is_logged_only_a_few_times_an_hour()
    {
        for (var seconds = 0; seconds < 3600; seconds++)
        {
            _alerts.Warn("search", $"No seed answers after {seconds} s.");
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.InRange(Logged.Count, 2, 10);
    }

    [Fact]
    public void Startup_wait_is_logged_as_information_first_and_as_a_warning_if_it_lasts()
    {
        for (var seconds = 0; seconds < 3000; seconds++)
        {
            _alerts.ReportWaiting("search", "No seed answers.");
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal([LogLevel.Information, LogLevel.Warning], Logged.Select(line => line.Level));
    }

    [Fact]
    public void Resolving_a_problem_that_was_never_logged_logs_nothing()
    {
        _alerts.Warn("one", Wrong);
        _alerts.Resolve("other");

        Assert.Single(Logged);
    }
}
