using System.Diagnostics.Metrics;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.ServiceDefaults.Credentials;
using Microsoft.AspNetCore.Http;
using Xunit;

namespace DaprDynamo.UnitTests.Node.Telemetry;

public sealed class ClientUsageTests
{
    [Fact]
    public void Clients_beyond_the_limit_share_a_label_and_streamed_bytes_count()
    {
        using var meter = new Meter(nameof(ClientUsageTests));
        var usage = new ClientUsage(meter);
        for (var number = 0; number < ClientUsage.MaxLabels + 3; number++)
        {
            var context = new DefaultHttpContext();
            context.Features.Set(new NamedClient($"client-{number}"));
            ClientUsage.AddStreamed(context, sizeBytes: 2);
            ClientUsage.AddStreamed(context, sizeBytes: 3);
            usage.Add(new(context, KeyOperationNames.Watch, StatusCodes.Status200OK, TimeSpan.Zero));
        }

        var sent = ReadByClient(meter, "dynamo.client.sent");

        Assert.Equal((ClientUsage.MaxLabels + 1, 5, 15), (sent.Count, sent["client-0"], sent["(other)"]));
    }

    private static Dictionary<object, long> ReadByClient(Meter meter, string name)
    {
        Dictionary<object, long> values = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == meter && instrument.Name == name)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) => values.Add(tags[0].Value!, value));
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }
}
