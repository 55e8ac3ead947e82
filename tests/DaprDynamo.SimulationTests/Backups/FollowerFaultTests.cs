using System.Globalization;
using DaprDynamo.Simulation.Followers;
using Xunit;

namespace DaprDynamo.SimulationTests.Backups;

/// <summary>Runs the follower under faults of its store. Set <c>DYNAMO_TEST_BACKUP_SEEDS</c> for more seeds.</summary>
public sealed class FollowerFaultTests
{
    [Fact]
    public async Task Follower_keeps_one_whole_chain_through_faults_of_its_store()
    {
        var count = int.Parse(Environment.GetEnvironmentVariable("DYNAMO_TEST_BACKUP_SEEDS") ?? "40", CultureInfo.InvariantCulture);
        var failures = new List<string>();
        var (uncertain, lost, single) = (0, 0, 0);

        foreach (var seed in Enumerable.Range(1, count))
        {
            var run = new FollowerRun(seed);
            failures.AddRange((await run.RunAsync()).Select(violation => $"Seed {seed}: {violation}"));
            uncertain += run.Bucket.UncertainUploadCount;
            lost += run.LostFileCount;
            single += run.SingleBackupCount;
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures));
        Assert.All([uncertain, lost, single], faultCount => Assert.InRange(faultCount, count / 4, int.MaxValue));
    }

    [Fact]
    public async Task One_seed_always_leaves_the_same_files()
    {
        var first = new FollowerRun(seed: 1);
        await first.RunAsync();
        var second = new FollowerRun(seed: 1);
        await second.RunAsync();

        Assert.Equal(first.Bucket.Files, second.Bucket.Files);
    }
}
