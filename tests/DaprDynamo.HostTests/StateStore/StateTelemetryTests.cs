using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Runtime.Versioning;
using System.Text;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HostTests.ServiceDefaults;
using DaprDynamo.StateStore.Telemetry;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.Processes;
using Grpc.Core;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using OpenTelemetry.Metrics;
using Xunit;
using static DaprDynamo.HostTests.StateStore.FakeSidecar;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>What the state store logs and exports about the calls of sidecars.</summary>
[UnsupportedOSPlatform("windows")]
[Collection(WholeProcessCollection.Name)]
public sealed class StateTelemetryTests(StateStoreFixture cluster) : IClassFixture<StateStoreFixture>, IDisposable
{
    private const string Secret = "hush";
    private const string EndMarker = "ttlInSeconds";

    private readonly TempFolder _folder = new();
    private readonly FakeTimeProvider _time = new();
    private readonly string _key = $"{NewKey()}-{Secret}";

    // Replaces the nodes' responses to requests of the key API; null to let the nodes respond.
    private volatile Func<HttpResponseMessage>? _respond;

    [Fact]
    public async Task Repeated_failure_is_logged_once_per_interval_with_its_cause_and_count()
    {
        var lines = await ReadFailureLogAsync(async sidecar =>
        {
            _respond = NoMajority;
            for (var call = 0; call < 4; call++)
            {
                await AssertFailsAsync(sidecar.GetAsync(_key), 503, "the cause");
            }

            _time.Advance(CallReporter.MinLogInterval);
            await AssertFailsAsync(sidecar.GetAsync(_key), 503, "the cause");
        });

        Assert.All(lines, line => Assert.Matches("WRN .* Get .*statestore.*Unavailable.*the cause", line));
        Assert.Equal(["0", "3"], lines.Select(line => line.Split('(')[^1].Split(' ')[0]));
    }

