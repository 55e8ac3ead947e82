using System.Diagnostics;
using System.Net;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Checks that a node with 256 MiB of memory keeps serving and stops promptly, even if its log sinks are down or hang.</summary>
[Trait("Tier", "Release")]
public sealed class LogOutageTests(ITestOutputHelper output) : IDisposable
{
    private const long MemorySizeBytes = 256 * 1024 * 1024;

    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(10);

    private readonly TempFolder _folder = new();
    private readonly int _firstPort = LoopbackPorts.FindFreeRange(2);
    private readonly HttpClient _http = new() { Timeout = TestTimeout.Max };

    private string Address => $"http://127.0.0.1:{_firstPort}";

    [Fact]
    public async Task Node_serves_a_million_requests_while_Seq_is_down_slow_and_rejecting()
    {
        const int requestsPerPhase = 333_340;
        Needs.Unix("it sends SIGTERM");
        var seqPort = _firstPort + 1;
        await using var node = await StartAsync("", $"--Seq:ServerUrl=http://127.0.0.1:{seqPort}");
        var serving = Stopwatch.StartNew();

        var down = await ServeAsync(node, requestsPerPhase, invalidEvery: 10);
        await using var seq = await FakeSeq.StartAsync(FakeSeq.NeverRespondStatus, seqPort);
        await Poll.UntilAsync(
            () => seq.HasReceivedRequestWithStatus(FakeSeq.NeverRespondStatus), () => $"The node has not retried.\n{node.Output.Tail(20)}");
        var slow = await ServeAsync(node, requestsPerPhase, invalidEvery: 10);
        seq.Status = 401;
        await Poll.UntilAsync(() => seq.HasReceivedRequestWithStatus(401), () => $"The node has not retried.\n{node.Output.Tail(20)}");
        var rejecting = await ServeAsync(node, requestsPerPhase, invalidEvery: 10);
        serving.Stop();

        // Make Seq hang, which is the worst case for the log flush at shutdown.
        seq.Status = FakeSeq.NeverRespondStatus;
        var stopping = await StopAsync(node);

        output.WriteLine($"Peak resident MiB: {down >> 20} down, {slow >> 20} slow, {rejecting >> 20} rejecting.");
        output.WriteLine($"Served in {serving.Elapsed.TotalSeconds:0} s, stopped in {stopping.TotalSeconds:0.0} s.\n{node.Output.Tail(5)}");
        Assert.All([down, slow, rejecting], peak => Assert.InRange(peak, 1, MemorySizeBytes));
        Assert.InRange(stopping, TimeSpan.Zero, StopLimit);
        Assert.True(node.Output.Contains("log events that could not be delivered to Seq"), node.Output.Tail(20));
    }

    [Theory]
    [InlineData("--Serilog:MinimumLevel:Default=Information")]
    [InlineData("--Serilog:WriteTo:0:Name=Console")]
    public async Task Node_serves_requests_and_shuts_down_in_time_while_all_log_sinks_hang(string setting)
    {
        Needs.Unix("it writes to a named pipe");
        await using var hanging = await FakeSeq.StartAsync(FakeSeq.NeverRespondStatus);

        // Redirect the console to a named pipe that is open but never read, so that console writes block once the pipe is full.
        await using var node = await StartAsync(
            $"mkfifo console; exec 3<>console >console; export OTEL_EXPORTER_OTLP_ENDPOINT={hanging.Url};"
                + " export OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf;",
            $"--Seq:ServerUrl={hanging.Url}",
            setting);
        await ServeAsync(node, 10_000, invalidEvery: 1);

        Assert.Matches("""dynamo_log_events_dropped_total\{.*sink="console".*\} [1-9]""", await _http.GetStringAsync($"{Address}/metrics"));
        var stopping = await StopAsync(node);
        output.WriteLine($"Stopped in {stopping.TotalSeconds:0.0} s.");
        Assert.InRange(stopping, TimeSpan.Zero, StopLimit);
    }

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    private static async Task<TimeSpan> StopAsync(ChildProcess node)
    {
        var stopping = Stopwatch.StartNew();
        node.SendTerminate();
        Assert.Equal(0, await node.WaitForExitAsync());
        return stopping.Elapsed;
    }

    private async Task<ChildProcess> StartAsync(string shellSetup, params string[] settings)
    {
        var node = ChildProcess.StartProgram(
            "node",
            "/bin/sh",
            [
                "-c", $"{shellSetup} exec dotnet \"$0\" \"$@\"", Path.Combine(AppContext.BaseDirectory, "DaprDynamo.Node.dll"),
                "--urls", Address, "--Dynamo:PeerPort=0", $"--Dynamo:DataDirectory={Path.Combine(_folder.Path, "data")}", .. settings,
            ],
            _folder.Path,
            // Limit the heap to half of the memory size, which is a little less than a node has in a container.
            new Dictionary<string, string>(StringComparer.Ordinal) { ["DOTNET_GCHeapHardLimit"] = $"0x{MemorySizeBytes / 2:x}" });
        try
        {
            await Poll.UntilAsync(IsReadyAsync, () => node.Output.Tail(20));
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }

    private async ValueTask<bool> IsReadyAsync()
    {
        try
        {
            using var response = await _http.GetAsync($"{Address}/healthz/ready");
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>Sends invalid requests, reads of missing keys and a few writes, and checks every status.</summary>
    /// <returns>The highest resident memory that was sampled, in bytes.</returns>
    private async Task<long> ServeAsync(ChildProcess node, int requests, int invalidEvery)
    {
        var peak = 0L;
        foreach (var chunk in Enumerable.Range(0, requests).Chunk(1000))
        {
            await Parallel.ForEachAsync(chunk, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (number, cancellationToken) =>
            {
                var (method, target, expected) = number switch
                {
                    _ when number % invalidEvery == 0 => (HttpMethod.Get, "a?quorum=x", HttpStatusCode.BadRequest),
                    _ when number % 100 == 1 => (HttpMethod.Post, $"{Guid.NewGuid()}", HttpStatusCode.Created),
                    _ => (HttpMethod.Get, $"absent-{number}", HttpStatusCode.NotFound),
                };
                using var request = new HttpRequestMessage(method, $"{Address}/v1/{target}");
                request.Content = method == HttpMethod.Post ? new StringContent("""{"value":1}""", null, "application/json") : null;
                using var response = await _http.SendAsync(request, cancellationToken);
                Assert.Equal(expected, response.StatusCode);
            });
            peak = Math.Max(peak, node.Usage.MemorySizeBytes);
        }

        return peak;
    }
}
