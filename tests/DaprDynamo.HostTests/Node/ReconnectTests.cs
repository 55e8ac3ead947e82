using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.Transport.Links;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>A node connects again and again while a member is down, so a connection must leave nothing behind.</summary>
public sealed class ReconnectTests
{
    [Fact]
    public async Task Connection_to_a_peer_publishes_no_instruments()
    {
        await using var node = await TestNode.StartAsync();
        var carrier = node.Host.Services.GetRequiredService<ILinkCarrier>();
        var isConnecting = new AsyncLocal<bool>();
        var published = new ConcurrentQueue<string>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (isConnecting.Value && instrument.Meter.Name == "System.Net.Http")
            {
                published.Enqueue(instrument.Name);
            }
        };
        listener.Start();

        isConnecting.Value = true;
        await using var connection = await carrier.ConnectAsync("node-1", node.Address, CancellationToken.None);

        Assert.Empty(published);
    }
}
