using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Tests a node process that has few file descriptors or little memory.</summary>
[Trait("Tier", "Release")]
public sealed class SmallLimitsTests
{
    private const int Descriptors = 1024;
    private const int Writers = 16;
    private const int WritesPerWriter = 12;
    private const int ValueSizeBytes = 900_000;

    [Fact]
    public async Task Idle_connections_do_not_exhaust_the_file_descriptors_of_a_node()
    {
        var limiter = Needs.Program("prlimit");
        using var folder = new TempFolder();
        await using var node = Start(
            folder,
            limiter,
            [string.Create(CultureInfo.InvariantCulture, $"--nofile={Descriptors}:{Descriptors}")],
            "Memory",
            out var address);
        using var http = new HttpClient { BaseAddress = address, Timeout = TestTimeout.Max };
        await Poll.UntilAsync(() => IsReadyAsync(http), () => node.Output.Tail(30));

        var idle = new List<TcpClient>();
        for (var count = 0; count < Descriptors + 60; count++)
        {
            var client = new TcpClient();
            idle.Add(client);
            try
            {
                await client.ConnectAsync(address.Host, address.Port);
            }
            catch (SocketException)
            {
                // Ignore the error: the node may refuse connections beyond its connection limit.
            }
        }

        Assert.True(await IsReadyAsync(http), node.Output.Tail(30));
        idle.ForEach(client => client.Dispose());
        using var another = new HttpClient { BaseAddress = address, Timeout = TestTimeout.Max };
        await Poll.UntilAsync(() => IsReadyAsync(another), () => node.Output.Tail(30));
    }

    [Fact]
    public async Task Node_with_little_memory_survives_concurrent_writes_of_large_values()
    {
        var environment = Needs.Program("env");
        using var folder = new TempFolder();
        // Set the heap limit to 128 MiB, which is less than a node has in the smallest supported container.
        await using var node = Start(folder, environment, ["DOTNET_GCHeapHardLimit=0x8000000"], "Sqlite", out var address);
        using var http = new HttpClient { BaseAddress = address, Timeout = TestTimeout.Max };
        await Poll.UntilAsync(() => IsReadyAsync(http), () => node.Output.Tail(30));

        var value = new string('v', ValueSizeBytes);
        var written = await Task.WhenAll(Enumerable.Range(0, Writers).Select(async writer =>
        {
            var keys = new List<string>();
            for (var count = 0; count < WritesPerWriter; count++)
            {
                var key = string.Create(CultureInfo.InvariantCulture, $"/v1/large-{writer}-{count}");
                using var response = await http.PostAsJsonAsync(key, new { value });
                Assert.True(
                    response.StatusCode is HttpStatusCode.Created or HttpStatusCode.ServiceUnavailable or HttpStatusCode.TooManyRequests,
                    response.ToString());
                if (response.StatusCode == HttpStatusCode.Created)
                {
                    keys.Add(key);
                }
            }

            return keys;
        }));

        Assert.NotEmpty(written.SelectMany(keys => keys));
        foreach (var key in written.SelectMany(keys => keys))
        {
            Assert.Contains(value, await http.GetStringAsync(key), StringComparison.Ordinal);
        }

        Assert.False(node.HasExited, node.Output.Tail(30));
    }

    [Fact]
    public async Task Concurrent_batches_on_large_values_succeed_on_a_node_with_little_memory()
    {
        using var folder = new TempFolder();
        string[] limits = ["DOTNET_GCHeapHardLimit=0x8000000", "Dynamo__RequestTimeoutMs=120000"];
        await using var node = Start(folder, Needs.Program("env"), limits, "Sqlite", out var address);
        using var http = new HttpClient { BaseAddress = address, Timeout = TestTimeout.Max };
        await Poll.UntilAsync(() => IsReadyAsync(http), () => node.Output.Tail(30));
        var keys = Enumerable.Range(0, 200).Select(number => string.Create(CultureInfo.InvariantCulture, $"large-{number}")).ToList();
        var value = new string('v', ValueSizeBytes);
        foreach (var key in keys)
        {
            using var created = await http.PostAsJsonAsync($"/v1/{key}", new { value });
            Assert.Equal(HttpStatusCode.Created, created.StatusCode);
        }

        // A sixth concurrent batch would exceed the node's initial concurrency limit.
        Assert.Equal([200, 413], await SendBatchesAsync(clients: 5, key => new { get = key }));
        Assert.Equal([200, 413], await SendBatchesAsync(clients: 4, key => new { get = key, consistency = "strong" }));
        Assert.Equal([409], await SendBatchesAsync(clients: 4, key => new { create = key, value = 1 }));
        Assert.Equal([412], await SendBatchesAsync(clients: 4, key => new { put = key, value = 1, ifMatch = "\"other\"" }));
        Assert.Equal([200], await SendBatchesAsync(clients: 1, key => new { delete = key }));
        Assert.False(node.Output.Contains("OutOfMemory"), node.Output.Tail(30));

        async Task<List<int>> SendBatchesAsync(int clients, Func<string, object> operation)
        {
            var statuses = await Task.WhenAll(Enumerable.Range(0, clients).Select(async _ =>
            {
                using var response = await http.PostAsJsonAsync("/v1", new { operations = keys.Select(operation) });
                Assert.True(response.IsSuccessStatusCode, $"{response.StatusCode}\n{node.Output.Tail(30)}");
                var body = await response.Content.ReadFromJsonAsync<JsonElement>();
                return body.GetProperty("results").EnumerateArray().Select(result => result.GetProperty("status").GetInt32()).ToList();
            }));
            return [.. statuses.SelectMany(ofOneBatch => ofOneBatch).Distinct().Order()];
        }
    }

    /// <summary>
    /// Starts a single node through <paramref name="limiter"/>, a program such as <c>prlimit</c> that applies the limits.
    /// </summary>
    private static ChildProcess Start(TempFolder folder, string limiter, string[] limits, string storage, out Uri address)
    {
        var port = LoopbackPorts.FindFreeRange(2);
        address = new Uri(string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}"));
        return ChildProcess.StartProgram(
            "node-1",
            limiter,
            [
                .. limits,
                .. NativePrograms.CommandFor("DaprDynamo.Node.dll"),
                $"--urls={address}",
                string.Create(CultureInfo.InvariantCulture, $"--Dynamo:PeerPort={port + 1}"),
                $"--Dynamo:Storage={storage}",
            ],
            folder.Path);
    }

    private static async ValueTask<bool> IsReadyAsync(HttpClient http)
    {
        try
        {
            using var response = await http.GetAsync("/healthz/ready");
            return response.StatusCode == HttpStatusCode.OK;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
