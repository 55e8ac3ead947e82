using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Backups;

/// <summary>Tests in the simulator that concurrent writes of siblings stay atomic when nodes crash and the clients retry.</summary>
public sealed class SiblingsCrashTests
{
    private const int Rounds = 40;
    private const int WritersPerRound = 3;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("Tier", "CI")]
    public void Key_holds_exactly_the_siblings_of_one_write_and_no_dot_is_reused(int seed)
    {
        var random = new Random(seed);
        using var scenario = Scenario.Start(new StorageNodeOptions());
        var valuesByDot = new Dictionary<Dot, string>();
        for (var round = 0; round < Rounds; round++)
        {
            var numbers = Enumerable.Range((round * WritersPerRound) + 1, WritersPerRound).ToList();
            numbers.ForEach(number => SendWithoutWaiting(scenario, PickNode(), WriteOf(number)));
            scenario.Run(TimeSpan.FromMilliseconds(random.NextDouble() * 25));
            CrashAndRestart(scenario, [.. new[] { PickNode(), PickNode() }.Distinct()]);

            var results = numbers.ConvertAll(number => RetryUntilDecided(scenario, PickNode(), WriteOf(number)));
            var read = RetryUntilDecided(scenario, PickNode(), new ReadKey(Scenario.SomeKey, Quorum: null) { IsLinearizable = true });

            Assert.Equal(numbers.Select(ValuesOf), results.Select(result => Scenario.ValuesOf(result.Versions)));
            Assert.Contains(Scenario.ValuesOf(read.Versions), numbers.Select(ValuesOf));
            foreach (var sibling in results.Append(read).SelectMany(result => result.Versions.Siblings))
            {
                var value = Encoding.UTF8.GetString(sibling.Value.Span);
                valuesByDot.TryAdd(sibling.Dot, value);
                Assert.Equal(valuesByDot[sibling.Dot], value);
            }
        }

        // A retry that was applied a second time would have given its values further dots.
        Assert.Equal(valuesByDot.Count, valuesByDot.Values.Distinct().Count());
        scenario.RunUntil(() => scenario.IsConverged(Scenario.SomeKey), "the replicas are equal");
        Assert.Equal(3, Scenario.StoredAt(scenario.PreferenceList[0]).Siblings.Length);

        SimulatedNode PickNode() => scenario.PreferenceList[random.Next(scenario.PreferenceList.Count)];
    }

    private static string[] ValuesOf(int number) => [$"{number}a", $"{number}b", $"{number}c"];

    private static WriteKey WriteOf(int number)
    {
        var values = Array.ConvertAll(ValuesOf(number), Encoding.UTF8.GetBytes);
        return WriteKey.Linearizable(Scenario.SomeKey, null, values[0], Condition.None) with
        {
            FurtherSiblings = [.. values.Skip(1).Select(value => new FurtherSibling(value, ExpiresAtMs: 0))],
            IdempotencyIdentity = new((ulong)number, Fingerprint: 1),
        };
    }

    private static void SendWithoutWaiting(Scenario scenario, SimulatedNode at, WriteKey write) => scenario.Invoke(at, node =>
    {
        _ = node.Engine!.Keys.ExecuteAsync(write, Deadline.After(TimeSpan.FromSeconds(5), node.Clock!), CancellationToken.None);
        return Task.FromResult(true);
    });

    private static void CrashAndRestart(Scenario scenario, List<SimulatedNode> nodes)
    {
        nodes.ForEach(node => node.Crash());
        nodes.ForEach(node => node.Start());
        scenario.RunUntil(() => scenario.Cluster.AllUp && nodes.TrueForAll(node => node.Engine!.NotServingReason is null), "they serve");
    }

    private static OperationResult RetryUntilDecided(Scenario scenario, SimulatedNode at, KeyOperation operation)
    {
        var result = scenario.Execute(at, operation);
        for (var retries = 0; retries < 20 && result.Status is not (OperationStatus.Written or OperationStatus.Found); retries++)
        {
            scenario.Run(TimeSpan.FromSeconds(1));
            result = scenario.Execute(at, operation);
        }

        return result;
    }
}
