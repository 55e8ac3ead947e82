using System.Collections.Concurrent;
using System.CommandLine;
using System.Diagnostics;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Benchmarks.Overload;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Fairness;

/// <summary>
/// Measures what a light client gets beside a heavy one that imports, backs up, uses one hot key, or overloads the cluster. The light
/// client never retries, so every rejection counts as a failure.
/// </summary>
internal sealed class FairnessRun(NodeCluster cluster, string folder, string heavyToken, string lightToken, TimeSpan duration)
{
    private const int LightConnections = 6;
    private const int LightRequestsPerSecond = 60;
    private const int ImportedKeys = 30_000;
    private const int HotKeyConnections = 300;
    private const int PeakConnections = 400;
    private const int OverloadConnections = 1500;
    private const int OverloadFactor = 4;
    private const int OverloadRounds = 3;
    private const double MinGoodputRatio = 0.8;

    private readonly Uri[] _nodes = [.. cluster.Nodes.Select(static node => node.Address)];
    private readonly string _heavyHeader = $"Authorization: Bearer {heavyToken}";
    private readonly string _lightHeader = $"Authorization: Bearer {lightToken}\r\nUser-Agent: light";
    private int _lightFailureCount;

    internal static Command CreateCommand()
    {
        Option<int> seconds = new("--seconds") { Description = "How long each load lasts", DefaultValueFactory = _ => 8 };
        Option<bool> unnamed = new("--unnamed") { Description = "Give both clients the API token instead of names" };
        Option<string?> node = new("--node") { Description = "A folder with another build of the node, to be measured instead" };
        Command command = new(
            "fairness", "Run a light client beside heavy ones; exit code 1 if it has a failure, or overload leaves under 0.8 of the peak")
        {
            seconds, unnamed, node, ColdRun.Option,
        };
        command.SetAction((parsed, _) =>
            RunAsync(TimeSpan.FromSeconds(parsed.GetValue(seconds)), parsed.GetValue(unnamed), parsed.GetValue(node)));
        return command;
    }

    private static async Task<int> RunAsync(TimeSpan duration, bool isUnnamed, string? nodeFolder)
    {
        var (api, heavy, light) = (new string('a', 32), new string('h', 32), new string('l', 32));
        using var folder = new TempFolder();
        await using var cluster = await NodeCluster.StartAsync(new()
        {
            Program = nodeFolder is null
                ? NodeClusterOptions.CurrentNodeProgram
                : [Path.GetFullPath(Path.Combine(nodeFolder, "DaprDynamo.Node.dll"))],
            MoreArguments =
            [
                $"--Dynamo:ApiToken={api}", $"--Dynamo:Clients:heavy:Tokens:0={heavy}", "--Dynamo:Clients:heavy:Write:0=*",
                $"--Dynamo:Clients:light:Tokens:0={light}", "--Dynamo:Clients:light:Write:0=light/", "--Dynamo:AllowAnonymous=true",
            ],
        });
        return await new FairnessRun(cluster, folder.Path, isUnnamed ? api : heavy, isUnnamed ? api : light, duration).MeasureAsync();
    }

    /// <summary>Sends requests on several connections, each time for one period, until <paramref name="isFinished"/> says so.</summary>
    private static async Task<OverloadStatistics> SendAsync(
        Uri[] nodes, int connections, double? rate, TimeSpan period, Func<bool> isFinished, Func<int, int, byte[]> createRequest)
    {
        var clients = Enumerable.Range(0, connections).Select(number => new KeyClient(nodes, number)).ToList();
        var sentCounts = new int[connections];
        var responses = new ConcurrentQueue<(int Status, long Ticks)>();
        var started = Stopwatch.GetTimestamp();
        do
        {
            await SteadyLoad.SendAsync(connections, rate, period, async number =>
            {
                sentCounts[number]++;
                var sent = Stopwatch.GetTimestamp();
                var reply = await clients[number].SendAsync(createRequest(number, sentCounts[number]));
                responses.Enqueue((reply?.Status ?? RequestStatistics.NoResponseStatus, Stopwatch.GetTimestamp() - sent));
            });
        }
        while (!isFinished());
        clients.ForEach(static client => client.Dispose());
        return new([.. responses], Stopwatch.GetElapsedTime(started));
    }