    [Fact]
    public async Task Frequent_failure_hides_no_other_kind_and_none_shows_a_key_value_or_token()
    {
        var lines = await ReadFailureLogAsync(async sidecar =>
        {
            _respond = NoMajority;
            await AssertFailsAsync(sidecar.GetAsync(_key), 503, "the cause");
            await AssertFailsAsync(sidecar.TransactAsync(Set(_key, Secret)), 503, "the cause");
            await AssertFailsAsync(sidecar.BulkDeleteAsync(Delete(_key), Delete($"{_key}-2")), 503, _key);
        });

        Assert.Equal(3, lines.Count);
        Assert.DoesNotContain(lines, line => line.Contains(Secret, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Successes_and_ETag_conflicts_are_not_logged() => Assert.Empty(await ReadFailureLogAsync(async sidecar =>
    {
        await sidecar.SetAsync(_key, "1");
        await AssertETagErrorAsync(sidecar.SetAsync(_key, "2", firstWrite: true));
        await AssertETagErrorAsync(sidecar.TransactAsync(Set(_key, "2", etag: "stale")));
    }));

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Rejected_component_is_logged()
    {
        var lines = await ReadFailureLogAsync(async sidecar =>
        {
            var entries = new Dictionary<string, string> { ["nodes"] = $"{cluster.NodeAddress}", ["outboxKeyPrefix"] = "other" };
            using var second = new FakeSidecar(Path.Combine(_folder.Path, "daprdynamo.sock"), "statestore");
            var init = second.Grpc.InitAsync(new() { Metadata = new() { Entries = { entries } } }).ResponseAsync;
            await AssertInitFailsAsync(init, StatusCode.AlreadyExists, "Another sidecar");
        });

        Assert.Contains("Another sidecar", Assert.Single(lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unexpected_exception_is_logged_once_as_an_error()
    {
        var lines = await ReadFailureLogAsync(async sidecar =>
        {
            _respond = static () => throw new NotSupportedException("a bug");
            await Assert.ThrowsAsync<RpcException>(() => sidecar.GetAsync(_key));
            await Assert.ThrowsAsync<RpcException>(() => sidecar.GetAsync(_key));
        });

        Assert.Matches("ERR .*NotSupportedException: a bug", Assert.Single(lines));
    }

    [Fact]
    public async Task Without_an_OTLP_endpoint_nothing_is_collected()
    {
        await using var store = await TestStateStore.StartAsync(_folder.Path);

        Assert.Null(store.Services.GetService<MeterProvider>());
        Assert.Null(store.Services.GetService<OpenTelemetry.Trace.TracerProvider>());
        Assert.Null(Assert.IsType<SocketsHttpHandler>(store.Services.GetService<HttpMessageHandler>()).ActivityHeadersPropagator);
    }

    [Fact]
    public async Task Collector_gets_metrics_logs_and_a_trace_that_continues_to_the_node()
    {
        var traceId = ActivityTraceId.CreateRandom();
        var spans = new ConcurrentQueue<Activity>();
        using var listener = new ActivityListener { ShouldListenTo = static _ => true, ActivityStarted = spans.Enqueue };
        ActivitySource.AddActivityListener(listener);
        await using var collector = await FakeCollector.StartAsync();
        string[] settings = [$"--OTEL_EXPORTER_OTLP_ENDPOINT={collector.Url}", "--OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf"];
        await using (var store = await TestStateStore.StartAsync(_folder.Path, handler: null, settings))
        {
            using var sidecar = store.Connect();
            await sidecar.InitAsync(cluster.NodeAddress);
            using (new Activity("sidecar").SetParentId(traceId, ActivitySpanId.CreateRandom(), ActivityTraceFlags.Recorded).Start())
            {
                await sidecar.TransactAsync(Set(_key, Secret));
                await AssertFailsAsync(sidecar.SetAsync(_key, Secret, ttl: "soon"), 400, EndMarker);
            }

            var addresses = store.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses;
            Assert.Equal([$"http://unix:{store.SocketPath}"], addresses);
        }

        var trace = spans.Where(span => span.TraceId == traceId).ToList();
        var call = Assert.Single(trace, span => span.GetTagItem("dynamo.operation") is "Transact");
        var sent = trace.Where(span => span.Kind == ActivityKind.Client && span.ParentSpanId == call.SpanId).Select(span => span.SpanId);
        Assert.Contains(trace, span => span.Kind == ActivityKind.Server && sent.Contains(span.ParentSpanId));
        Assert.Contains(trace, span => span is { Status: ActivityStatusCode.Error, StatusDescription: "InvalidArgument" });
        Assert.Contains("TransactionalStateStore/Transact", collector.BodiesAt("/v1/traces"), StringComparison.Ordinal);
        Assert.Matches("(?s)dynamo.state_store.call.duration.*InvalidArgument", collector.BodiesAt("/v1/metrics"));
        Assert.Contains(EndMarker, collector.BodiesAt("/v1/logs"), StringComparison.Ordinal);
        Assert.DoesNotContain(collector.All, received => received.Body.Contains(Secret, StringComparison.Ordinal));
    }

    public void Dispose() => _folder.Dispose();

    // The delay exceeds the client's timeout, so the client gives up without waiting.
    private static HttpResponseMessage NoMajority() => new(HttpStatusCode.ServiceUnavailable)
    {
        Content = new StringContent(
            $$"""{"status":503,"type":"{{ProblemTypes.NoMajority}}","detail":"the cause"}""", Encoding.UTF8, "application/problem+json"),
        Headers = { RetryAfter = new(TimeSpan.FromHours(1)) },
    };

    /// <summary>Runs calls against a new state store, and returns its warnings and errors.</summary>
    private async Task<List<string>> ReadFailureLogAsync(Func<FakeSidecar, Task> callAsync)
    {
        var handler = new InterceptingHandler((request, send) =>
            _respond is { } respond && request.RequestUri!.AbsolutePath != KeyApi.NodesPath ? Task.FromResult(respond()) : send());
        await using var store =
            await TestStateStore.StartAsync(_folder.Path, handler, services => services.AddSingleton<TimeProvider>(_time));
        using var sidecar = store.Connect();
        await sidecar.InitAsync(cluster.NodeAddress, apiToken: Secret);
        await sidecar.GetAsync(_key);

        await callAsync(sidecar);

        // Events are written in the background, in order. This failure's event shows that all earlier ones have arrived.
        await AssertFailsAsync(sidecar.SetAsync(_key, "1", ttl: "soon"), 400, EndMarker);
        await Poll.UntilAsync(() => store.Output.Contains(EndMarker), store.Output.ToString);
        return [.. store.Output.ToString().Split('\n').Where(line => line.Split(' ') is [_, "WRN" or "ERR", ..]).SkipLast(1)];
    }
}
