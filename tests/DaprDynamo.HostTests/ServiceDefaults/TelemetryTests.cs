using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.HostTests.ServiceDefaults;

[Collection(WholeProcessCollection.Name)]
public sealed class TelemetryTests
{
    private static readonly ActivitySource Activities = new("DaprDynamo.Test");

    [Fact]
    public async Task Logs_traces_and_metrics_reach_the_collector_and_contain_no_key_names()
    {
        await using var collector = await FakeCollector.StartAsync();
        await UseAndStopAsync(await StartAsync(Otlp(collector.Url)));

        Assert.Equal(["/v1/logs", "/v1/metrics", "/v1/traces"], collector.All.Select(received => received.Path).Distinct().Order());
        ShouldContain(collector.BodiesAt("/v1/traces"), "some operation", "GET /v1/{key}", "correlated", "node-1");
        ShouldContain(collector.BodiesAt("/v1/metrics"), "http.server.request.duration", "dotnet.gc.collections", "test.operations");
        ShouldContain(collector.BodiesAt("/v1/logs"), "serving");
        Assert.DoesNotContain("healthz", collector.BodiesAt("/v1/traces"), StringComparison.Ordinal);
        Assert.All(collector.All, received => Assert.DoesNotContain("secret", received.Body, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Only_traces_are_exported_if_only_the_OTLP_traces_endpoint_is_set()
    {
        await using var collector = await FakeCollector.StartAsync();
        await UseAndStopAsync(await StartAsync(
        [
            ("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", collector.Url + "/own/traces"), ("OTEL_EXPORTER_OTLP_TRACES_PROTOCOL", "http/protobuf"),
            ("OTEL_SERVICE_NAME", "carts"), ("OTEL_RESOURCE_ATTRIBUTES", "deployment=east"),
        ]));

        Assert.Equal("/own/traces", Assert.Single(collector.All.Select(received => received.Path).Distinct()));
        ShouldContain(collector.BodiesAt("/own/traces"), "some operation", "carts", "east", "node-1");
        Assert.DoesNotContain("daprdynamo-test", collector.BodiesAt("/own/traces"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("OTEL_TRACES_EXPORTER", "none", "/v1/logs /v1/metrics")]
    [InlineData("OTEL_LOGS_EXPORTER", " None ", "/v1/metrics /v1/traces")]
    [InlineData("OTEL_METRICS_EXPORTER", "none", "/v1/logs /v1/traces")]
    [InlineData("OTEL_METRICS_EXPORTER", "prometheus", "/v1/logs /v1/traces")]
    [InlineData("OTEL_METRICS_EXPORTER", "prometheus, otlp", "/v1/logs /v1/metrics /v1/traces")]
    [InlineData("OTEL_EXPORTER_OTLP_LOGS_PROTOCOL", "HTTP/Protobuf", "/v1/logs /v1/metrics /v1/traces")]
    [InlineData("OTEL_BSP_MAX_EXPORT_BATCH_SIZE", "5000", "/v1/logs /v1/metrics /v1/traces")]
    [InlineData("OTEL_SDK_DISABLED", "TRUE", "")]
    [InlineData("OTEL_SDK_DISABLED", "false", "/v1/logs /v1/metrics /v1/traces")]
    public async Task Standard_variables_turn_exports_off_but_keep_the_metrics_endpoint(string variable, string value, string exported)
    {
        await using var collector = await FakeCollector.StartAsync();
        await using (var host = await StartAsync([.. Otlp(collector.Url), (variable, value)]))
        {
            await SendRequestsAsync(host);
            var metrics = PrometheusText.Parse(await host.Client.GetStringAsync(new Uri("/metrics", UriKind.Relative)));
            Assert.Contains(metrics, metric => metric is { Name: "test_operations_total", Value: 1 });
            Assert.DoesNotContain(variable, host.Log, StringComparison.Ordinal);
        }

        Assert.Equal(exported, string.Join(' ', collector.All.Select(received => received.Path).Distinct().Order()));
    }

    [Fact]
    public async Task Unsupported_exporter_is_reported_and_changes_nothing()
    {
        await using var collector = await FakeCollector.StartAsync();
        var host = await StartAsync([.. Otlp(collector.Url), ("OTEL_TRACES_EXPORTER", "zipkin")]);

        await UseAndStopAsync(host);

        ShouldContain(host.Log, "OTEL_TRACES_EXPORTER", "zipkin");
        ShouldContain(collector.BodiesAt("/v1/traces"), "some operation");
    }

    [Theory]
    [InlineData("EXPORTER_OTLP_TRACES_PROTOCOL=http/json EXPORTER_OTLP_LOGS_TIMEOUT=10s EXPORTER_OTLP_METRICS_ENDPOINT=secret")]
    [InlineData("EXPORTER_OTLP_HEADERS=secret EXPORTER_OTLP_TIMEOUT=-5 EXPORTER_OTLP_COMPRESSION=zip")]
    [InlineData("EXPORTER_OTLP_HEADERS=a=secret,a=2")]
    [InlineData("DOTNET_EXPERIMENTAL_OTLP_RETRY=disk")]
    [InlineData("BSP_MAX_QUEUE_SIZE=0 BLRP_SCHEDULE_DELAY=-2 METRIC_EXPORT_INTERVAL=0 ATTRIBUTE_VALUE_LENGTH_LIMIT=-3")]
    [InlineData("TRACES_SAMPLER=xray TRACES_SAMPLER_ARG=2 SDK_DISABLED=yes METRICS_EXEMPLAR_FILTER=some")]
    public async Task Invalid_values_are_reported_by_name_and_ignored(string variables)
    {
        var invalid = variables.Split(' ').Select(each => each.Split('=', 2)).Select(each => ($"OTEL_{each[0]}", (string?)each[1]))
            .ToList();
        await using var collector = await FakeCollector.StartAsync();
        var host = await StartAsync([.. Otlp(collector.Url), .. invalid]);

        await UseAndStopAsync(host);

        ShouldContain(host.Log, [.. invalid.Select(variable => variable.Item1)]);
        Assert.DoesNotContain("secret", host.Log, StringComparison.Ordinal);
        Assert.Equal(3, collector.All.DistinctBy(received => received.Path).Count());
    }

    [Fact]
    public async Task Metrics_are_served_in_Prometheus_format()
    {
        await using var host = await StartAsync([]);
        await SendRequestsAsync(host);

        using var response = await host.Client.GetAsync(new Uri("/metrics", UriKind.Relative));

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        var metrics = PrometheusText.Parse(await response.Content.ReadAsStringAsync());
        Assert.Contains(metrics, metric => metric is { Name: "test_operations_total", Value: 1 });
        Assert.Contains(
            metrics, metric => metric.Name == "http_server_request_duration_seconds_count" && metric.Labels["http_route"] == "/v1/{key}");
        Assert.DoesNotContain(metrics, metric => metric.Labels.Values.Any(value => value.Contains("secret", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("grpc")]
    [InlineData("http/protobuf")]
    public async Task Unreachable_collector_causes_no_errors_and_does_not_block_shutdown(string protocol)
    {
        // Nothing listens on port 1, so every connection of the exporter is refused.
        var host = await StartAsync([("OTEL_EXPORTER_OTLP_ENDPOINT", "http://127.0.0.1:1"), ("OTEL_EXPORTER_OTLP_PROTOCOL", protocol)]);
        await AssertStopsInTimeAsync(host);
        Assert.DoesNotContain("ERR", host.Log, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Hanging_collector_does_not_delay_the_shutdown()
    {
        using var unresponsiveCollector = new TcpListener(IPAddress.Loopback, 0);
        unresponsiveCollector.Start();
        await AssertStopsInTimeAsync(
            await StartAsync([.. Otlp($"http://{unresponsiveCollector.LocalEndpoint}"), ("OTEL_EXPORTER_OTLP_TIMEOUT", "600000")]));
    }

    private static (string, string?)[] Otlp(string address) =>
        [("OTEL_EXPORTER_OTLP_ENDPOINT", address), ("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf")];

    private static Task<TestHost> StartAsync((string, string?)[] settings) => TestHost.StartAsync(
        app => app.MapGet("/v1/{key}", (IMeterFactory meters, ILogger<TelemetryTests> logger) =>
        {
            using var activity = Activities.StartActivity("some operation");
            meters.Create("DaprDynamo.Test").CreateCounter<long>("test.operations").Add(1);
            logger.LogInformation("serving");
        }),
        settings: settings);

    private static async Task SendRequestsAsync(TestHost host)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/secret-key?also=secret");
        request.Headers.Add("X-Correlation-Id", "correlated");
        (await host.Client.SendAsync(request)).EnsureSuccessStatusCode();
        (await host.Client.GetAsync(new Uri("/healthz/live", UriKind.Relative))).EnsureSuccessStatusCode();
    }

    /// <summary>Sends requests and stops the host. Shutdown flushes all telemetry, so no test waits for an export interval.</summary>
    private static async Task UseAndStopAsync(TestHost host)
    {
        await using (host)
        {
            await SendRequestsAsync(host);
        }
    }

    /// <summary>Asserts that the host stops in time. Shutdown blocks its thread, so it runs on the thread pool.</summary>
    private static Task AssertStopsInTimeAsync(TestHost host) =>
        Task.Run(() => UseAndStopAsync(host)).WithTimeoutAsync(() => "The host is still waiting for its collector.");

    private static void ShouldContain(string body, params string[] texts) =>
        Assert.All(texts, text => Assert.Contains(text, body, StringComparison.Ordinal));
}
