using System.Text;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Wire;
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
            using var connection = await WireConnection.OpenAsync(node.Address, CancellationToken.None);
            await connection.SendAsync(
                Encoding.ASCII.GetBytes(
                    "POST /v1/cart HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                    + "Content-Length: 100000\r\n\r\n{\"value\":\""),
                CancellationToken.None);
        }

        await Poll.UntilAsync(() => node.Output(400).Split("POST /v1/{key} responded ").Length > 20, () => node.Output(400));
        Assert.DoesNotContain("   at ", node.Output(400), StringComparison.Ordinal);
    }
}
