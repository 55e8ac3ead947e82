using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Client;

namespace DaprDynamo.Benchmarks.Compare;

/// <summary>The options of the <c>compare</c> benchmark.</summary>
internal sealed record CompareOptions(
    IReadOnlyList<Workload> Requests,
    int Nodes,
    int Seconds,
    int Rounds,
    IReadOnlyList<int> Connections,
    int Keys,
    int ValueSizeBytes,
    IReadOnlyList<string> Baselines,
    IReadOnlyList<OptionalSystem> ExcludedSystems,
    bool PrintsJson)
{
    /// <summary>The etcd programs to measure, each as a cluster of its own.</summary>
    public required IReadOnlyList<string> EtcdPrograms { get; init; }

    /// <summary>Whether DaprDynamo is called through the typed client. Otherwise a minimal HTTP client leaves it more CPU time.</summary>
    public bool UsesTypedClient { get; init; }
}

/// <summary>
/// Compares DaprDynamo with other key-value stores and with a bare HTTP endpoint. The systems take short turns within each round, so
/// that other load on the machine affects all of them. Such load changes the absolute numbers much more than the ratios.
/// </summary>
internal sealed class CompareRun(CompareOptions options)
{
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        Converters = { new JsonStringEnumConverter() },
    };

    /// <summary>Runs the benchmark. Returns exit code 0 if every request succeeded.</summary>
    public async Task<int> RunAsync()
    {
        if (typeof(DaprDynamoClient).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()?.Configuration != "Release")
        {
            await Console.Error.WriteLineAsync("The clients share the cores with the servers, so 'compare' needs '-c Release'.");
            return 2;
        }

        if (!options.PrintsJson)
        {
            Console.WriteLine(
                $"{options.Nodes} nodes, N=3 R=2 W=2, durable; {options.Keys} keys, values of {options.ValueSizeBytes} bytes, "
                + $"{options.Rounds} rounds of {options.Seconds} s");
        }

        var all = new List<BenchmarkResult>();
        foreach (var connections in options.Connections)
        {
            var figures = await CompareAsync(connections);
            all.AddRange(figures);
            if (!options.PrintsJson)
            {
                Print(figures);
            }
        }

        if (options.PrintsJson)
        {
            Console.WriteLine(JsonSerializer.Serialize(all, Json));
        }

        return all.Sum(static figures => figures.Failures) == 0 ? 0 : 1;
    }

    private async Task<List<BenchmarkResult>> CompareAsync(int connections)
    {
        var systems = new List<ComparedSystem>();
        try
        {
            await foreach (var system in new SystemLauncher(options, connections).StartAsync())
            {
                systems.Add(system);
                await system.PrepareAsync(options.Requests);
            }

            await JitWarmUp.RunAsync(
                () => SendBurstAsync(systems),
                () => systems.Aggregate(TimeSpan.Zero, static (sum, system) => sum + system.ProcessorTime));

            for (var round = 1; round <= options.Rounds; round++)
            {
                foreach (var requests in options.Requests.Where(requests => systems.Exists(system => system.Supports(requests))))
                {
                    await MeasureRoundAsync(systems.FindAll(system => system.Supports(requests)), requests, round);
                }
            }

            return
            [
                .. from requests in options.Requests
                   from system in systems
                   where system.Supports(requests)
                   select system.GetResult(requests, connections, options.Keys / connections) into figures
                   where figures is not null
                   select figures,
            ];
        }
        finally
        {
            foreach (var system in systems)
            {
                await system.DisposeAsync();
            }
        }
    }

    private async Task SendBurstAsync(List<ComparedSystem> systems)
    {
        foreach (var requests in options.Requests)
        {
            foreach (var system in systems.Where(system => system.Supports(requests)))
            {
                await system.SendAsync(requests, JitWarmUp.BurstDuration);
            }
        }
    }

    private async Task MeasureRoundAsync(List<ComparedSystem> systems, Workload requests, int round)
    {
        var before = await Task.WhenAll(systems.Select(static system => system.ReadUsageAsync()));
        var tallies = await InterleavedLoad.MeasureAsync(
            systems.ConvertAll<Func<TimeSpan, Task<RequestStatistics>>>(system => time => system.TakeTurnAsync(requests, time)),
            TimeSpan.FromSeconds(options.Seconds),
            takesOneTurn: requests == Workload.Increments);
        var after = await Task.WhenAll(systems.Select(static system => system.ReadUsageAsync()));
        foreach (var (index, system) in systems.Index())
        {
            var description = system.AddRound(requests, tallies[index], after[index] - before[index]);
            if (!options.PrintsJson)
            {
                Console.WriteLine($"round {round}: {description}");
            }
        }
    }

    private static void Print(List<BenchmarkResult> figures)
    {
        var bare = figures.SingleOrDefault(static line => line.System == SystemLauncher.BareEndpointName);
        foreach (var requests in figures.GroupBy(static line => line.Requests))
        {
            Console.WriteLine(BenchmarkResult.HeaderOf(requests.Key, requests.First().Connections));
            foreach (var line in requests)
            {
                Console.WriteLine(line.ToLine(bare));
            }

            var ownCount = requests.First().System == SystemLauncher.CombinedName ? 2 : 1;
            foreach (var (index, own) in requests.Take(ownCount).Index())
            {
                requests.Skip(index + 1).Select(own.ToRatioLine).ToList().ForEach(Console.WriteLine);
            }
        }
    }
}
