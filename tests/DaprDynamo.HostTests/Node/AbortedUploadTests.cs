using System.Net.Sockets;
using System.Text;
using DaprDynamo.TestKit.InProcess;
using Xunit;

namespace DaprDynamo.HostTests.Node;

public sealed class AbortedUploadTests
{
    [Fact]
    public async Task Client_that_disconnects_during_an_upload_logs_no_exception()
    {
        await using var node = await TestNode.StartAsync();
        for (var upload = 0; upload < 20; upload++)
        {
            using var connection = new TcpClient();
            await connection.ConnectAsync(node.Address.Host, node.Address.Port);
            var stream = connection.GetStream();
            await stream.WriteAsync(Encoding.ASCII.GetBytes(
                "POST /v1/cart HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                + "Content-Length: 100000\r\nExpect: 100-continue\r\n\r\n"));

            // Kestrel drops a request whose client has already gone, so wait until the node reads the body.
            await stream.ReadExactlyAsync(new byte["HTTP/1.1 100 Continue\r\n\r\n".Length]).AsTask().WaitAsync(TestTimeout.Max);
            await stream.WriteAsync("{\"value\":\""u8.ToArray());
        }

        await Poll.UntilAsync(() => node.Output(400).Split("POST /v1/{key} responded ").Length > 20, () => node.Output(400));
        Assert.DoesNotContain("   at ", node.Output(400), StringComparison.Ordinal);
    }
}
