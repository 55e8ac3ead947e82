using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Wire;

namespace DaprDynamo.Benchmarks.Access;

/// <summary>Compares the nodes' CPU time for a get with the API token, and with one of 1,000 named clients' tokens.</summary>
internal static class NamedClientsRun
{
    private const int Clients = 1000;
    private const int Connections = 32;
    private const int GetsPerTurn = 4 * Clients;
    private const int TurnsPerRound = 20;
    private const int Rounds = 7;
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
        using var secrets = new SecretsFolder(("clients.json", JsonSerializer.Serialize(new { Dynamo = new { Clients = clients } })));
        await using var shared = await NodeCluster.StartAsync(new() { MoreArguments = [$"--Dynamo:ApiToken={TokenOf(0)}"] });
        await using var named = await NodeCluster.StartAsync(new() { MoreArguments = [$"--Dynamo:SecretsPath={secrets.Path}"] });
        Side[] sides = [new(shared, static _ => TokenOf(0)), new(named, TokenOf)];
        await Task.WhenAll(sides.Select(static side => side.CreateKeysAsync()));
        await JitWarmUp.RunAsync(() => MeasureRatioAsync(sides), () => sides[0].ProcessorTime + sides[1].ProcessorTime);

        var ratios = new List<double>();
        for (var round = 0; round < Rounds; round++)
        {
            ratios.Add(await MeasureRatioAsync(sides));
        }

        ratios.Sort();
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"CPU per get, named clients to API token: {ratios[Rounds / 2]:0.000} ({ratios[0]:0.000} to {ratios[^1]:0.000})"));
        return ratios[Rounds / 2] <= MaxRatio ? 0 : 1;
    }

    // The turns are short, for the reason that InterleavedLoad gives. Both sides serve the same number of gets.
    private static async Task<double> MeasureRatioAsync(Side[] sides)
    {
        var before = Array.ConvertAll(sides, static side => side.ProcessorTime);
        for (var turn = 0; turn < 2 * TurnsPerRound; turn++)
        {
            await sides[turn % 2].GetAsync();
        }

        return (sides[1].ProcessorTime - before[1]) / (sides[0].ProcessorTime - before[0]);
    }

    private static string TokenOf(int client) => client.ToString("x32", CultureInfo.InvariantCulture);

    private sealed class Side(NodeCluster cluster, Func<int, string> tokenOf)
    {
        private readonly Uri[] _nodes = [.. cluster.Nodes.Select(static node => node.Address)];
        private readonly byte[][] _gets = [.. Enumerable.Range(0, Clients).Select(client => Request("GET", client, tokenOf(client)))];

        internal TimeSpan ProcessorTime => TimeSpan.FromTicks(cluster.Nodes.Sum(static node => node.ProcessorTime.Ticks));

        internal Task CreateKeysAsync() => KeyClient.ForEachAsync(
            _nodes, Connections, Clients, (http, client) => http.RequireSuccessAsync(Request("POST", client, tokenOf(client))));

        internal Task GetAsync() =>
            KeyClient.ForEachAsync(_nodes, Connections, GetsPerTurn, (http, number) => http.RequireSuccessAsync(_gets[number % Clients]));

        private static byte[] Request(string method, int client, string token) =>
            WireRequest.ForKey(method, $"team-{client}/key", method == "GET" ? null : """{"value":1}""", $"Authorization: Bearer {token}");
    }
}
