using System.Collections.Concurrent;
using System.Globalization;
using DaprDynamo.Simulation.Batches;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.SimulationTests.Runs;
using Xunit;

namespace DaprDynamo.SimulationTests.Backups;

/// <summary>
/// Takes backups under short faults. In general runs, most faults outlast a backup, which then rightly claims nothing. Set
/// <c>DYNAMO_TEST_BACKUP_SEEDS</c> for more seeds.
/// </summary>
[Collection(ManySeedsCollection.Name)]
[Trait("Tier", "CI")]
public sealed class BackupFaultTests(ITestOutputHelper output)
{
    private const long FirstSeed = 98_000_001;

    private static readonly FaultKind[] Kinds =
    [
        FaultKind.Crash, FaultKind.CrashWhileWriting, FaultKind.GracefulRestart, FaultKind.Pause, FaultKind.CutOneWay,
        FaultKind.CutSomeLines, FaultKind.LossyNetwork, FaultKind.SlowNode, FaultKind.DiskSlow, FaultKind.DiskFull,
    ];

    [Fact]
    public void Backups_that_call_themselves_consistent_under_short_faults_are_so()
    {
        var count = int.Parse(Environment.GetEnvironmentVariable("DYNAMO_TEST_BACKUP_SEEDS") ?? "6", CultureInfo.InvariantCulture);
        var runs = new ConcurrentBag<RunResult>();
        SeedThreads.ForEach(FirstSeed, count, Environment.ProcessorCount, seed =>
        {
            runs.Add(SimulationRun.Execute(OptionsOf(seed)));
            return true;
        });

        var outcomes = runs.SelectMany(static run => run.Backups).CountBy(static backup => backup.NotConsistentReason ?? "").ToDictionary();
        output.WriteLine(string.Join('\n', outcomes.Select(static outcome => $"{outcome.Value} {outcome.Key}")));
        var failures = runs.Where(static run => !run.Passed).Select(static run => $"Seed {run.Options.Seed}: {run.Violations[0]}").ToList();
        Assert.True(failures.Count == 0, string.Join('\n', failures));
        Assert.InRange(outcomes.GetValueOrDefault(""), count, int.MaxValue);
        Assert.InRange(runs.SelectMany(static run => run.Backups).Count(static backup => backup.IsIncrement), count, int.MaxValue);
    }

    private static RunOptions OptionsOf(long seed)
    {
        var random = new SeedStreams(seed).Open("short faults");
        var run = WorkloadBuilder.Baseline(seed).WithBackups(pageLimit: random.Pick([3, 8, 50])).WithExpiry(share: 0.5)
            .With([random.Pick(Kinds), random.Pick(Kinds)], everyMs: random.Next(300, 1_500), maxForMs: random.Pick([30, 300, 1_000]));
        return run with
        {
            Nodes = random.Next(3, 6),
            Clients = run.Clients with { Operations = 50 },
            Network = run.Network with
            {
                StragglerProbability = random.Pick([0, 0.01]),
                MaxStragglerDelay = TimeSpan.FromMilliseconds(200),
                DuplicateProbability = random.Pick([0, 0.1]),
                LateDuplicateProbability = 0.3,
            },
            Transactions = run.Transactions! with { ThinkTimeMean = TimeSpan.FromMilliseconds(100) },
            Backups = run.Backups! with
            {
                Prefix = random.Pick(["", "", "account-1"]),
                IntervalMean = TimeSpan.FromMilliseconds(200),
                FollowedShare = 0.5,
            },
        };
    }
}
