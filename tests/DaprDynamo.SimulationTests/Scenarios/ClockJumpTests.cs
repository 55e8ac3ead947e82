using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Scenarios;

/// <summary>
/// Tests TTLs when the wall clock jumps. A node sees a suspended machine as such a jump, during which its monotonic clock stands still.
/// </summary>
public class ClockJumpTests
{
    private static readonly StorageNodeOptions Engine = new();
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan TwoHeartbeats = TimeSpan.FromMilliseconds(2 * Engine.HeartbeatIntervalMs);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    public void Value_written_right_after_all_machines_resume_from_suspend_keeps_its_full_TTL(int nodes)
    {
        using var scenario = Scenario.Start(Engine, nodes);

        scenario.PreferenceList.ToList().ForEach(static node => node.WallClock.Skew += Hour);

        WriteOnceClusterTimeIsKnown(scenario, scenario.PreferenceList[0]);
        AssertValueLasts(scenario);
    }

    [Fact]
    public void Value_that_expired_while_all_machines_were_suspended_is_never_returned()
    {
        using var scenario = Scenario.Start(Engine);
        WriteOnceClusterTimeIsKnown(scenario, scenario.PreferenceList[0]);

        scenario.PreferenceList.ToList().ForEach(static node => node.WallClock.Skew += Hour);

        Assert.All(scenario.PreferenceList, node => Assert.NotEqual(OperationStatus.Found, scenario.Get(node).Status));
        scenario.Run(TwoHeartbeats);
        Assert.All(scenario.PreferenceList, node => Assert.Equal(OperationStatus.NotFound, scenario.Get(node).Status));
    }

    [Fact]
    public void Value_written_right_after_one_machine_resumes_from_suspend_keeps_its_full_TTL()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var sleeper = scenario.PreferenceList[0];
        sleeper.Process!.Pause();
        scenario.PreferenceList.Skip(1).ToList().ForEach(static node => node.WallClock.Skew += Hour);
        scenario.Run(TimeSpan.FromSeconds(5));

        sleeper.WallClock.Skew += Hour;
        sleeper.Process.Resume();

        WriteOnceClusterTimeIsKnown(scenario, sleeper);
        AssertValueLasts(scenario);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public void Setting_one_clock_by_hand_does_not_change_expiries(int sign)
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);

        scenario.PreferenceList[0].WallClock.Skew += Hour * sign;

        WriteOnceClusterTimeIsKnown(scenario, scenario.PreferenceList[0]);
        AssertValueLasts(scenario);
    }

    /// <summary>
    /// Waits until the node knows the cluster time, as the HTTP API does, and then writes a value with a TTL of one minute.
    /// </summary>
    private static void WriteOnceClusterTimeIsKnown(Scenario scenario, SimulatedNode at)
    {
        var startedAt = scenario.Now;
        var nowMs = at.Engine!.ClusterTimeMs;
        while (nowMs is null)
        {
            Assert.True(scenario.Now - startedAt < TwoHeartbeats, "The node has not recovered the time.");
            scenario.Run(TimeSpan.FromMilliseconds(1));
            nowMs = at.Engine!.ClusterTimeMs;
        }

        var create = WriteKey.Create(Scenario.SomeKey, null, "1"u8.ToArray()) with { ExpiresAtMs = nowMs.Value + 60_000 };
        Assert.Equal(OperationStatus.Created, scenario.Execute(at, create).Status);
    }

    private static void AssertValueLasts(Scenario scenario)
    {
        scenario.Run(TimeSpan.FromSeconds(58));
        Assert.All(scenario.PreferenceList, node => Assert.Equal(OperationStatus.Found, scenario.Get(node).Status));
        scenario.Run(TimeSpan.FromSeconds(3));
        Assert.All(scenario.PreferenceList, node => Assert.Equal(OperationStatus.NotFound, scenario.Get(node).Status));
    }
}
