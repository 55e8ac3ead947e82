using DaprDynamo.Cluster.Backups;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Transactions;
using Xunit;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Backups;

/// <summary>Tests the rounds and the pause of a consistent backup, in simulated time.</summary>
public sealed class ConsistentBackupTests : IDisposable
{
    private static readonly Key Prefix = Key.FromText("in/");
    private static readonly Key Inside = Key.FromText("in/a");
    private static readonly Key Outside = Key.FromText("a");
    private static readonly TimeSpan Brief = TimeSpan.FromMilliseconds(100);

    private readonly Scenario _scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
    private long _pauseNumber;

    private IReadOnlyList<SimulatedNode> Nodes => _scenario.Cluster.Nodes;

    [Theory]
    [InlineData(98_000_001)]
    [InlineData(98_000_002)]
    [Trait("Tier", "CI")]
    public void Backups_of_a_calm_cluster_are_consistent_and_fail_no_transaction(long seed)
    {
        var run = SimulationRun.Execute(WorkloadBuilder.Baseline(seed).WithBackups().WithExpiry(share: 0.5));

        Assert.Empty(run.Violations);
        Assert.InRange(run.Backups.Count, 3, int.MaxValue);
        Assert.All(run.Backups, backup => Assert.Null(backup.NotConsistentReason));
        Assert.All(run.Transactions, entry => Assert.NotNull(entry.Result));
    }

    [Fact]
    public void Abandoned_pause_ends_by_itself_and_delays_only_writes_with_its_prefix()
    {
        PauseAll();

        var others = TimeOf(Write(Outside)) + TimeOf(new ReadKey(Inside, Quorum: null) { IsLinearizable = true })
            + TimeOf(WriteKey.Create(Key.FromText("in/quorum"), quorum: null, "1"u8.ToArray()));
        var parked = TimeOf(Write(Inside));

        Assert.InRange(others, TimeSpan.Zero, Brief);
        Assert.InRange(parked, WriteGate.MaxClosedTime - (2 * Brief), WriteGate.MaxClosedTime + Brief);
        Assert.All(Nodes, node => Assert.False(node.Engine!.Backups.AreWritesPaused));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(200)]
    [InlineData(2_000)]
    [Trait("Tier", "CI")]
    public void Repeated_pauses_take_less_than_a_second_of_any_ten(int holdMs)
    {
        var writes = _scenario.RepeatTransaction(Nodes[0], () => [Put(Inside, "1"), Put(Outside, "1")]);
        var pausedByHalfWindow = new List<TimeSpan>();
        for (var half = 0; half < 5; half++)
        {
            var (before, until) = (PauseTimeOf(Nodes[1]), _scenario.Now + (WriteGate.Window / 2) - WriteGate.MaxClosedTime);
            while (_scenario.Now < until)
            {
                var pause = NewPause();
                Nodes.ToList().ForEach(node => _scenario.Send(node, pause));
                _scenario.Run(TimeSpan.FromMilliseconds(Math.Min(holdMs, WriteGate.MaxClosedTime.TotalMilliseconds)));
                Nodes.ToList().ForEach(node => _scenario.Send(node, new ResumeWrites(pause.Id)));
            }

            pausedByHalfWindow.Add(PauseTimeOf(Nodes[1]) - before);
        }

        Assert.All(
            pausedByHalfWindow.Zip(pausedByHalfWindow.Skip(1), static (first, second) => first + second),
            paused => Assert.InRange(paused, TimeSpan.Zero, WriteGate.MaxClosedTime));
        Assert.Contains(pausedByHalfWindow.Skip(2), paused => paused > TimeSpan.Zero);
        Assert.All(writes, write => Assert.True(write.HasWritten));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(190)]
    public void Repeated_pauses_of_one_client_leave_time_for_the_backup_of_another(int firstHoldMs)
    {
        var start = Run(from: null).Position;
        var pause = NewPause() with { Client = "cart" };
        for (var holdMs = firstHoldMs; _scenario.Send(Nodes[1], pause) is WritesPaused; holdMs *= 3)
        {
            _scenario.Run(TimeSpan.FromMilliseconds(holdMs));
            _scenario.Send(Nodes[1], new ResumeWrites(pause.Id));
            pause = NewPause() with { Client = "cart" };
        }

        Assert.Null(Run(start, mayPause: true, client: "cart").ConsistentAtMs);
        Assert.NotNull(Run(start, mayPause: true, client: "billing").ConsistentAtMs);
    }

    [Fact]
    public void Write_with_little_time_passes_the_gate_and_voids_the_pause()
    {
        var (pause, before) = PauseAll();

        var result = _scenario.Invoke(
            Nodes[0], node => node.Engine!.Keys.ExecuteAsync(Write(Inside), Deadline.After(Brief, node.Clock!), default));

        Assert.True(result.HasWritten);
        Assert.All(Nodes.Zip(before), each => Assert.NotEqual(each.Second, Assert.IsType<WritesPaused>(_scenario.Send(each.First, pause))));
    }

