using System.Text.Json;
using System.Text.RegularExpressions;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.HostTests.Node;
using DaprDynamo.HostTests.ServiceDefaults;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.IntegrationTests.Dapr;

/// <summary>Checks the Grafana dashboard and the Prometheus alerts against the metrics that a real node exports.</summary>
[Trait("Tier", "Release")]
public sealed partial class ObservabilityFilesTests : IAsyncLifetime
{
    private static readonly string Folder = Path.Combine(Programs.RepositoryRoot, "dapr", "observability");
    private static readonly string Alerts = Path.Combine(Folder, "prometheus-alerts.yaml");

    // The number of the node whose metrics are checked. No other test uses this number, so it separates this node's samples from those of
    // other tests' nodes, which every host in the process also exports.
    private const int ObservedNode = 77;

    private readonly TempFolder _certificates = new();
    private TestCluster? _cluster;

    public async ValueTask InitializeAsync()
    {
        _cluster = await TestCluster.StartAsync(1);
        await _cluster.JoinAsync(ObservedNode, new Dictionary<string, string?>
        {
            ["Dynamo:Storage"] = "Sqlite",
            ["Dynamo:PeerAuthority"] = new TestCertificateAuthority("cluster", _certificates).File,
        });
        await _cluster[ObservedNode].Host.Services.GetRequiredService<StoreMetrics>().SampleAsync();
        using var created = await _cluster[ObservedNode].Http.PostAsync(
            "/v1/key", new StringContent("""{"value":1}""", null, "application/json"));
        created.EnsureSuccessStatusCode();

        // A request is counted after its response, and its caller last. Polling /metrics instead would leave a cached response behind.
        var hotSpots = _cluster[ObservedNode].Host.Services.GetRequiredService<HotSpots>();
        await Poll.UntilAsync(() => hotSpots.Read().Callers.Total > 0, () => "The request was not counted.");
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster!.DisposeAsync();
        _certificates.Dispose();
    }

    [Fact]
    public async Task Dashboard_and_alerts_use_existing_metrics()
    {
        var samples = await ReadSamplesAsync();
        var names = samples.Select(sample => sample.Name).Concat(samples.SelectMany(sample => sample.Labels.Keys)).ToHashSet();

        var queries = (await ReadQueriesAsync()).Append(await File.ReadAllTextAsync(Alerts));

        Assert.All(
            queries.SelectMany(query => Name().Matches(query)).Select(match => match.Value).Distinct(),
            name => Assert.Contains(name, names));
    }

