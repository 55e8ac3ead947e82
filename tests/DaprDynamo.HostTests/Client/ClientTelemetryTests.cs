using System.Diagnostics;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;
using Xunit;

namespace DaprDynamo.HostTests.Client;

/// <summary>What an application with Aspire's usual OpenTelemetry setup exports about its calls.</summary>
[Collection(WholeProcessCollection.Name)]
public sealed class ClientTelemetryTests(RunningStore store) : IClassFixture<RunningStore>
{
    private const string Key = "secret-key";

    private static readonly ActivitySource Application = new("Shop");

    private readonly List<Activity> _spans = [];
    private readonly List<Metric> _metrics = [];

    [Fact]
    public async Task Each_call_is_one_span_without_a_key_and_a_miss_or_unmet_condition_is_no_error()
    {
        using var host = Build();
        var client = host.Services.GetRequiredService<DaprDynamoClient>();
        var cache = host.Services.GetRequiredService<IDistributedCache>();

        var spans = await TraceAsync(async () =>
        {
            await client.GetAsync<int>($"{Key}/absent");
            await client.UpdateAsync<int>(Key, _ => 1);
            await client.TryCreateAsync(Key, 2);
            await client.IncrementAsync(Key, max: 0);
            await client.PatchAsync(Key, new KeyPatch().Replace("", 2));
            await client.TransactAsync([Key], (_, write) => write.Create(Key, 3));
            await client.ListAsync(Key).ToListAsync();
            await client.GetWatchPositionAsync();
            await (await client.AcquireLockAsync($"{Key}/lock", TimeSpan.FromHours(1))).DisposeAsync();
            await cache.SetAsync(Key, [1]);
            cache.Get(Key);
            await cache.RefreshAsync(Key);
            await cache.RemoveAsync(Key);
        });

        Assert.Equal(
            "Get Update TryCreate Increment Patch Transact List Watch AcquireLock ReleaseLock CacheSet CacheGet CacheRefresh CacheRemove",
            string.Join(' ', spans.Select(span => span.DisplayName)));
        Assert.All(spans, span => Assert.Equal(
            (ActivityKind.Client, ActivityStatusCode.Unset, "daprdynamo", span.DisplayName),
            (span.Kind, span.Status, span.GetTagItem("db.system.name"), span.GetTagItem("db.operation.name"))));
        Assert.All(spans, span => Assert.Equal(store.Address.Port, span.GetTagItem("server.port")));
        Assert.DoesNotContain(Key, TextOf(spans), StringComparison.Ordinal);
        Assert.Equal(2, spans[1].GetTagItem("dynamo.requests"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Failed_call_is_an_error_that_names_its_key_only_on_request(bool recordsKeys)
    {
        using var host = Build(("RecordKeys", recordsKeys.ToString()));
        var client = host.Services.GetRequiredService<DaprDynamoClient>();
        await client.OverwriteAsync($"{Key}/text", "text");

        var spans = await TraceAsync(async () =>
        {
            await Assert.ThrowsAsync<DaprDynamoRequestException>(() => client.PutAsync(Key, 1, "invalid"));
            await Assert.ThrowsAsync<System.Text.Json.JsonException>(() => client.GetAsync<int>($"{Key}/text"));
        });

        Assert.All(spans, span => Assert.Equal(ActivityStatusCode.Error, span.Status));
        Assert.Equal((ProblemTypes.BadClock, "400"), (spans[0].GetTagItem("error.type"), spans[0].GetTagItem("db.response.status_code")));
        Assert.Equal(recordsKeys, TextOf(spans).Contains(Key, StringComparison.Ordinal));
        Assert.Equal(recordsKeys, spans[1].StatusDescription?.Contains($"{Key}/text", StringComparison.Ordinal) == true);
    }

    [Fact]
    public async Task Failover_stays_inside_the_span_which_is_the_parent_of_the_nodes_request()
    {
        var received = new List<Activity>();
        using var nodes = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Microsoft.AspNetCore",
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStarted = span =>
            {
                lock (received)
                {
                    received.Add(span);
                }
            },
        };
        ActivitySource.AddActivityListener(nodes);
        using var host = Build(("ConfiguredNodesOnly", "true"), ("ConnectionStrings:store", $"Endpoints={DeadAddress()},{store.Address}"));
        var client = host.Services.GetRequiredService<DaprDynamoClient>();

        var span = Assert.Single(await TraceAsync(() => client.GetAsync<int>($"{Key}/absent")));

        Assert.Equal((ActivityStatusCode.Unset, store.Address.Port), (span.Status, span.GetTagItem("server.port")));
        lock (received)
        {
            Assert.Equal(span.Id, Assert.Single(received, request => request.TraceId == span.TraceId).ParentId);
        }
    }

    [Fact]
    public async Task Durations_are_recorded_by_operation_node_and_error()
    {
        using var host = Build(("DisableTracing", "true"));
        var client = host.Services.GetRequiredService<DaprDynamoClient>();

        await client.GetAsync<int>($"{Key}/absent");
        await Assert.ThrowsAsync<DaprDynamoRequestException>(() => client.PutAsync(Key, 1, "invalid"));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => client.DeleteAsync(Key, cancellationToken: new(canceled: true)));
        host.Services.GetRequiredService<MeterProvider>().ForceFlush();

        var series = new List<string>();
        foreach (var point in Assert.Single(_metrics, metric => metric.Name == "db.client.operation.duration").GetMetricPoints())
        {
            var values = new List<object?> { point.GetHistogramCount() };
            foreach (var tag in point.Tags)
            {
                values.Add(tag.Value);
            }

            series.Add(string.Join(' ', values));
        }

        var node = $"{store.Address.Host} {store.Address.Port}";
        Assert.Equal([$"1 Get daprdynamo {node}", $"1 Put 400 daprdynamo {ProblemTypes.BadClock} {node}"], series[..2]);
        Assert.StartsWith("1 Delete daprdynamo System.OperationCanceledException", series[2], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Application_that_does_not_trace_the_client_keeps_the_spans_of_HttpClient()
    {
        using var host = Build(("DisableTracing", "true"), ("DisableMetrics", "true"));
        var client = host.Services.GetRequiredService<DaprDynamoClient>();

        var span = Assert.Single(await TraceAsync(() => client.GetAsync<int>($"{Key}/absent")));
        host.Services.GetRequiredService<MeterProvider>().ForceFlush();

        Assert.Equal("System.Net.Http", span.Source.Name);
        Assert.Empty(_metrics);
    }

    private static string DeadAddress() => $"http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}";

    private static string TextOf(List<Activity> spans) =>
        string.Join('\n', spans.Select(span => $"{span.DisplayName} {span.StatusDescription} {string.Join(' ', span.TagObjects)}"));

    private IHost Build(params (string Name, string Value)[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection([new("ConnectionStrings:store", $"Endpoints={store.Address}")]);
        foreach (var (name, value) in settings)
        {
            builder.Configuration[name.Contains(':', StringComparison.Ordinal) ? name : $"Aspire:DaprDynamo:Client:{name}"] = value;
        }

        builder.Services.AddLongConnectTimeout().AddDaprDynamoCache();
        builder.Services.AddOpenTelemetry()
            .WithTracing(traces => traces.AddSource(Application.Name).AddHttpClientInstrumentation().AddInMemoryExporter(_spans))
            .WithMetrics(metrics => metrics.AddInMemoryExporter(_metrics));
        builder.AddDaprDynamoClient("store", options => options.TimeoutMs = LongTimeouts.ClientTimeoutMs);
        var host = builder.Build();
        host.Services.GetRequiredService<TracerProvider>();
        host.Services.GetRequiredService<MeterProvider>();
        return host;
    }

    /// <summary>Runs calls inside a span of the application, and returns the other exported spans of that trace.</summary>
    private async Task<List<Activity>> TraceAsync(Func<Task> calls)
    {
        using var request = Application.StartActivity("request")!;
        await calls();
        return [.. _spans.ToArray().Where(span => span?.TraceId == request.TraceId)];
    }
}
