using System.CommandLine;
using System.Globalization;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Benchmarks.StateStore;

namespace DaprDynamo.Benchmarks.Workflows;

/// <summary>The options of the <c>workflows</c> benchmark.</summary>
/// <param name="Baseline">The folder of another build, with the subfolders <c>node</c> and <c>state-store</c>; null for none.</param>
internal sealed record WorkflowsOptions(ReplayWorkload[] Workloads, string? Baseline, int Nodes, int Clients, int Turns);

/// <summary>
/// Compares the CPU time of packed and unpacked workflows, and of another build, which take turns. It replays Dapr's calls to the state
/// store, because Dapr's own processes would take most of the machine. The figures omit anti-entropy and the reaping of tombstones.
/// </summary>
internal sealed class WorkflowsRun(WorkflowsOptions options)
{
    // With more, the large, wide and long workflows would take minutes each.
    private const int MaxClientsOfHeavyWorkload = 4;

    private static readonly TimeSpan FlushPollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxIdleFlushTime = TimeSpan.FromMilliseconds(15);

    private readonly OrderedDictionary<ReplayVariant, ReplayClient[]> _clients = [];

    internal static Command CreateCommand(Option<int> nodes)
    {
        Option<ReplayWorkload[]> workloads = new("--requests")
        {
            Description = "The workloads to measure; purges imply steps",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => Enum.GetValues<ReplayWorkload>(),
        };
        var baseline = DynamoServers.CreateBaselineOption();
        Option<int> clients = new("--clients") { Description = "How many workflows run concurrently", DefaultValueFactory = _ => 16 };
        Option<int> turns = new("--turns") { Description = "How many turns each variant has per workload", DefaultValueFactory = _ => 20 };
        Command command = new("workflows", "Compare the workflow layouts by replaying Dapr's calls; exit code 1 if a read is wrong")
        {
            workloads, baseline, nodes, clients, turns, ColdRun.Option,
        };
        command.SetAction((parsed, _) => new WorkflowsRun(new(
            [.. parsed.GetValue(workloads)!.SelectMany(WithPrerequisite).Distinct().Order()],
            parsed.GetValue(baseline)?.FullName,
            parsed.GetValue(nodes),
            parsed.GetValue(clients),
            parsed.GetValue(turns))).RunAsync());
        return command;
    }

    private static ReplayWorkload[] WithPrerequisite(ReplayWorkload workload) =>
        workload == ReplayWorkload.Purges ? [ReplayWorkload.Steps, workload] : [workload];

    private async Task RunAsync()
    {
        try
        {
            await StartVariantAsync("packed", isPacked: true, baselineFolder: null);
            await StartVariantAsync("unpacked", isPacked: false, baselineFolder: null);
            if (options.Baseline is not null)
            {
                await StartVariantAsync("baseline", isPacked: true, options.Baseline);
            }

            await PrepareAsync();
            foreach (var workload in options.Workloads)
            {
                Print(workload, await MeasureAsync(workload));
            }

            // This comes last, so that it fills no cache for a later workload.
            await SendToAllAsync(options.Clients, static client => client.VerifyAsync());
            Console.WriteLine("Every read returned what was saved.");
        }
        finally
        {
            foreach (var variant in _clients.Keys)
            {
                await variant.DisposeAsync();
            }
        }
    }

    private Task StartVariantAsync(string name, bool isPacked, string? baselineFolder)
    {
        var variant = new ReplayVariant(name);
        _clients[variant] = [.. Enumerable.Range(0, options.Clients).Select(number => new ReplayClient(variant, number, options.Turns))];
        return variant.StartAsync(options.Nodes, isPacked, baselineFolder);
    }

    private async Task PrepareAsync()
    {
        await JitWarmUp.RunAsync(
            () => SendToAllAsync(options.Clients, static client => client.WarmUpAsync()), () => Sum(static each => each.ProcessorTime));

        foreach (var workload in options.Workloads)
        {
            await SendToAllAsync(ClientCountOf(workload), client => client.PrepareAsync(workload));
        }

        await WaitForFlushesAsync();
    }

    private async Task<List<ReplayCost>> MeasureAsync(ReplayWorkload workload)
    {
        var costs = _clients.Keys.Select(static variant => new ReplayCost(variant.Servers)).ToList();
        foreach (var turn in Enumerable.Range(0, options.Turns))
        {
            // The order alternates, so that no variant always runs beside the same other's flush.
            var variants = costs.Zip(_clients.Values.Select(all => all.Take(ClientCountOf(workload))));
            foreach (var (cost, clients) in turn % 2 == 0 ? variants : variants.Reverse())
            {
                await cost.AddTurnAsync(() => Task.WhenAll(clients.Select(client => client.SendTurnAsync(workload, turn))));
            }
        }

        if (workload != ReplayWorkload.Status)
        {
            await WaitForFlushesAsync();
        }

        return costs;
    }

    private async Task WaitForFlushesAsync()
    {
        if (ColdRun.IsRequested)
        {
            return;
        }

        await Task.Delay(DynamoServers.IdleFlushDelay);
        TimeSpan before;
        do
        {
            before = Sum(ReplayCost.ReadFlushes);
            await Task.Delay(FlushPollInterval);
        }
        while (Sum(ReplayCost.ReadFlushes) - before > MaxIdleFlushTime);
    }

    private void Print(ReplayWorkload workload, List<ReplayCost> costs)
    {
        var (unit, perClient) = ReplayClient.UnitOf(workload, options.Turns);
        var count = perClient * ClientCountOf(workload);
        var totals = costs.ConvertAll(static cost => cost.Total);
        double Ms(TimeSpan time) => time.TotalMilliseconds / count;
        Console.WriteLine($"Per {unit} ({count} by {ClientCountOf(workload)} clients)");
        foreach (var (variant, cost, total) in _clients.Keys.Zip(costs, totals))
        {
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"  {variant.Name,-8} {total / totals[^1]:0.00} of {_clients.Keys.Last().Name}: CPU {Ms(total):0.00} ms "
                + $"(nodes {Ms(cost.Nodes):0.00}, their flushes {Ms(cost.Flushes):0.00}, state store {Ms(cost.StateStore):0.00}), "
                + $"{count / cost.Duration.TotalSeconds:N0} per second"));
        }
    }

    private async Task SendToAllAsync(int clientCount, Func<ReplayClient, Task> sendAsync)
    {
        foreach (var clients in _clients.Values)
        {
            await Task.WhenAll(clients.Take(clientCount).Select(sendAsync));
        }
    }

    private int ClientCountOf(ReplayWorkload workload) =>
        workload <= ReplayWorkload.Status ? options.Clients : Math.Min(options.Clients, MaxClientsOfHeavyWorkload);

    private TimeSpan Sum(Func<DynamoServers, TimeSpan> read) =>
        _clients.Keys.Aggregate(TimeSpan.Zero, (sum, variant) => sum + read(variant.Servers));
}
