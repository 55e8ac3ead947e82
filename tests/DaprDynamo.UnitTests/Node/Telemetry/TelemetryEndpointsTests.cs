using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.ServiceDefaults.Logging;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.UnitTests.Node.Telemetry;

public class TelemetryEndpointsTests
{
    [Fact]
    public async Task Long_poll_ends_when_the_node_stops()
    {
        var lifetime = new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance);
        var options = new NodeOptions { NodeId = "node-1" };
        var events = new EventViews(10);
        using var recorder = new RequestRecorder(
            options, events, new LoggedTraces(), new(TimeProvider.System, NullLogger.Instance), TimeProvider.System,
            NullLogger<RequestRecorder>.Instance);
        var httpRecorder = new HttpRequestRecorder(options, recorder, events, TimeProvider.System);
        var endpoints = new TelemetryEndpoints(options, events, recorder, httpRecorder, TimeProvider.System, lifetime);
        var waiting = endpoints.ReadAsync(CancellationToken.None, after: 0, wait: 30);
        Assert.False(waiting.IsCompleted);

        lifetime.StopApplication();

        Assert.Empty((await waiting).Events);
    }
}
