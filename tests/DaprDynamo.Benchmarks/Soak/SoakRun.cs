using System.CommandLine;
using System.Globalization;
using DaprDynamo.Benchmarks.Growth;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.Benchmarks.Scale;
using DaprDynamo.TestKit.Processes;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Soak;

/// <summary>The options of the <c>soak</c> benchmark, which <see cref="SoakRun.CreateCommand"/> describes.</summary>
internal sealed record SoakOptions(int Minutes, int Rate, int ValueSizeBytes, int GraceSeconds, string? NodeFolder, string? ParentCgroup);

/// <summary>Runs three small nodes under a load that leaves no data behind, so that whatever keeps growing is a leak.</summary>
internal sealed class SoakRun(SoakOptions options)
{
    private const int Connections = 8;

    // The smallest that a node accepts.
    private const int IdempotencyWindowSeconds = 60;

    // The number of samples in each phase. The absence has a third of them.
    private static readonly (SoakPhase Phase, int Samples)[] Schedule =
    [
        (SoakPhase.Start, 2), (SoakPhase.WarmUp, 8), (SoakPhase.Steady, 12), (SoakPhase.Absence, 30), (SoakPhase.Recovery, 10),
        (SoakPhase.SteadyAgain, 12), (SoakPhase.Quiet, 16),
    ];

    private readonly TimeSpan _interval = TimeSpan.FromMinutes(options.Minutes) / Schedule.Sum(static part => part.Samples);

    // Sessions and transactions' keys live for half a grace period.
    private readonly TimeSpan _lifetime = TimeSpan.FromSeconds(options.GraceSeconds / 2);

    public static Command CreateCommand()
    {
        var minutes = NumberOption.Create("--minutes", "How long all phases take together", defaultValue: 45, min: 1);
        var rate = NumberOption.Create("--rate", "How many requests clients send per second", defaultValue: 80, min: 1);
        var valueSize = NumberOption.Create("--value-size", "The size of each value in bytes of JSON", defaultValue: 1000, min: 2);
        var grace = NumberOption.Create("--grace", "The grace period in seconds; keys live half as long", defaultValue: 60, min: 4);
        Option<string?> node = new("--node") { Description = "A folder with the node to run; by default the one built with this program" };
        Option<string?> cgroup = new("--cgroup")
        {
            Description = "A writable memory cgroup, below which each node gets 256 MiB; by default only the runtime has that limit",
        };
        Command command = new(
            "soak", "Run a steady load while a node stops and returns; exit code 1 unless all resources level off and then come back")
        {
            minutes, rate, valueSize, grace, node, cgroup,
        };
        command.SetAction((parsed, _) => new SoakRun(new SoakOptions(
            parsed.GetValue(minutes), parsed.GetValue(rate), parsed.GetValue(valueSize), parsed.GetValue(grace), parsed.GetValue(node),
            parsed.GetValue(cgroup))).RunAsync());
        return command;
    }

    private static void PrintRow(string time, string phase, string nodes, Func<SoakFigure, string> cell, string failures) =>
        Console.WriteLine(
            $"{time,7}  {phase,-11}  {nodes,5}  "
            + string.Join("  ", SoakFigure.All.Select(figure => cell(figure).PadLeft(figure.Name.Length)))
            + $"  {failures,6}");

    private static void Print(SoakSample sample) => PrintRow(
        Invariant($"{sample.Elapsed.TotalMinutes:0.0}"), sample.Phase.ToString(), Invariant($"{sample.ReadyNodes}"),
        figure => figure.Read(sample).ToString(figure.Format, CultureInfo.InvariantCulture), Invariant($"{sample.FailedRequests}"));

    private static void Print(SoakCheck check) => Console.WriteLine(Invariant(
        $"{(check.IsPassed ? "ok" : "FAILED"),-6}  {check.Figure,-15}  {check.Rule,-22}  {check.Value:0.##}, limit {check.Limit:0.##}"));