    [Fact]
    public async Task Manual_lists_exactly_the_metrics_that_a_node_serves()
    {
        var served = (await ReadSamplesAsync()).Select(sample => HistogramSuffix().Replace(sample.Name, ""));
        var rows = MarkdownPage.At("src/docs/observability-reference.md").Text.Split('\n')
            .Where(line => line.StartsWith("| `dynamo_", StringComparison.Ordinal));

        var listed = rows.SelectMany(row => Name().Matches(row.Split('|')[1])).Select(match => match.Value);

        Assert.Equal(listed.Order(), served.Except(["target_info"]).Order());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task All_nodes_down_alert_fires_even_if_Prometheus_has_no_scrape_targets(bool hasTargets)
    {
        Needs.Promtool();
        var stopped = (await ReadSamplesAsync()).Select(sample => Series(sample, $"{sample.Value}+0x128 stale"));
        var target = new { series = """up{job="daprdynamo"}""", values = "1+0x128 0+0x30" };

        await AssertAllAsync(
            hasTargets ? stopped.Append(target) : [],
            [("""count(ALERTS{alertname="DynamoAllNodesDown",alertstate="firing"})""", "{}")]);
    }

    [Theory]
    [InlineData("job")]
    [InlineData("namespace")]
    public async Task Healthy_cluster_does_not_hide_the_alerts_of_other_clusters(string label)
    {
        Needs.Promtool();
        const string Requests = "dynamo_requests_total";
        object[] series =
        [
            new { series = $$"""dynamo_members_suspect{{{label}}="healthy"}""", values = "0+0x160" },
            new { series = $$"""dynamo_members_suspect{{{label}}="stopped"}""", values = "0+0x60 stale" },
            new { series = $$"""{{Requests}}{{{label}}="healthy",dynamo_failed="false"}""", values = "0+10000x160" },
            new { series = $$"""{{Requests}}{{{label}}="failing",dynamo_failed="true"}""", values = "0+10x160" },
        ];

        await AssertAllAsync(
            series,
            [
                ($$"""count(ALERTS{alertname="DynamoAllNodesDown",alertstate="firing",{{label}}="stopped"})""", "{}"),
                ($$"""count(ALERTS{alertname="DynamoRequestsFail",alertstate="firing",{{label}}="failing"})""", "{}"),
                ("count(ALERTS) == bool 2", "{}"),
            ]);
    }

    [Fact]
    public async Task Every_panel_has_data_for_a_healthy_cluster()
    {
        Needs.Promtool();
        await AssertAllAsync(
            SteadySeries(await ReadSamplesAsync()), (await ReadQueriesAsync()).Select(query => ($"count({query}) > bool 0", "{}")));
    }

    [Fact]
    public async Task Every_alert_fires_when_its_condition_holds()
    {
        Needs.Promtool();
        Record(10_000, OperationStatus.Found, TimeSpan.FromSeconds(1));
        Record(1_000, OperationStatus.QuorumNotReached, TimeSpan.FromSeconds(1));
        var series = (await ReadSamplesAsync()).Select(sample => Series(sample, sample.Name switch
        {
            "dynamo_members_suspect" or "dynamo_disk_faulty" or "dynamo_records_lost_unacknowledged" => "1+0x160",
            "dynamo_members_returned" or "dynamo_certificates_expiring" or "dynamo_problem_severity" => "1+0x160",
            "dynamo_hints_pending" or "dynamo_tombstones_overdue" => "20000+10x160",
            "dynamo_log_events_dropped_total" => "0+1x160",
            "dynamo_ready" => "0+0x160",
            "dynamo_disk_free_bytes" => "9+0x160",
            _ => SteadyValues(sample),
        })).Append(new { series = """dynamo_partitions_at_risk{dynamo_zone="second"}""", values = "0+0x160" });

        var alerts = AlertName().Matches(await File.ReadAllTextAsync(Alerts)).Select(match => match.Groups[1].Value)
            .Except(["DynamoAllNodesDown"]);
        var queries = alerts.Select(alert => (
            $$"""count by (alertname) (ALERTS{alertname="{{alert}}",alertstate="firing"}) > bool 0""",
            $$"""{alertname="{{alert}}"}"""));
        await AssertAllAsync(series, queries);
    }

    /// <summary>Extrapolates the samples over 40 minutes: counters grow at a constant rate, and gauges stay constant.</summary>
    private static IEnumerable<object> SteadySeries(IEnumerable<PrometheusText.Sample> samples) =>
        samples.Select(sample => Series(sample, SteadyValues(sample)));

    private static string SteadyValues(PrometheusText.Sample sample) => sample.Name switch
    {
        // Use fixed disk sizes, so that the tests do not depend on how full this machine's disk is.
        "dynamo_disk_size_bytes" => "100+0x160",
        "dynamo_disk_free_bytes" => "11+0x160",
        _ => Counter().IsMatch(sample.Name) ? $"0+{sample.Value}x160" : $"{sample.Value}+0x160",
    };

    private void Record(int count, OperationStatus status, TimeSpan duration)
    {
        var statistics = _cluster![ObservedNode].Host.Services.GetRequiredService<RequestStatistics>();
        for (var request = 0; request < count; request++)
        {
            statistics.Add(RequestSeries.Of("get", RequestOutcome.Of(status)), duration);
        }
    }

    private async Task<List<PrometheusText.Sample>> ReadSamplesAsync() =>
        [
            .. PrometheusText.Parse(await _cluster![ObservedNode].Http.GetStringAsync("/metrics"))
                .Where(sample => sample.Labels.ContainsValue($"node-{ObservedNode}")),
        ];

    private static async Task<List<string>> ReadQueriesAsync()
    {
        using var dashboard = JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(Folder, "grafana-dashboard.json")));
        return [.. dashboard.RootElement.GetProperty("panels").EnumerateArray()
            .SelectMany(panel => panel.GetProperty("targets").EnumerateArray()).Select(target => target.GetProperty("expr").GetString()!)];
    }

    /// <summary>Evaluates the alert rules over the series with promtool, and asserts that each query returns 1 at minute 35.</summary>
    private static async Task AssertAllAsync(IEnumerable<object> series, IEnumerable<(string Query, string Labels)> queries)
    {
        using var folder = new TempFolder();
        var file = Path.Combine(folder.Path, "tests.yaml");
        // Write the test file as JSON. promtool expects YAML, of which JSON is a subset.
        await File.WriteAllTextAsync(file, JsonSerializer.Serialize(new
        {
            rule_files = new[] { Alerts },
            evaluation_interval = "1m",
            tests = new[]
            {
                new
                {
                    interval = "15s",
                    input_series = series,
                    promql_expr_test = queries.Select(query => new
                    {
                        expr = query.Query,
                        eval_time = "35m",
                        exp_samples = new[] { new { labels = query.Labels, value = 1 } },
                    }),
                },
            },
        }));
        await using var promtool = ChildProcess.StartProgram("promtool", Programs.Promtool!, ["test", "rules", file], folder.Path);
        Assert.True(await promtool.WaitForExitAsync() == 0, $"{promtool.Output}");
    }

    private static object Series(PrometheusText.Sample sample, string values) =>
        new { series = $"{sample.Name}{{{string.Join(',', sample.Labels.Select(label => $"{label.Key}=\"{label.Value}\""))}}}", values };

    [GeneratedRegex(@"\b(dynamo|otel)_\w+")]
    private static partial Regex Name();

    [GeneratedRegex("_(total|count|bucket|sum)$")]
    private static partial Regex Counter();

    [GeneratedRegex("_(count|bucket|sum)$")]
    private static partial Regex HistogramSuffix();

    [GeneratedRegex(@"- alert: (\w+)")]
    private static partial Regex AlertName();
}
