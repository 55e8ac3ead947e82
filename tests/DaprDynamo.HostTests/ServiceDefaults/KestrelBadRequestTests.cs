using System.Text;
using DaprDynamo.TestKit.Wire;
using Microsoft.AspNetCore.Builder;
using Xunit;

namespace DaprDynamo.HostTests.ServiceDefaults;

public sealed class KestrelBadRequestTests
{
    [Theory]
    [InlineData("GET /key%00 HTTP/1.1\r\nHost: here\r\n\r\n", 400)]
    [InlineData("GET /key HTTP/1.1\r\nHost: here\r\nno colon\r\n\r\n", 400)]
    [InlineData("GET /key HTTP/1.1\r\n\r\n", 400)]
    [InlineData("GET /key HTTP/7.1\r\nHost: here\r\n\r\n", 505)]
    [InlineData("nonsense\r\n\r\n", 400)]
    public async Task Request_rejected_by_Kestrel_gets_its_status_and_ends_the_connection(string request, int status)
    {
        await using var host = await TestHost.StartAsync(app => app.MapGet("/{**path}", () => "served"));
        using var connection = await WireConnection.OpenAsync(host.Client.BaseAddress!, CancellationToken.None);

        // A valid request earlier on the same connection gets its normal response.
        await connection.SendAsync("GET /first HTTP/1.1\r\nHost: here\r\n\r\n"u8.ToArray(), CancellationToken.None);
        Assert.Equal("served", (await connection.ReadAsync(isHeadRequest: false, CancellationToken.None)).Text);

        await connection.SendAsync(Encoding.ASCII.GetBytes(request), CancellationToken.None);
        var reply = await connection.ReadAsync(isHeadRequest: false, CancellationToken.None);

        Assert.Equal(status, reply.Status);
        Assert.False(connection.IsReusable);
    }

    [Fact]
    public async Task Head_is_answered_like_get_without_the_body()
    {
        await using var host = await TestHost.StartAsync(app =>
        {
            // Add routing after the shared middleware, as the real hosts do.
            app.UseRouting();
            app.MapGet("/seven", () => "seven");
        });

        using var request = new HttpRequestMessage(HttpMethod.Head, "/seven");
        using var response = await host.Client.SendAsync(request);

        Assert.Equal(System.Net.HttpStatusCode.OK, response.StatusCode);
        Assert.Equal("text/plain", response.Content.Headers.ContentType?.MediaType);
        Assert.Empty(await response.Content.ReadAsByteArrayAsync());
    }
}
