using System.Diagnostics.Metrics;
using DaprDynamo.HttpApi.Watches;
using Microsoft.AspNetCore.Builder;
using Xunit;

namespace DaprDynamo.HostTests.ServiceDefaults;

public sealed class UnmeasuredWaitsTests
{
    [Theory]
    [InlineData("/a", "application/json", 1)]
    [InlineData("/a?wait=0", "application/json", 1)]
    [InlineData("/a?after=1&wait=2.5", "application/json", 0)]
    [InlineData("/a", "text/event-stream, application/problem+json", 0)]
    public async Task Client_duration_metric_omits_long_polls_and_streams(string target, string accept, int expected)
    {
        await using var host = await TestHost.StartAsync(app => app.MapGet("/a", () => "ok"));
        var address = host.Client.BaseAddress!;
        var measured = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument is { Name: "http.client.request.duration", Meter.Name: "System.Net.Http" })
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>((_, _, tags, _) =>
            Interlocked.Add(ref measured, tags.ToArray().Count(tag => tag.Key == "server.port" && Equals(tag.Value, address.Port))));
        listener.Start();
        using var http = new HttpClient(new UnmeasuredWaitsHandler(() => new SocketsHttpHandler())) { BaseAddress = address };
        http.DefaultRequestHeaders.Add("Accept", accept);

        Assert.Equal("ok", await http.GetStringAsync(target));
        Assert.Equal(expected, measured);
    }
}
