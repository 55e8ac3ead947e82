using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>Tests TTLs on three nodes, of which one is down and another has a clock that is wrong by seconds.</summary>
public class SkewedLeaseTests
{
    private const int TtlSeconds = 10;

    public enum Change
    {
        None,
        DownNodeReturns,
        RightNodeRestarts,
        ClockIsCorrected,
        DownNodeIsRemoved,
    }

    [Theory]
    [InlineData(-9, Change.None)]
    [InlineData(15, Change.None)]
    [InlineData(-3, Change.DownNodeReturns)]
    [InlineData(-15, Change.DownNodeReturns)]
    [InlineData(9, Change.DownNodeReturns)]
    [InlineData(-9, Change.RightNodeRestarts)]
    [InlineData(-9, Change.ClockIsCorrected)]
    [InlineData(9, Change.DownNodeIsRemoved)]
    [Trait("Tier", "CI")]
    public void Lock_lasts_for_its_TTL_and_at_most_the_skew_longer(int skewSeconds, Change change)
    {
        using var scenario = StartWithSkew(skewSeconds, out var right, out var wrong, out var down);
        var keys = Enumerable.Range(0, 8).Select(static i => Key.FromText($"lock-{i}")).ToList();
        var acquiredAt = scenario.Now;
        AssertAcquisitions(OperationStatus.Created);

        switch (change)
        {
            case Change.DownNodeReturns:
                down.Start();
                break;
            case Change.RightNodeRestarts:
                right.Crash();
                right.Start();
                break;
            case Change.ClockIsCorrected:
                wrong.WallClock.Skew = TimeSpan.Zero;
                break;
            case Change.DownNodeIsRemoved:
                scenario.Remove(right, down.NodeId, isForced: true);
                break;
        }

        scenario.Run(acquiredAt + TimeSpan.FromSeconds(TtlSeconds - 0.5) - scenario.Now);
        AssertAcquisitions(OperationStatus.ConditionFailed);
        scenario.Run(TimeSpan.FromSeconds(Math.Abs(skewSeconds) + 1));
        AssertAcquisitions(OperationStatus.Created);

        void AssertAcquisitions(OperationStatus expected) => Assert.All(
            scenario.ExecuteAll(keys.Select((key, i) => AcquisitionAt(i % 2 == 0 ? wrong : right, key))),
            result => Assert.Equal(expected, result.Status));
    }

    [Theory]
    [InlineData(-15)]
    [InlineData(15)]
    public void Sliding_session_survives_renewals_on_alternating_nodes(int skewSeconds)
    {
        using var scenario = StartWithSkew(skewSeconds, out var right, out var wrong, out _);
        scenario.Execute(wrong, WriteKey.Create(Scenario.SomeKey, null, "1"u8.ToArray()) with { ExpiresAtMs = ExpiryAt(wrong) });

        foreach (var node in new[] { right, wrong, right, wrong })
        {
            scenario.Run(TimeSpan.FromSeconds(TtlSeconds - 1));
            var renewed = scenario.Execute(node, new ReadKey(Scenario.SomeKey, null) { ExtendExpiryToMs = ExpiryAt(node) });
            Assert.Equal(OperationStatus.Found, renewed.Status);
        }
    }

    private static Scenario StartWithSkew(int skewSeconds, out SimulatedNode right, out SimulatedNode wrong, out SimulatedNode down)
    {
        var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        (right, wrong, down) = (scenario.PreferenceList[0], scenario.PreferenceList[1], scenario.PreferenceList[2]);
        down.Crash();
        wrong.Crash();
        wrong.WallClock.Skew = TimeSpan.FromSeconds(skewSeconds);
        wrong.Start();

        // The right node's last sample of the down node's clock ages out while the first TTL runs.
        scenario.Run(TimeSpan.FromSeconds(25));
        return scenario;
    }

    private static (SimulatedNode, KeyOperation) AcquisitionAt(SimulatedNode node, Key key) =>
        (node, WriteKey.Linearizable(key, null, "1"u8.ToArray(), Condition.NoValue) with { ExpiresAtMs = ExpiryAt(node) });

    private static long ExpiryAt(SimulatedNode node) => Assert.NotNull(node.Engine!.ClusterTimeMs) + (TtlSeconds * 1_000);
}
