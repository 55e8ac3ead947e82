using System.Globalization;
using DaprDynamo.TestKit.Processes;

namespace DaprDynamo.Benchmarks.Baseline;

/// <summary>The options of the <c>baseline</c> benchmark.</summary>
/// <param name="Folder">The folder that holds the other build, in the subfolders <c>node</c> and <c>portal</c>.</param>
/// <param name="Rate">The requests per second that each cluster receives.</param>
/// <param name="Seconds">The duration of one round.</param>
/// <param name="Rounds">The number of measured rounds.</param>
/// <param name="WarmUpSeconds">How long to send requests before the first round.</param>
internal sealed record BaselineOptions(string Folder, int Rate, int Seconds, int Rounds, int WarmUpSeconds);

/// <summary>
/// Compares the nodes' CPU time per request with that of another build. Both clusters run at the same time under the same load, so that
/// noise on the machine affects them equally. A portal polls each cluster, so the cost of telemetry is included.
/// </summary>
internal sealed class BaselineRun(BaselineOptions options)
{
    private const int WarmUpSteps = 6;

    /// <summary>Runs the benchmark. Returns exit code 0 if every measured request succeeded.</summary>
    public async Task<int> RunAsync()
    {
        var node = Path.GetFullPath(Path.Combine(options.Folder, "node", "DaprDynamo.Node.dll"));
        var portal = Path.GetFullPath(Path.Combine(options.Folder, "portal", "DaprDynamo.Portal.dll"));
        if (new[] { node, portal }.FirstOrDefault(path => !File.Exists(path)) is { } missing)
        {
            await Console.Error.WriteLineAsync($"{missing} does not exist. Publish the other build's node and portal there.");
            return 2;
        }

        await using var baseline = await PolledCluster.StartAsync(node, portal);
        await using var current = await PolledCluster.StartAsync(NodeClusterOptions.CurrentNodeProgram[0], "DaprDynamo.Portal.dll");
        await WarmUpAsync(baseline, current);

        var duration = TimeSpan.FromSeconds(options.Seconds);
        var ratios = new List<double>();
        var failures = 0L;
        for (var round = 1; round <= options.Rounds; round++)
        {
            var costs = await Task.WhenAll(baseline.MeasureAsync(options.Rate, duration), current.MeasureAsync(options.Rate, duration));
            ratios.Add(costs[1].MicrosecondsPerRequest / costs[0].MicrosecondsPerRequest);
            failures += costs.Sum(cost => cost.Failures);
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"round {round}: baseline {costs[0]}, this build {costs[1]}, ratio {ratios[^1]:0.000}"));
        }

        ratios.Sort();
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"CPU per request over the baseline: median {ratios[ratios.Count / 2]:0.000}, {ratios[0]:0.000} to {ratios[^1]:0.000}"));
        return failures == 0 ? 0 : 1;
    }

    /// <summary>
    /// Lets the JIT compiler optimize both clusters, and prints its progress. A comparison of clusters that are still being compiled shows
    /// only which one is further ahead. All steps but the last use a low rate, because unoptimized code at the full rate would leave the
    /// compiler little CPU time on a small machine.
    /// </summary>
    private async Task WarmUpAsync(PolledCluster baseline, PolledCluster current)
    {
        var duration = TimeSpan.FromSeconds(options.WarmUpSeconds) / WarmUpSteps;
        for (var step = 1; step <= WarmUpSteps; step++)
        {
            var rate = step == WarmUpSteps ? options.Rate : Math.Max(1, options.Rate / 5);
            var jitTimes = await Task.WhenAll(baseline.WarmUpAsync(rate, duration), current.WarmUpAsync(rate, duration));
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"warm-up {step}: JIT time of the baseline {jitTimes[0].TotalSeconds:0.0} s, this build {jitTimes[1].TotalSeconds:0.0} s"));
        }
    }
}
