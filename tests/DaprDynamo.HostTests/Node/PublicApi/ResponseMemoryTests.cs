using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node.PublicApi;

/// <summary>Batches, listings and single-key requests on a node that has memory for only one full response.</summary>
public sealed class ResponseMemoryTests
{
    private const int ShortTimeoutMs = 200;
    private const int LongTimeoutMs = 120_000;
    private const int SocketBufferSizeBytes = 4096;

    private static readonly string Large = new('v', 2 * ResponseMemory.MaxSizeBytesWithoutReservation);

    [Fact]
    public async Task Exhausted_response_memory_rejects_only_operations_that_return_large_values()
    {
        await using var node = await StartAsync(ShortTimeoutMs);
        using var all = MemoryOf(node).TryReserve(KeyApi.MaxBatchSizeBytes);

        var results = await BatchAsync(
            node,
            new { get = "small" },
            new { create = "new", value = Large },
            new { get = "large" },
            new { create = "large", value = 1 },
            new { get = "large", ttl = 600 });
        using var smallList = await node.Http.GetAsync(new Uri("/v1?prefix=small&values=true", UriKind.Relative));
        using var largeList = await node.Http.GetAsync(new Uri("/v1?prefix=large&values=true", UriKind.Relative));

        Assert.Equal([200, 201, 503, 503, 413], results.Select(StatusOf));
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.ServiceUnavailable), (smallList.StatusCode, largeList.StatusCode));
    }

    [Fact]
    public async Task Batch_blocked_by_the_response_memory_limit_completes_once_memory_is_released()
    {
        await using var node = await StartAsync(LongTimeoutMs);
        var clock = (await BatchAsync(node, new { create = "siblings", value = 1 }))[0].GetProperty("clock").GetString();
        await BatchAsync(node, new { put = "siblings", value = Large, clock });
        var memory = MemoryOf(node);
        using var all = memory.TryReserve(KeyApi.MaxBatchSizeBytes);

        var running = BatchAsync(
            node,
            new { get = "large" },
            new { create = "large", value = 1 },
            new { put = "large", value = 1, ifMatch = "\"other\"" },
            new { delete = "siblings", clock },
            new { create = "new", value = 1 },
            new { get = "missing" });
        await Poll.UntilAsync(() => memory.HasWaiters, () => "The batch does not wait for memory.");
        all!.Dispose();

        var results = await running;
        Assert.Equal([200, 409, 412, 200, 201, 404], results.Select(StatusOf));
        Assert.All(results[..4], result => Assert.Contains(Large, result.GetRawText(), StringComparison.Ordinal));
        await Poll.UntilAsync(() => IsAllAvailable(memory), () => "The reservation was not released.");
    }

    [Fact]
    public async Task Exhausted_response_memory_rejects_only_requests_that_return_large_values()
    {
        await using var node = await StartAsync(ShortTimeoutMs);
        var large = new Uri("/v1/large", UriKind.Relative);

        // Read only the headers. With the short timeout, the node would abort a large response if a busy machine delayed the client.
        using var head = new HttpRequestMessage(HttpMethod.Head, large);
        using var before = await node.Http.SendAsync(head);
        await Poll.UntilAsync(() => IsAllAvailable(MemoryOf(node)), () => "The reservation was not released.");
        using var all = MemoryOf(node).TryReserve(KeyApi.MaxBatchSizeBytes);
        using var ifChanged = new HttpRequestMessage(HttpMethod.Get, large) { Headers = { IfNoneMatch = { before.Headers.ETag! } } };

        using var read = await node.Http.GetAsync(large);
        using var conflict = await node.Http.PostAsJsonAsync(large, new { value = 1 });
        using var unchanged = await node.Http.SendAsync(ifChanged);
        using var small = await node.Http.GetAsync(new Uri("/v1/small", UriKind.Relative));
        using var created = await node.Http.PostAsJsonAsync(new Uri("/v1/new", UriKind.Relative), new { value = Large });
        using var renewed = await node.Http.GetAsync(new Uri("/v1/large?ttl=600", UriKind.Relative));

        HttpResponseMessage[] responses = [read, conflict, unchanged, small, created, renewed];
        Assert.Equal([503, 503, 304, 200, 201, 200], responses.Select(response => (int)response.StatusCode));
        Assert.NotNull(read.Headers.RetryAfter);
    }

    [Theory]
    [InlineData("GET", HttpStatusCode.OK, "application/json")]
    [InlineData("POST", HttpStatusCode.Conflict, "application/problem+json")]
    public async Task Request_blocked_by_the_response_memory_limit_completes_once_memory_is_released(string method, HttpStatusCode status, string mediaType)
    {
        await using var node = await StartAsync(LongTimeoutMs);
        var memory = MemoryOf(node);
        using var all = memory.TryReserve(KeyApi.MaxBatchSizeBytes);
        using var request = new HttpRequestMessage(new HttpMethod(method), "/v1/large");
        request.Content = method == "POST" ? JsonContent.Create(new { value = 1 }) : null;

        var running = node.Http.SendAsync(request);
        await Poll.UntilAsync(() => memory.HasWaiters, () => "The request does not wait for memory.");
        all!.Dispose();

        using var response = await running;
        Assert.Equal((status, mediaType), (response.StatusCode, response.Content.Headers.ContentType?.MediaType));
        Assert.Equal(Large, (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("value")[0].GetString());
        await Poll.UntilAsync(() => IsAllAvailable(memory), () => "The reservation was not released.");
    }

    [Fact]
    public async Task Long_poll_blocked_by_the_memory_limit_returns_its_value_despite_a_later_delete()
    {
        await using var node = await StartAsync(LongTimeoutMs);
        var memory = MemoryOf(node);
        using var all = memory.TryReserve(KeyApi.MaxBatchSizeBytes);

        var polling = node.Http.GetFromJsonAsync<JsonElement>(new Uri("/v1/large?wait=50", UriKind.Relative));
        await Poll.UntilAsync(() => memory.HasWaiters, () => "The long poll does not wait for memory.");
        using var deleted = await node.Http.DeleteAsync(new Uri("/v1/large", UriKind.Relative));
        all!.Dispose();

        Assert.Equal(HttpStatusCode.OK, deleted.StatusCode);
        Assert.Equal(Large, (await polling).GetProperty("value")[0].GetString());
    }

    [Theory]
    [InlineData("GET /v1/large", "")]
    [InlineData("GET /v1?prefix=large&values=true", "")]
    [InlineData("POST /v1", """{"operations":[{"get":"large"}]}""")]
    public async Task Response_memory_reserved_for_a_client_that_stops_reading_is_released(string request, string body)
    {
        await using var node = await StartAsync(ShortTimeoutMs);
        using var stop = new CancellationTokenSource(TestTimeout.Max);
        using var stalled = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = SocketBufferSizeBytes };
        await stalled.ConnectAsync(node.Address.Host, node.Address.Port, stop.Token);
        var headers = $"Host: {node.Address.Authority}\r\nContent-Type: application/json\r\nContent-Length: {body.Length}";

        await stalled.SendAsync(Encoding.ASCII.GetBytes($"{request} HTTP/1.1\r\n{headers}\r\n\r\n{body}"), stop.Token);
        var statusLine = new byte["HTTP/1.1 200".Length];
        await stalled.ReceiveAsync(statusLine, stop.Token);

        Assert.Equal("HTTP/1.1 200", Encoding.ASCII.GetString(statusLine));
        await Poll.UntilAsync(() => IsAllAvailable(MemoryOf(node)), () => "The stalled client still has its reservation.");
    }

    private static ResponseMemory MemoryOf(TestNode node) => node.Host.Services.GetRequiredService<ResponseMemory>();

    private static int StatusOf(JsonElement result) => result.GetProperty("status").GetInt32();

    private static bool IsAllAvailable(ResponseMemory memory)
    {
        using var all = memory.TryReserve(KeyApi.MaxBatchSizeBytes);
        return all is not null;
    }

    private static async Task<JsonElement[]> BatchAsync(TestNode node, params object[] operations)
    {
        using var response = await node.Http.PostAsJsonAsync(new Uri("/v1", UriKind.Relative), new { operations });
        var body = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
        return [.. body.GetProperty("results").EnumerateArray()];
    }

    /// <summary>Starts a node that has memory for only one full-size response.</summary>
    /// <param name="timeoutMs">The timeout for waiting for memory and for stalled clients. Operations keep their long timeout.</param>
    private static async Task<TestNode> StartAsync(int timeoutMs)
    {
        var node = await TestNode.StartAsync(configure: services =>
        {
            services.AddSingleton(_ => new ResponseMemory(
                new NodeOptions { RequestTimeoutMs = timeoutMs }, TimeProvider.System, KeyApi.MaxBatchSizeBytes));

            // Allow no operations outside the engine's memory budget, so that even one single-key request must reserve memory, as it would
            // under heavy load.
            services.AddSingleton(new LargeValueRisk(TimeProvider.System, maxSafeOperations: 0));

            // Shrink the socket's send buffer, because the operating system would otherwise buffer the whole response for a stalled client.
            services.Configure<SocketTransportOptions>(transport => transport.CreateBoundListenSocket = endpoint =>
            {
                var socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint);
                socket.SendBufferSize = SocketBufferSizeBytes;
                return socket;
            });
        });
        await node.WaitUntilReadyAsync();
        var created = await BatchAsync(node, new { create = "small", value = 1 }, new { create = "large", value = Large });
        Assert.Equal([201, 201], created.Select(StatusOf));
        return node;
    }
}