    private async Task<int> MeasureAsync()
    {
        await File.WriteAllLinesAsync(
            Path.Combine(folder, "keys.jsonl"),
            Enumerable.Range(0, ImportedKeys).Select(static id => Invariant($$"""{"id":{{id}},"text":"{{new string('x', 100)}}"}""")));
        await JitWarmUp.RunAsync(WarmUpAsync, () => cluster.ProcessorTime);

        await BesideAsync("nothing", async () =>
        {
            await Task.Delay(duration / 2);
            return "idle";
        });
        await BesideAsync("an import", () => RunToolAsync("import", "keys.jsonl", "--key", "id", "--prefix", "import/"));
        await BesideAsync("a backup", () => RunToolAsync("backup", "keys.backup"));
        await BesideAsync("overwrites of a hot key", () => SendAsHeavyAsync(HotKeyConnections, duration, OverwriteOfHotKey));
        await BesideAsync("transactions on a hot key", () => SendAsHeavyAsync(HotKeyConnections / 2, duration, TransactionOnHotKey));
        var ratios = new List<double>();
        for (var round = 0; round < OverloadRounds; round++)
        {
            ratios.Add(await MeasureOverloadAsync());
        }

        var ratio = ratios.Order().ElementAt(OverloadRounds / 2);
        Console.WriteLine(Invariant($"failed requests of the light client: {_lightFailureCount}"));
        Console.WriteLine(Invariant($"goodput under overload: {ratio:0.00} of the peak ({ratios.Min():0.00} to {ratios.Max():0.00})"));
        return _lightFailureCount == 0 && ratio >= MinGoodputRatio ? 0 : 1;
    }

    private async Task WarmUpAsync()
    {
        var burst = JitWarmUp.BurstDuration;
        await OverloadRun.SendAsync(cluster, connections: 32, rate: null, burst, _heavyHeader);
        await Task.WhenAll(
            SendAsync(_nodes, LightConnections, rate: null, burst, static () => true, LightRequest),
            SendAsHeavyAsync(connections: 6, burst, TransactionOnHotKey));
    }

    /// <returns>The total goodput under overload, as a fraction of the total at the peak.</returns>
    private async Task<double> MeasureOverloadAsync()
    {
        var (peak, lightAtPeak) = await BesideAsync(
            "the peak load", () => OverloadRun.SendAsync(cluster, PeakConnections, rate: null, duration, _heavyHeader));
        var (above, lightAbove) = await BesideAsync(
            Invariant($"{OverloadFactor} times the peak"),
            () => OverloadRun.SendAsync(cluster, OverloadConnections, peak.Goodput * OverloadFactor, duration, _heavyHeader));

        // A connection skips the requests that fall due while it waits for a response, so fewer are sent than scheduled.
        var sent = above.Responses.Count / above.Duration.TotalSeconds / peak.Goodput;
        Console.WriteLine(Invariant($"  actually sent: {sent:0.0} times the peak"));
        return (above.Goodput + lightAbove.Goodput) / (peak.Goodput + lightAtPeak.Goodput);
    }

    private async Task<(T Heavy, OverloadStatistics Light)> BesideAsync<T>(string name, Func<Task<T>> runHeavyAsync)
    {
        var heavy = runHeavyAsync();
        var light = await SendAsync(
            _nodes, LightConnections, LightRequestsPerSecond, TimeSpan.FromSeconds(1), () => heavy.IsCompleted, LightRequest);
        var failureCount = light.Responses.Count(static response => response.Status is not (200 or 201));
        _lightFailureCount += failureCount;
        Console.WriteLine($"beside {name}: {failureCount} of {light.Responses.Count} failed\n  light: {light}\n  heavy: {await heavy}");
        return (await heavy, light);
    }

    private Task<OverloadStatistics> SendAsHeavyAsync(int connections, TimeSpan period, Func<int, int, byte[]> createRequest) =>
        SendAsync([_nodes[0]], connections, rate: null, period, static () => true, createRequest);

    private async Task<string> RunToolAsync(params string[] arguments)
    {
        var started = Stopwatch.GetTimestamp();
        await using var tool = ChildProcess.Start(
            "daprdynamo", "DaprDynamo.LocalCluster.dll", [.. arguments, "--address", _nodes[0].ToString()], folder,
            new Dictionary<string, string> { ["DAPRDYNAMO_API_TOKEN"] = heavyToken });
        while (!tool.HasExited)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100));
        }

        return await tool.WaitForExitAsync() == 0
            ? Invariant($"{Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s")
            : throw new InvalidOperationException($"'{string.Join(' ', arguments)}' failed.\n{tool.Output}");
    }

    // Each connection begins with an overwrite, so that its reads find the key.
    private byte[] LightRequest(int connection, int number) => number % 2 == 1
        ? WireRequest.ForKey("PUT", $"light/{connection}", """{"value":1}""", _lightHeader, "?overwrite=true")
        : WireRequest.ForKey("GET", $"light/{connection}", json: null, _lightHeader);

    private byte[] OverwriteOfHotKey(int connection, int number) =>
        WireRequest.ForKey("PUT", "hot", Invariant($$"""{"value":{{number}}}"""), _heavyHeader, "?overwrite=true");

    private byte[] TransactionOnHotKey(int connection, int number) => WireRequest.ForBatch(
        Invariant($$"""{"atomic":true,"operations":[{"put":"hot","value":1},{"put":"child/{{connection}}","value":{{number}}}]}"""),
        header: _heavyHeader);
}
