using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Progress;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.Simulation.Time;
using DaprDynamo.SimulationTests.Scenarios;
using DaprDynamo.SimulationTests.Transactions;
using Xunit;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Runs;

/// <summary>The progress check must excuse only the requests that a fault really prevents.</summary>
public sealed class ProgressExcuseTests : IDisposable
{
    private readonly Scenario _scenario = Scenario.Start(new());
    private readonly HealthyCore _core;

    /// <summary>A key that keeps its majority without the first two replicas of <see cref="Scenario.SomeKey"/>.</summary>
    private readonly Key _otherKey;

    public ProgressExcuseTests()
    {
        _core = new(_scenario.Cluster);
        _otherKey = ManyKeys.Of(100).First(key => _scenario.PreferenceList.Take(2).Except(_scenario.ReplicasOf(key)).Any());
    }

    public void Dispose() => _scenario.Dispose();

    [Fact]
    public void Lost_disk_excuses_only_the_keys_that_need_its_copy()
    {
        var replicas = _scenario.PreferenceList;
        _core.Faulty[replicas[0]] = LastingFault.Down;
        replicas[0].Crash();
        replicas[1].LoseDisk();
        replicas[1].Start();
        _scenario.Run(TimeSpan.FromSeconds(30));

        Assert.Equal(HealthyCore.MissingData, ExcuseFor(Scenario.SomeKey));
        Assert.Null(ExcuseFor(_otherKey));
    }

    [Fact]
    public void Healed_member_that_does_not_serve_is_stuck_even_after_a_disk_loss()
    {
        _scenario.Cluster.IsDiskDestroyed = true;
        _scenario.Cluster.Nodes[0].Crash();

        Assert.Equal([_scenario.Cluster.Nodes[0]], _core.FindStuckNodes());
    }

    [Fact]
    public void Corruption_excuses_a_key_only_without_an_intact_majority()
    {
        _scenario.PreferenceList[0].Disk.Corrupt(ownerId: null, Scenario.SomeKey);
        Assert.Null(ExcuseFor(Scenario.SomeKey));

        _core.Faulty[_scenario.PreferenceList[1]] = LastingFault.Down;
        Assert.Equal(HealthyCore.Corruption, ExcuseFor(Scenario.SomeKey));
    }

    [Theory]
    [InlineData(2, null)]
    [InlineData(3, Excuses.WrongClocks)]
    public void Wrong_clocks_excuse_only_keys_with_a_TTL_and_only_as_a_majority(int wrongCount, string? expected)
    {
        var expiresAtMs = SimulatedClock.UnixMsAt(TimeSpan.FromHours(1));
        _scenario.Transact(Put(Scenario.SomeKey, "1") with { ExpiresAtMs = expiresAtMs }, Put(_otherKey, "1"));
        _scenario.Run(TimeSpan.FromSeconds(1));
        foreach (var node in _scenario.Cluster.Nodes.Take(wrongCount))
        {
            node.WallClock.Skew = TimeSpan.FromMinutes(5);
        }

        Assert.Equal(expected, ExcuseFor(Scenario.SomeKey));
        Assert.Null(ExcuseFor(_otherKey));
    }

    [Theory]
    [InlineData(true, HealthyCore.NoMajority)]
    [InlineData(false, null)]
    public void Intent_is_excused_only_by_the_keys_of_its_transaction(bool isAnchorLost, string? expected)
    {
        var space = _scenario.Cluster.Settings.Space;
        var neighbor = ManyKeys.Of(200).First(key => key != _otherKey && space.PartitionOf(key) == space.PartitionOf(_otherKey));
        _scenario.Lock(_otherKey, "1", anchor: isAnchorLost ? Scenario.SomeKey : neighbor, attemptId: 1);
        _core.Faulty[_scenario.PreferenceList[0]] = LastingFault.Down;
        _core.Faulty[_scenario.PreferenceList[1]] = LastingFault.Down;

        Assert.Equal(expected, ExcuseFor(_otherKey));
    }

    private string? ExcuseFor(Key key) => _core.ExcuseFor(new(ProbeKind.StrongRead, key, RequestId: 1));
}
