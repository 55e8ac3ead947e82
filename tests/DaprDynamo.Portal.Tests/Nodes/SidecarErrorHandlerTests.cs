using System.Net.Sockets;
using DaprDynamo.Client;
using DaprDynamo.Portal.Nodes;
using Xunit;

namespace DaprDynamo.Portal.Tests.Nodes;

public sealed class SidecarErrorHandlerTests
{
    [Fact]
    public async Task Stopped_sidecar_of_the_portal_is_not_mistaken_for_a_stopped_node()
    {
        using var sidecar = new StoppedSidecar();
        using var handler = new SidecarErrorHandler(sidecar);
        using var api = new DaprDynamoAdminClient(handler, timeout: TestTimeout.Max);

        var failure = await Assert.ThrowsAsync<DaprDynamoUnavailableException>(
            () => api.ReadStatsAsync(new NodeAddress("node-1", new Uri("http://node-1"))));

        Assert.StartsWith("The portal cannot connect to its own Dapr sidecar", failure.Message, StringComparison.Ordinal);
        Assert.IsNotType<SocketException>(failure.GetBaseException());
    }

    private sealed class StoppedSidecar : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            throw new HttpRequestException(
                HttpRequestError.ConnectionError, "Connection refused", new SocketException((int)SocketError.ConnectionRefused));
    }
}
