using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;

namespace DaprDynamo.Benchmarks.Access;

/// <summary>
/// Compares the nodes' CPU time for a get with the API token, and with one of 1,000 named clients' tokens. Two clusters differ by more
/// than that even with equal settings, so the limit applies within one cluster. A cluster without clients is measured beside it.
/// </summary>
internal static class NamedClientsRun
{
    private const int Clients = 1000;
    private const int Connections = 32;
    private const int GetsPerTurn = 4 * Clients;
    private const int TurnsPerRound = 6;
    private const int Rounds = 9;
    private const double MaxRatio = 1.03;

    internal static Command CreateCommand()
    {
        Command command = new("named-clients", "Measure the CPU cost of 1,000 named clients; exit code 1 if a get costs over 3 % more");
        command.SetAction((_, _) => RunAsync());
        return command;
    }

    private static async Task<int> RunAsync()
    {
        var clients = Enumerable.Range(0, Clients).ToDictionary(
            static number => $"team-{number}",
            static number => new Dictionary<string, string[]> { ["Tokens"] = [TokenOf(number)], ["Write"] = [$"team-{number}/"] });
        var apiToken = TokenOf(Clients);
        var settings = new { Dynamo = new { ApiToken = apiToken, Clients = clients } };
        using var secrets = new SecretsFolder(("clients.json", JsonSerializer.Serialize(settings)));
        await using var shared = await NodeCluster.StartAsync(new() { MoreArguments = [$"--Dynamo:ApiToken={apiToken}"] });
        await using var named = await NodeCluster.StartAsync(new() { MoreArguments = [$"--Dynamo:SecretsPath={secrets.Path}"] });
        Side[] sides = [new(shared, _ => apiToken), new(named, _ => apiToken), new(named, TokenOf)];
        await Task.WhenAll(sides[0].CreateKeysAsync(), sides[1].CreateKeysAsync());
        await JitWarmUp.RunAsync(() => MeasureAsync(sides), () => sides[0].ProcessorTime + sides[1].ProcessorTime);

        var rounds = new List<TimeSpan[]>();
        for (var round = 0; round < Rounds; round++)
        {
            rounds.Add(await MeasureAsync(sides));
        }

        Report("a client's token to the API token on a cluster without clients", rounds.Select(static times => times[2] / times[0]));
        var ratio = Report("a client's token to the API token on the same cluster", rounds.Select(static times => times[2] / times[1]));
        return ratio <= MaxRatio ? 0 : 1;
    }

    /// <summary>Prints the median and the range of the ratios, and returns the median.</summary>
    private static double Report(string what, IEnumerable<double> ratios)
    {
        var sorted = ratios.Order().ToList();
        var median = sorted[sorted.Count / 2];
        Console.WriteLine(
            string.Create(CultureInfo.InvariantCulture, $"CPU per get, {what}: {median:0.000} ({sorted[0]:0.000} to {sorted[^1]:0.000})"));
        return median;
    }

    // The turns are short, for the reason that InterleavedLoad gives. Their order alternates, because a turn that follows one on the same
    // cluster finds warm caches. All sides serve the same number of gets.
    private static async Task<TimeSpan[]> MeasureAsync(Side[] sides)
    {
        var times = new TimeSpan[sides.Length];
        for (var turn = 0; turn < TurnsPerRound; turn++)
        {
            foreach (var (index, side) in turn % 2 == 0 ? sides.Index() : sides.Index().Reverse())
            {
                var before = side.ProcessorTime;
                await side.GetAsync();
                times[index] += side.ProcessorTime - before;
            }
        }

        return times;
    }

    private static string TokenOf(int client) => client.ToString("x32", CultureInfo.InvariantCulture);

    private sealed class Side(NodeCluster cluster, Func<int, string> tokenOf)
    {
        private readonly Uri[] _nodes = [.. cluster.Nodes.Select(static node => node.Address)];
        private readonly byte[][] _gets = [.. Enumerable.Range(0, Clients).Select(client => Request("GET", client, tokenOf(client)))];

        internal TimeSpan ProcessorTime => cluster.ProcessorTime;

        internal Task CreateKeysAsync() => KeyClient.ForEachAsync(
            _nodes, Connections, Clients, (http, client) => http.RequireSuccessAsync(Request("POST", client, tokenOf(client))));

        internal Task GetAsync() =>
            KeyClient.ForEachAsync(_nodes, Connections, GetsPerTurn, (http, number) => http.RequireSuccessAsync(_gets[number % Clients]));

        private static byte[] Request(string method, int client, string token) =>
            WireRequest.ForKey(method, $"team-{client}/key", method == "GET" ? null : """{"value":1}""", $"Authorization: Bearer {token}");
    }
}
