using System.Net;
using System.Text;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HostTests.Portal.Access;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Wire;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Proxy;

public sealed class ProxyLimitTests
{
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Request_over_the_rate_limit_gets_429_with_Retry_After()
    {
        await using var node = await ScriptedNode.StartAsync(static context => context.Response.WriteAsync("{}"));
        await using var portal = await PortalUnderTest.StartAsync(
            $"--Portal:Nodes:0={node.Address}", "--Portal:MaxRequestBurst=1", "--Portal:MaxRequestsPerSecond=1");
        using var first = await portal.Http.GetAsync("/v1/cart");
        HttpResponseMessage next;
        do
        {
            // Repeat until a request is rejected: on a slow machine the one-per-second limit may have refilled between two requests.
            next = await portal.Http.GetAsync("/v1/cart");
        }
        while (next.StatusCode == HttpStatusCode.OK);

        using (next)
        {
            Assert.Equal(HttpStatusCode.OK, first.StatusCode);
            Assert.Equal(HttpStatusCode.TooManyRequests, next.StatusCode);
            Assert.NotNull(next.Headers.RetryAfter?.Delta);
            Assert.Equal("application/problem+json", next.Content.Headers.ContentType?.MediaType);
        }
    }

    [Fact]
    public async Task Request_over_the_concurrency_limit_gets_503()
    {
        var arrived = new TaskCompletionSource();
        var release = new TaskCompletionSource();
        await using var node = await ScriptedNode.StartAsync(async context =>
        {
            arrived.TrySetResult();
            await release.Task;
            await context.Response.WriteAsync("{}");
        });
        await using var portal = await PortalUnderTest.StartAsync($"--Portal:Nodes:0={node.Address}", "--Portal:MaxProxyRequests=1");
        var first = portal.Http.GetAsync("/v1/cart");
        await arrived.Task;
        using var rejected = await portal.Http.GetAsync("/v1/cart");
        release.SetResult();
        using var completed = await first;
        Assert.Equal(HttpStatusCode.ServiceUnavailable, rejected.StatusCode);
        Assert.NotNull(rejected.Headers.RetryAfter?.Delta);
        Assert.Equal(HttpStatusCode.OK, completed.StatusCode);

        // Poll, because the concurrency permit is released only after the response has been sent.
        await Poll.ForValueAsync(
            async () =>
            {
                using var later = await portal.Http.GetAsync("/v1/cart");
                return later.StatusCode;
            },
            status => status == HttpStatusCode.OK,
            "The concurrency permit was not released.");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Stalled_response_is_aborted_after_the_proxy_timeout()
    {
        await using var node = await ScriptedNode.StartAsync(static async context =>
        {
            context.Response.ContentLength = 100;
            await context.Response.WriteAsync("{");
            await context.Response.Body.FlushAsync();
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
        });
        await using var portal = await PortalUnderTest.StartAsync($"--Portal:Nodes:0={node.Address}", "--Portal:ProxyTimeoutMs=1000");
        await Assert.ThrowsAnyAsync<Exception>(() => portal.Http.GetByteArrayAsync("/v1/cart"));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Siblings_that_can_never_fit_in_memory_get_413_instead_of_503()
    {
        await using var node = await ScriptedNode.StartAsync(static context => context.Response.WriteAsync("{}"));
        await using var portal = await PortalUnderTest.StartAsync(
            services => services.AddSingleton(new RequestBodyReader(maxSizeBytes: 10)), $"--Portal:Nodes:0={node.Address}");
        using var body = new StringContent("""{"siblings":[{"value":1},{"value":2}]}""", Encoding.UTF8, KeyApi.SiblingsMediaType);

        using var response = await portal.Http.PutAsync("/v1/cart?overwrite=true", body);

        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, response.StatusCode);
    }

    [Fact]
    public async Task Stalled_body_blocks_no_other_request()
    {
        await using var node = await ScriptedNode.StartAsync(static context => context.Response.WriteAsync("{}"));
        await using var portal = await TestPortal.StartAsync([$"--Portal:Nodes:0={node.Address}", "--Portal:MaxProxyRequests=1"]);
        var bodies = portal.Host.Services.GetRequiredService<RequestBodyReader>();
        using var limit = new CancellationTokenSource(TestTimeout.Max);
        using var slow = await WireConnection.OpenAsync(portal.Address, limit.Token);
        await slow.SendAsync(
            Encoding.ASCII.GetBytes(
                $"POST /v1/slow HTTP/1.1\r\nHost: {portal.Address.Authority}\r\nContent-Type: application/json\r\n"
                    + "Content-Length: 2000000\r\n\r\n{"),
            limit.Token);
        await Poll.UntilAsync(() => bodies.InFlightSizeBytes == 1, () => $"{bodies.InFlightSizeBytes} bytes are buffered.");

        using var http = new HttpClient();
        using var served = await http.GetAsync(new Uri(portal.Address, "/v1/cart"));
        Assert.Equal(HttpStatusCode.OK, served.StatusCode);
    }
}