    [Fact]
    public void Pause_is_confirmed_despite_other_keys_and_intents_but_not_after_its_end()
    {
        var (pause, before) = PauseAll();

        _scenario.Execute(Nodes[0], Write(Outside));
        _scenario.Lock(Inside, "1", Outside, _scenario.Begin(Outside));

        Assert.Equal(before, Nodes.Select(node => _scenario.Send(node, pause)));
        _scenario.Send(Nodes[0], new ResumeWrites(pause.Id));
        Assert.IsType<PeerFailure>(_scenario.Send(Nodes[0], pause));
    }

    [Fact]
    public void Decision_at_an_anchor_outside_the_prefix_holds_up_the_backup()
    {
        var start = Run(from: null).Position;
        var attemptId = _scenario.Begin(Outside);
        var intentId = _scenario.Lock(Inside, "1", Outside, attemptId);
        _scenario.Step(new Decide(Outside, attemptId, StartOrder: 1, [Put(Outside, "1")]) { Intents = [new(Inside, intentId)] });

        var undrained = Run(start, mayPause: true);
        _scenario.Run(WriteGate.Window);
        var recovered = Run(undrained.Position, mayPause: true);

        Assert.Equal((null, false), (undrained.ConsistentAtMs, undrained.Obstacle!.IsPermanent));
        Assert.NotNull(recovered.ConsistentAtMs);
        Assert.Equal(["1"], Scenario.ValuesOf(Assert.Single(recovered.Changes).Value));
    }

    [Fact]
    public void Member_that_does_not_respond_prevents_a_pause_and_its_crash_ends_the_attempt()
    {
        var start = Run(from: null).Position;
        Nodes[2].Crash();

        var down = Run(start, mayPause: true);
        Nodes[2].Start();
        _scenario.Run(TimeSpan.FromSeconds(5));
        var restarted = Run(start, mayPause: true);

        Assert.Equal((null, false, 0), (down.ConsistentAtMs, down.Obstacle!.IsPermanent, Nodes[0].Engine!.Admin.Statistics.WritePauses));
        Assert.Equal((null, true), (restarted.ConsistentAtMs, restarted.Obstacle!.IsPermanent));
    }

    [Fact]
    public void Ring_change_ends_the_attempt()
    {
        var start = Run(from: null).Position;
        var joiner = _scenario.Join();
        _scenario.RunUntil(() => joiner.Engine is { NotReadyReason: null } && _scenario.Cluster.IsRingStable, "the node has joined");

        Assert.True(Run(start, mayPause: true).Obstacle!.IsPermanent);
        Assert.NotNull(Run(Run(from: null).Position, mayPause: true).ConsistentAtMs);
    }

    [Fact]
    public void Cluster_that_can_roll_back_gets_a_position()
    {
        using var held = Scenario.Start(new StorageNodeOptions(), nodes: 3, feature: Feature.Release9Held);

        var round = held.Invoke(
            held.AnyNode(), node => node.Engine!.Backups.RunRoundAsync(new(Prefix, From: null, 1), Deadline.Never, default));

        Assert.Null(round.Obstacle);
        Assert.NotNull(round.Position);
    }

    [Fact]
    public void Large_values_arrive_in_several_rounds_and_none_is_skipped()
    {
        var round = Run(from: null);
        var keys = Enumerable.Range(0, 7).Select(static number => Key.FromText($"in/{number}")).ToList();
        keys.ForEach(key => _scenario.Execute(Nodes[0], Write(key) with { Value = new byte[400_000] }));

        var received = new HashSet<Key>();
        for (var count = 0; round.ConsistentAtMs is null && count < 2 * keys.Count; count++)
        {
            round = Run(round.Position, mayPause: count > 0 && round.IsCaughtUp);
            received.UnionWith(round.Changes.Keys);
            Assert.InRange(round.Changes.Count, 0, 2);
        }

        Assert.NotNull(round.ConsistentAtMs);
        Assert.Equal(keys, received.Order());
    }

    public void Dispose() => _scenario.Dispose();

    private static WriteKey Write(Key key) => WriteKey.Linearizable(key, quorum: null, "1"u8.ToArray(), Condition.None);

    private static TimeSpan PauseTimeOf(SimulatedNode node) => node.Engine!.Admin.Statistics.WritePauseTime;

    private PauseWrites NewPause() => new(new(Session: 1, ++_pauseNumber), Prefix, _scenario.Cluster.View.RingDigest);

    private (PauseWrites Pause, List<PeerResponse> Responses) PauseAll()
    {
        var pause = NewPause();
        return (pause, [.. Nodes.Select(node => Assert.IsType<WritesPaused>(_scenario.Send(node, pause)))]);
    }

    private TimeSpan TimeOf(KeyOperation operation)
    {
        var startedAt = _scenario.Now;
        Assert.True(_scenario.Execute(Nodes[0], operation).IsFinal);
        return _scenario.Now - startedAt;
    }

    private BackupRound Run(BackupPosition? from, bool mayPause = false, string? client = null)
    {
        var request = new BackupRoundRequest(Prefix, from, MaxSizeBytes: 1_000_000) { MayPause = mayPause, Client = client };
        return _scenario.Invoke(
            Nodes[0], node => node.Engine!.Backups.RunRoundAsync(request, Deadline.After(ClientTimeout, node.Clock!), default));
    }
}
