using System.Net;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Wire;
using Xunit;

namespace DaprDynamo.HostTests.Node;

public sealed class UnusualPathTests
{
    [Fact]
    public async Task Path_that_only_resembles_a_key_path_returns_404()
    {
        await using var node = await TestNode.StartAsync();
        foreach (var path in new[] { "/V1/cart", "/%761/cart", "/x/../v1/cart" })
        {
            using var connection = await WireConnection.OpenAsync(node.Address, CancellationToken.None);
            await connection.SendAsync(
                System.Text.Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n"), CancellationToken.None);
            var reply = await connection.ReadAsync(isHeadRequest: false, CancellationToken.None);
            Assert.Equal((path, (int)HttpStatusCode.NotFound), (path, reply.Status));
            Assert.Contains(ProblemTypes.NoSuchPath, reply.Text, StringComparison.Ordinal);
        }
    }
}