    /// <returns>Exit code 1 if a check of <see cref="SoakVerdict"/> fails.</returns>
    private async Task<int> RunAsync()
    {
        // A receipt is deleted by the first sweep after its window, and a node sweeps twice per window.
        var settlingTime = TimeSpan.FromSeconds(Math.Max(IdempotencyWindowSeconds, options.GraceSeconds) * 1.5);
        if (DurationOf(SoakPhase.WarmUp, SoakPhase.WarmUp) < settlingTime)
        {
            Console.WriteLine(Invariant($"Levels need {settlingTime.TotalSeconds} s, but the warm-up is shorter, so checks may fail."));
        }

        using var cgroups = options.ParentCgroup is null ? null : new MemoryCgroups(options.ParentCgroup);
        await using var cluster = await NodeCluster.StartAsync(new()
        {
            Program = [Path.Combine(options.NodeFolder is null ? "" : Path.GetFullPath(options.NodeFolder), "DaprDynamo.Node.dll")],
            MoreArguments =
            [
                Invariant($"--Dynamo:TombstoneGraceSeconds={options.GraceSeconds}"),
                Invariant($"--Dynamo:IdempotencyWindowSeconds={IdempotencyWindowSeconds}"),
            ],
        });
        await Task.WhenAll(cluster.Nodes.Select(static node => node.StopAsync()));
        Action<NodeProcess> confine = cgroups is null ? MemoryCgroups.Imitate : cgroups.Confine;
        cluster.Nodes.ToList().ForEach(confine);
        await cluster.StartAllAsync();
        await LoadedCluster.WaitUntilIdleAsync(cluster);

        var samples = await MeasureAsync(cluster);
        var checks = SoakVerdict.Judge(samples);
        Console.WriteLine();
        checks.ForEach(Print);
        Print(SoakSizing.Of(samples));
        return checks.TrueForAll(static check => check.IsPassed) ? 0 : 1;
    }

    private async Task<List<SoakSample>> MeasureAsync(NodeCluster cluster)
    {
        // The clients do not retry, so they use only the nodes that stay.
        var absent = cluster.Nodes[^1];
        List<Uri> addresses = [.. cluster.Nodes.SkipLast(1).Select(static node => node.Address)];
        var statistics = new RequestStatistics();
        List<SoakClient> clients =
        [
            .. Enumerable.Range(0, Connections)
                .Select(number => new SoakClient(new KeyClient(addresses, number), number, options.ValueSizeBytes, _lifetime, statistics)),
        ];
        var sampler = new SoakSampler(cluster, clients, statistics);
        var samples = new List<SoakSample>();
        var load = Task.CompletedTask;
        PrintRow("minutes", "phase", "ready", static figure => figure.Name, "failed");
        foreach (var (phase, sampleCount) in Schedule)
        {
            switch (phase)
            {
                case SoakPhase.WarmUp:
                    load = SendLoadAsync(clients);
                    break;
                case SoakPhase.Absence:
                    await absent.StopAsync();
                    break;
                case SoakPhase.Recovery:
                    absent.Start();
                    break;
                case SoakPhase.Quiet:
                    await load;
                    break;
            }

            for (var i = 0; i < sampleCount; i++)
            {
                var remaining = (_interval * (samples.Count + 1)) - sampler.Elapsed;
                var sampling = sampler.TakeAsync(phase, remaining > _interval / 2 ? remaining : _interval / 2);

                // A node's exit also fails the sample, but only the node's output shows the cause.
                await Task.WhenAny(sampling);
                if (cluster.Nodes.FirstOrDefault(node => !node.IsRunning && (node != absent || phase != SoakPhase.Absence)) is { } exited)
                {
                    throw new InvalidOperationException($"{exited.Id} has exited.\n{exited.Output(lines: 20)}", sampling.Exception);
                }

                var sample = await sampling;
                samples.Add(sample);
                Print(sample);
            }
        }

        return samples;
    }

    private async Task SendLoadAsync(List<SoakClient> clients)
    {
        var duration = DurationOf(SoakPhase.WarmUp, SoakPhase.SteadyAgain);
        await SteadyLoad.SendAsync(Connections, options.Rate, duration, number => clients[number].SendNextAsync());
        await Task.WhenAll(clients.Select(static client => client.DeleteRemainingAsync()));
        clients.ForEach(static client => client.Dispose());
    }

    private TimeSpan DurationOf(SoakPhase first, SoakPhase last) =>
        _interval * Schedule.Where(part => part.Phase >= first && part.Phase <= last).Sum(static part => part.Samples);

    private void Print(SoakSizing sizing)
    {
        var perHourMiB = sizing.AbsenceBytesPerWrite * TimeSpan.SecondsPerHour / (1024 * 1024);
        Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"""

            Space per node, at {sizing.WritesPerSecond:0} writes per second of {options.ValueSizeBytes}-byte values:
              in the steady state: {sizing.SteadyBytesPerWriteRate / 1024:0} KiB for each write per second
                (keys live {_lifetime.TotalSeconds} s, grace period {options.GraceSeconds} s, idempotency {IdempotencyWindowSeconds} s)
              while a member is absent: {sizing.AbsenceBytesPerWrite:0} bytes more per write
                ({perHourMiB:0.00} MiB per hour for each write per second)
            """));
    }
}
