using System.Net;
using System.Text;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Wire;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Tests requests that declare a Content-Length and then stall before the body is complete.</summary>
[Collection(WholeProcessCollection.Name)]
public sealed class SlowBodyTests
{
    private const int Connections = 300;
    private const int DeclaredSizeBytes = 2 * 1024 * 1024;
    private const string BodyStart = """{"value":""";

    [Fact]
    public async Task Stalled_bodies_block_no_other_request()
    {
        await using var node = await StartAsync(new Dictionary<string, string?> { ["Dynamo:MaxConcurrentRequests"] = "1" });
        var bodies = node.Host.Services.GetRequiredService<RequestBodyReader>();
        var before = GC.GetTotalMemory(forceFullCollection: true);
        List<WireConnection> slow = [];
        try
        {
            for (var i = 0; i < Connections; i++)
            {
                slow.Add(await SendPartialRequestAsync(node, BodyStart));
            }

            await Poll.UntilAsync(
                () => bodies.InFlightSizeBytes == Connections * BodyStart.Length, () => $"{bodies.InFlightSizeBytes} bytes have arrived.");

            // The requests declare 600 MB in total. The node must not allocate memory for bytes that have not arrived.
            Assert.InRange(GC.GetTotalMemory(forceFullCollection: true) - before, long.MinValue, Connections * DeclaredSizeBytes / 10);
            using var served = await node.Http.PostAsJsonAsync(new Uri("/v1/cart", UriKind.Relative), new { value = 1 });
            Assert.Equal(HttpStatusCode.Created, served.StatusCode);
        }
        finally
        {
            slow.ForEach(connection => connection.Dispose());
        }

        await Poll.UntilAsync(() => bodies.InFlightSizeBytes == 0, () => $"{bodies.InFlightSizeBytes} bytes are still counted.");
    }

    [Fact]
    public async Task Write_gets_503_while_other_uploads_fill_the_shared_request_body_buffer()
    {
        await using var node = await StartAsync([], services => services.AddSingleton(new RequestBodyReader(maxSizeBytes: 100)));
        var bodies = node.Host.Services.GetRequiredService<RequestBodyReader>();
        using (await SendPartialRequestAsync(node, BodyStart + new string(' ', 80)))
        {
            await Poll.UntilAsync(() => bodies.InFlightSizeBytes > 80, () => $"{bodies.InFlightSizeBytes} bytes have arrived.");
            using var rejected =
                await node.Http.PostAsJsonAsync(new Uri("/v1/cart", UriKind.Relative), new { value = "more than is left" });
            Assert.Equal(HttpStatusCode.ServiceUnavailable, rejected.StatusCode);
            Assert.NotNull(rejected.Headers.RetryAfter?.Delta);
            Assert.Contains(ProblemTypes.Overloaded, await rejected.Content.ReadAsStringAsync(), StringComparison.Ordinal);
            using var read = await node.Http.GetAsync(new Uri("/v1/cart", UriKind.Relative));
            Assert.Equal(HttpStatusCode.NotFound, read.StatusCode);
        }

        await Poll.UntilAsync(() => bodies.InFlightSizeBytes == 0, () => $"{bodies.InFlightSizeBytes} bytes are still counted.");
        using var accepted = await node.Http.PostAsJsonAsync(new Uri("/v1/cart", UriKind.Relative), new { value = "more than is left" });
        Assert.Equal(HttpStatusCode.Created, accepted.StatusCode);
    }

    [Fact]
    public async Task Only_one_body_with_extended_limits_at_a_time_exceeds_the_buffer()
    {
        await using var node = await StartAsync([], services => services.AddSingleton(new RequestBodyReader(maxSizeBytes: 100)));
        var first = new DefaultHttpContext { Request = { Body = new MemoryStream(new byte[1000]) } };
        first.Request.Headers[KeyApi.LimitsHeader] = KeyApi.ExtendedLimits;
        Assert.Equal([HttpStatusCode.OK, HttpStatusCode.OK], [await PutAsync(), await PutAsync()]);

        var bodies = node.Host.Services.GetRequiredService<RequestBodyReader>();
        await Poll.ForValueAsync(ReadFirstAsync, static body => body is not null, "The earlier request keeps its place.");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, await PutAsync());

        Task<byte[]?> ReadFirstAsync()
        {
            first.Request.Body = new MemoryStream(new byte[1000]);
            return bodies.ReadAsync(first.Request).AsTask();
        }

        async Task<HttpStatusCode> PutAsync()
        {
            using var request = new HttpRequestMessage(HttpMethod.Put, "/v1/cart?overwrite=true");
            request.Headers.Add(KeyApi.LimitsHeader, KeyApi.ExtendedLimits);
            request.Content = JsonContent.Create(new { value = new string('v', 1000) });
            using var response = await node.Http.SendAsync(request);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task Small_write_succeeds_while_a_large_body_fills_the_buffer()
    {
        const int BudgetBytes = 20_000;
        await using var node = await StartAsync([], services => services.AddSingleton(new RequestBodyReader(BudgetBytes)));
        var bodies = node.Host.Services.GetRequiredService<RequestBodyReader>();
        var context = new DefaultHttpContext();
        context.Request.Body = new MemoryStream(new byte[BudgetBytes]);
        Assert.NotNull(await bodies.ReadAsync(context.Request));

        using var response = await node.Http.PostAsJsonAsync(new Uri("/v1/cart", UriKind.Relative), new { value = 1 });

        Assert.Equal(HttpStatusCode.Created, response.StatusCode);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Stalled_body_times_out_with_a_reason()
    {
        await using var node = await TestNode.StartAsync();
        using var limit = new CancellationTokenSource(TestTimeout.Max);
        using var slow = await SendPartialRequestAsync(node, BodyStart);

        var reply = await slow.ReadAsync(isHeadRequest: false, limit.Token);

        Assert.Equal((408, "application/problem+json"), (reply.Status, reply.Header("Content-Type")));
    }

    private static async Task<WireConnection> SendPartialRequestAsync(TestNode node, string body)
    {
        using var limit = new CancellationTokenSource(TestTimeout.Max);
        var connection = await WireConnection.OpenAsync(node.Address, limit.Token);
        await connection.SendAsync(
            Encoding.ASCII.GetBytes(
                $"POST /v1/slow HTTP/1.1\r\nHost: {node.Address.Authority}\r\nContent-Type: application/json\r\n"
                + $"Content-Length: {DeclaredSizeBytes}\r\n\r\n{body}"),
            limit.Token);
        return connection;
    }

    private static async Task<TestNode> StartAsync(Dictionary<string, string?> settings, Action<IServiceCollection>? configure = null)
    {
        var node = await TestNode.StartAsync(settings, services =>
        {
            // Disable Kestrel's minimum data rate, which on a busy machine would abort the first request before the last one has started.
            services.Configure<KestrelServerOptions>(kestrel => kestrel.Limits.MinRequestBodyDataRate = null);
            configure?.Invoke(services);
        });
        await node.WaitUntilReadyAsync();
        return node;
    }
}
