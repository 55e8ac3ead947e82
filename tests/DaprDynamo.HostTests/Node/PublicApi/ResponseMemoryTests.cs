using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Responses;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node.PublicApi;

/// <summary>Batches, listings and single-key requests on a node that has memory for only one full response.</summary>
[Trait("Tier", "CI")]
public sealed class ResponseMemoryTests
{
    private const int ShortTimeoutMs = 200;
    private const int LongTimeoutMs = 120_000;
    private const int SocketBufferSizeBytes = 4096;

    private static readonly string Large = new('v', 2 * MemoryPlan.MaxSmallResponseSizeBytes);

    [Fact]
    public async Task Exhausted_response_memory_rejects_only_operations_that_return_large_values()
    {
        await using var node = await StartAsync(ShortTimeoutMs);
        using var all = ReserveAll(MemoryOf(node));

        var results = await BatchAsync(
            node,
            new { get = "small" },
            new { create = "new", value = Large },
            new { get = "large" },
            new { create = "large", value = 1 },
            new { get = "large", ttl = 600 });
        using var smallList = await node.Http.GetAsync(new Uri("/v1?prefix=small&values=true", UriKind.Relative));
        using var largeList = await node.Http.GetAsync(new Uri("/v1?prefix=large&values=true", UriKind.Relative));

        Assert.Equal([200, 201, 503, 503, 503], results.Select(StatusOf));
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.ServiceUnavailable), (smallList.StatusCode, largeList.StatusCode));
    }

    [Fact]
    public async Task Batch_blocked_by_the_response_memory_limit_completes_once_memory_is_released()
    {
        await using var node = await StartAsync(LongTimeoutMs);
        var clock = (await BatchAsync(node, new { create = "siblings", value = 1 }))[0].GetProperty("clock").GetString();
        await BatchAsync(node, new { put = "siblings", value = Large, clock });
        var memory = MemoryOf(node);
        using var all = ReserveAll(memory);

        var running = BatchAsync(
            node,
            new { get = "large" },
            new { create = "large", value = 1 },
            new { put = "large", value = 1, ifMatch = "\"other\"" },
            new { delete = "siblings", clock },
            new { create = "new", value = 1 },
            new { get = "missing" });
        await Poll.UntilAsync(() => memory.HasWaiters, () => "The batch does not wait for memory.");
        all.Dispose();

        var results = await running;
        Assert.Equal([200, 409, 412, 200, 201, 404], results.Select(StatusOf));
        Assert.All(results[..4], result => Assert.Contains(Large, result.GetRawText(), StringComparison.Ordinal));
        await Poll.UntilAsync(() => IsAllAvailable(memory), () => "The reservation was not released.");
    }

    [Fact]
    public async Task Exhausted_response_memory_rejects_only_requests_that_may_return_large_values()
    {
        await using var node = await StartAsync(ShortTimeoutMs);
        var large = new Uri("/v1/large", UriKind.Relative);
        using var all = ReserveAll(MemoryOf(node));

        using var read = await node.Http.GetAsync(large);
        using var conflict = await node.Http.PostAsJsonAsync(large, new { value = 1 });
        using var renewed = await node.Http.GetAsync(new Uri("/v1/large?ttl=600", UriKind.Relative));
        using var deleted = await node.Http.DeleteAsync(large);
        using var small = await node.Http.GetAsync(new Uri("/v1/small", UriKind.Relative));
        using var created = await node.Http.PostAsJsonAsync(new Uri("/v1/new", UriKind.Relative), new { value = Large });
        using var overwritten = await node.Http.PutAsJsonAsync(new Uri("/v1/large?overwrite=true", UriKind.Relative), new { value = 1 });

        HttpResponseMessage[] responses = [read, conflict, renewed, deleted, small, created, overwritten];
        Assert.Equal([503, 503, 503, 503, 200, 201, 200], responses.Select(response => (int)response.StatusCode));
        Assert.NotNull(read.Headers.RetryAfter);
    }

    [Theory]
    [InlineData("/v1/large", null)]
    [InlineData("/v1?prefix=large&values=true", null)]
    [InlineData("/v1", """{"operations":[{"get":"large"}]}""")]
    public async Task Request_that_waits_for_response_memory_does_not_crowd_out_small_ones(string path, string? batch)
    {
        await using var node = await StartAsync(LongTimeoutMs, new() { ["Dynamo:MaxConcurrentRequests"] = "1" });
        var memory = MemoryOf(node);
        using var all = ReserveAll(memory);
        using var request = new HttpRequestMessage(batch is null ? HttpMethod.Get : HttpMethod.Post, path);
        request.Content = batch is null ? null : new StringContent(batch, Encoding.UTF8, "application/json");
        var admission = node.Host.Services.GetRequiredService<AdmissionControl>();

        var waiting = node.Http.SendAsync(request);
        await Poll.UntilAsync(
            () => memory.HasWaiters && !admission.IsFullFor(new DefaultHttpContext()),
            () => "The request does not wait without its permit.");
        using var small = await node.Http.GetAsync(new Uri("/v1/small", UriKind.Relative));
        all.Dispose();

        using var large = await waiting;
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), (small.StatusCode, large.StatusCode));
    }

    [Fact]
    public async Task Many_small_values_in_one_batch_need_response_memory_too()
    {
        await using var node = await StartAsync(ShortTimeoutMs);
        var keys = Enumerable.Range(0, 100).Select(number => $"key-{number}").ToList();
        await BatchAsync(node, [.. keys.Select(key => new { create = key, value = new string('v', 2000) })]);
        using var all = ReserveAll(MemoryOf(node));

        var results = await BatchAsync(node, [new { create = "new", value = 1 }, .. keys.Select(key => new { get = key })]);

        Assert.Equal([201, .. keys.Select(_ => 503)], results.Select(StatusOf));
    }

    [Theory]
    [InlineData("GET", HttpStatusCode.OK, "application/json")]
    [InlineData("POST", HttpStatusCode.Conflict, "application/problem+json")]
    public async Task Request_blocked_by_the_response_memory_limit_completes_once_memory_is_released(
        string method, HttpStatusCode status, string mediaType)
    {
        await using var node = await StartAsync(LongTimeoutMs);
        var memory = MemoryOf(node);
        using var all = ReserveAll(memory);
        using var request = new HttpRequestMessage(new HttpMethod(method), "/v1/large");
        request.Content = method == "POST" ? JsonContent.Create(new { value = 1 }) : null;

        var running = node.Http.SendAsync(request);
        await Poll.UntilAsync(() => memory.HasWaiters, () => "The request does not wait for memory.");
        all.Dispose();

        using var response = await running;
        Assert.Equal((status, mediaType), (response.StatusCode, response.Content.Headers.ContentType?.MediaType));
        Assert.Equal(Large, (await response.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("value")[0].GetString());
        await Poll.UntilAsync(() => IsAllAvailable(memory), () => "The reservation was not released.");
    }

    [Fact]
    public async Task Long_poll_blocked_by_the_memory_limit_completes_once_memory_is_released()
    {
        await using var node = await StartAsync(LongTimeoutMs);
        var memory = MemoryOf(node);
        var uri = new Uri("/v1/new?overwrite=true", UriKind.Relative);
        using var all = ReserveAll(memory);

        var polling = node.Http.GetFromJsonAsync<JsonElement>(new Uri("/v1/new?wait=50", UriKind.Relative));
        using var created = await node.Http.PutAsJsonAsync(uri, new { value = Large });
        await Poll.UntilAsync(() => memory.HasWaiters, () => "The long poll does not wait for memory.");
        all.Dispose();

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

    private static MemoryBudget MemoryOf(TestNode node) => node.Host.Services.GetRequiredService<MemoryBudget>();

    private static int StatusOf(JsonElement result) => result.GetProperty("status").GetInt32();

    private static bool IsAllAvailable(MemoryBudget memory) => memory.AvailableSizeBytes == KeyApi.MaxBatchSizeBytes;

    private static MemoryLease ReserveAll(MemoryBudget memory)
    {
        var all = memory.CreateLease();
        all.Resize(KeyApi.MaxBatchSizeBytes);
        return all;
    }

    private static async Task<JsonElement[]> BatchAsync(TestNode node, params object[] operations)
    {
        using var response = await node.Http.PostAsJsonAsync(new Uri("/v1", UriKind.Relative), new { operations });
        var body = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
        return [.. body.GetProperty("results").EnumerateArray()];
    }

    /// <summary>Starts a node that has memory for only one full-size response.</summary>
    /// <param name="timeoutMs">The timeout for waiting for memory and for stalled clients. Operations keep their long timeout.</param>
    /// <param name="settings">Further settings of the node.</param>
    private static async Task<TestNode> StartAsync(int timeoutMs, Dictionary<string, string?>? settings = null)
    {
        var node = await TestNode.StartAsync(settings, configure: services =>
        {
            var responses = new MemoryBudget(KeyApi.MaxBatchSizeBytes, MemoryPlan.MaxSmallResponseSizeBytes, TimeProvider.System)
            {
                MaxWait = TimeSpan.FromMilliseconds(timeoutMs),
            };
            services.AddSingleton(responses);
            services.AddSingleton(new LargeResponseSender(new() { RequestTimeoutMs = timeoutMs }, responses, TimeProvider.System));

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
