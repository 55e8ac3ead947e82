using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node.Telemetry;

public class ReplicationMetricsTests
{
    [Fact]
    public async Task Replication_metrics_are_published_with_cause_and_reason_tags()
    {
        await using var node = await TestNode.StartAsync();
        using var value = new StringContent("""{"value":1}""", System.Text.Encoding.UTF8, "application/json");
        (await node.Http.PostAsync("/v1/key", value)).EnsureSuccessStatusCode();
        (await node.Http.DeleteAsync("/v1/key")).EnsureSuccessStatusCode();

        var measured = CollectMeasurements(node.Host.Services.GetRequiredService<IMeterFactory>());

        Assert.Contains("dynamo.exchanges", measured.Keys);
        Assert.Contains("dynamo.fallback.writes", measured.Keys);
        Assert.Contains("dynamo.records.lost", measured.Keys);
        Assert.Contains("dynamo.tombstones.reaped", measured.Keys);
        Assert.Equal(["exchange", "handoff", "read"], measured["dynamo.repairs"].Select(tag => tag.Value).Order(StringComparer.Ordinal));
        Assert.Contains(measured["dynamo.tombstones.pending"], tag => tag == ("reason", "grace", 1));
    }

    private static Dictionary<string, List<(string Name, string Value, long Count)>> CollectMeasurements(IMeterFactory meters)
    {
        var measured = new ConcurrentDictionary<string, List<(string Name, string Value, long Count)>>(StringComparer.Ordinal);
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, listener) =>
            {
                // Listen only to this node's meter, because other tests run nodes in this process too. A meter's scope is the meter factory
                // of its host.
                if (instrument.Meter.Name == "DaprDynamo.Replication" && instrument.Meter.Scope == meters)
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<long>((instrument, count, tags, _) => Add(instrument.Name, count, tags));
        listener.SetMeasurementEventCallback<int>((instrument, count, tags, _) => Add(instrument.Name, count, tags));
        listener.Start();
        listener.RecordObservableInstruments();
        return measured.ToDictionary(StringComparer.Ordinal);

        void Add(string name, long count, ReadOnlySpan<KeyValuePair<string, object?>> tags)
        {
            var tag = tags.Length == 0 ? default : tags[0];
            measured.GetOrAdd(name, _ => []).Add((tag.Key ?? "", tag.Value as string ?? "", count));
        }
    }
}
