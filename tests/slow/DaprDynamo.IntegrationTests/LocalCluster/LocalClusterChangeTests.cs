using System.Net;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.LocalCluster;

/// <summary>Tests adding and removing nodes while the local cluster is running.</summary>
[Trait("Tier", "Release")]
public sealed class LocalClusterChangeTests : IDisposable
{
    private const int NodeCount = 3;
    private const int KeyCount = 50;

    private readonly TempFolder _folder = new();
    private readonly HttpClient _http = new() { Timeout = TestTimeout.Max };

    [Fact]
    public async Task All_keys_stay_readable_when_nodes_join_and_leave()
    {
        var data = Path.Combine(_folder.Path, "kept");
        var (process, port) = await LocalClusterProcess.StartReadyAsync(_folder, NodeCount, "--data", data);
        await using (process)
        {
            for (var key = 0; key < KeyCount; key++)
            {
                (await ApiOf(port + 1).PostAsync($"key-{key}", $"{key}")).ShouldBeJson(201);
            }

            await ShouldSucceedAsync("has joined", "join", "--zone", "b", "--port", $"{port}");
            await ShouldHoldAllKeysAsync(port + NodeCount + 1);
            await ShouldRunAsync(port, "node-1", "node-2", "node-3", "node-4");

            // The bootstrap node can leave like any other node.
            await ShouldSucceedAsync("has left", "leave", "node-1", "--port", $"{port}");
            await ShouldHoldAllKeysAsync(port + 2);
            await ShouldRunAsync(port, "node-2", "node-3", "node-4");
            Assert.False(Directory.Exists(Path.Combine(data, "node-1")));

            process.SendInterrupt();
            Assert.Equal(0, await process.WaitForExitAsync());
            Assert.False(process.Output.Contains("   at "), process.Output.ToString());
        }

        await ShouldRestartWithAsync(data, "node-2", "node-3", "node-4");
    }

    [Fact]
    public async Task Invalid_join_or_leave_commands_and_cross_origin_requests_are_rejected()
    {
        var (process, port) = await LocalClusterProcess.StartReadyAsync(_folder, 1, "--ephemeral");
        await using var started = process;

        await ShouldFailAsync("Unknown node node-9.", "leave", "node-9", "--port", $"{port}");
        await ShouldFailAsync("The last node cannot leave", "leave", "node-1", "--port", $"{port}");
        await ShouldFailAsync("is not the portal of a local cluster", "leave", "node-1", "--port", $"{port + 1}");
        await ShouldFailAsync("Zone", "join", "--zone", new string('z', 65), "--port", $"{port}");

        (string, string)[] foreignHeaders =
            [("Origin", "http://elsewhere.example"), ("Origin", "http://127.0.0.1:1"), ("Origin", "null"), ("Host", "elsewhere.example")];
        foreach (var header in foreignHeaders)
        {
            Assert.Equal(HttpStatusCode.Forbidden, await SendAsync(HttpMethod.Post, port, "/local/nodes", header));
            Assert.Equal(HttpStatusCode.Forbidden, await SendAsync(HttpMethod.Delete, port, "/local/nodes/node-1", header));
        }

        await ShouldRunAsync(port, "node-1");
        Assert.Equal(HttpStatusCode.OK, await SendAsync(HttpMethod.Get, port, "/local/nodes", ("Origin", $"http://127.0.0.1:{port}")));
    }

    private async Task ShouldRestartWithAsync(string data, params string[] nodes)
    {
        var (process, port) = await LocalClusterProcess.StartOnFreePortsAsync(_folder, NodeCount, "--data", data);
        await using var started = process;
        await ShouldRunAsync(port, nodes);
        await ShouldHoldAllKeysAsync(port + NodeCount + 1);
    }

    private async Task ShouldHoldAllKeysAsync(int nodePort)
    {
        for (var key = 0; key < KeyCount; key++)
        {
            (await ApiOf(nodePort).GetAsync($"key-{key}")).ShouldHaveValues($"{key}");
        }
    }

    private async Task ShouldRunAsync(int port, params string[] nodes)
    {
        var response = (await ApiOf(port).SendAsync(HttpMethod.Get, "/local/nodes")).ShouldBe(200);
        Assert.Equal(nodes.Select(id => (id, "Ready")), response.Json.EnumerateArray()
            .Select(node => (node.GetProperty("id").GetString()!, node.GetProperty("state").GetString()!)));
    }

    private async Task ShouldSucceedAsync(string message, params string[] arguments)
    {
        var (exitCode, text) = await LocalClusterProcess.RunAsync(_folder, arguments);
        Assert.True(exitCode == 0 && text.Contains(message, StringComparison.Ordinal), text);
    }

    private async Task ShouldFailAsync(string message, params string[] arguments)
    {
        var (exitCode, text) = await LocalClusterProcess.RunAsync(_folder, arguments);
        Assert.True(exitCode != 0 && text.Contains(message, StringComparison.Ordinal), text);
        Assert.DoesNotContain("   at ", text, StringComparison.Ordinal);
    }

    private async Task<HttpStatusCode> SendAsync(HttpMethod method, int port, string path, (string Name, string Value) header)
    {
        using var request = new HttpRequestMessage(method, $"http://127.0.0.1:{port}{path}");
        request.Headers.TryAddWithoutValidation(header.Name, header.Value);
        using var response = await _http.SendAsync(request);
        return response.StatusCode;
    }

    private KeyApi ApiOf(int port) => new(_http, new Uri($"http://127.0.0.1:{port}"));

    /// <inheritdoc/>
    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }
}
