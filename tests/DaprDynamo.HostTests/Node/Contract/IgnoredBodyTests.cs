using System.Net;
using System.Text;
using DaprDynamo.HttpApi.Guard;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node.Contract;

/// <summary>Tests how a node handles a body that is sent with a request that needs none, such as a watch.</summary>
[Collection(ContractNodesCollection.Name)]
public sealed class IgnoredBodyTests(ContractNodes nodes)
{
    [Fact]
    public async Task Open_watch_releases_the_buffer_of_its_request_body()
    {
        var body = Encoding.UTF8.GetBytes("{}".PadRight(1_000_000));

        using var watch = await nodes.Healthy.OpenAsync("GET /v1", body, "Accept: text/event-stream");

        // Expect the watch to be open, and the node to have released the watch's request body. The node's total of buffered body bytes only
        // needs to be below that body's size, not 0, because a request of the previous test may still hold a buffer.
        Assert.Equal(HttpStatusCode.OK, watch.StatusCode);
        Assert.InRange(nodes.Services.GetRequiredService<RequestBodyReader>().InFlightSizeBytes, 0, body.Length - 1);
    }
}
