using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Batches;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Runs;
using Xunit;
using static DaprDynamo.SimulationTests.Runs.HandMadeRun;

namespace DaprDynamo.SimulationTests.Runs;

/// <summary>Tests the faults that protocol steps trigger, and the checks of chosen writes and restores.</summary>
public class FaultPairTests
{
    private static readonly Dot First = DotOf(1, 1);
    private static readonly DottedVersionVectorSet Value = Record(VersionVector.Empty, (First, 1));

    private readonly HandMadeRun _run = new();

    /// <summary>Fails if a change to the engine's messages hides a step from the simulator.</summary>
    [Fact]
    [Trait("Tier", "CI")]
    public void Every_protocol_step_triggers_a_fault_of_a_pair()
    {
        var steps = Enum.GetValues<ProtocolStep>();
        var baseline = WorkloadBuilder.Baseline(seed: 1).WithLinearizableOperations(keys: 20, operations: 400)
            .With(FaultKind.Crash, everyMs: 3_000, maxForMs: 500);
        var options = baseline with
        {
            Changes = new([OperatorAction.Join], TimeSpan.FromSeconds(2), MaxCount: 1),
            Clients = baseline.Clients with
            {
                ThinkTimeMean = TimeSpan.FromMilliseconds(400),
                DeleteShare = 0.2,
                Linearizable = baseline.Clients.Linearizable! with { KeyShare = 0.5 },
            },
            StepFaults = new([.. steps.Select(PauseAt)], int.MaxValue),
        };

        // The one join passes each of its steps once, and a step forms a pair only soon after another fault, so one seed may miss it.
        var results = Enumerable.Range(1, 3).Select(seed => SimulationRun.Execute(options with { Seed = seed })).ToList();

        Assert.All(results, result => Assert.Empty(result.Violations));
        Assert.Empty(steps.Except(results.SelectMany(result => result.FaultPairs).Select(pair => pair.Second.Step)));

        // Pause a peer, because the leader of a ring change is still paused from saving the same step.
        static StepTrigger PauseAt(ProtocolStep step) =>
            new(step, [FaultKind.Pause], Probability: 1, FaultInjector.MinDuration) { LeaderShare = 0 };
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Seeds_cancel_leaves_while_they_copy()
    {
        var result = Enumerable.Range(1, 50).Select(seed => RunOptionsGenerator.Of(seed, InjectedBug.None, PairFocus.RingChanges))
            .Where(options => options.Changes.CancelProbability > 0).Select(options => SimulationRun.Execute(options))
            .First(run => run.RingChangeCounts.ContainsKey("LeaveCancelledWhileCopying"));

        Assert.Empty(result.Violations);
    }

    [Fact]
    public void Report_counts_each_run_once_in_the_row_of_the_first_fault()
    {
        var second = new StepFault(FaultKind.Crash, ProtocolStep.RingPrepared);
        var coverage = new PairCoverage();

        coverage.Add([new(new(FaultKind.Crash, ProtocolStep.Commit), second), new(new(FaultKind.Pause, ProtocolStep.Commit), second)]);

        Assert.Matches("Commit +- +1( +-)+$", coverage.Describe().Single(line => line.Contains("Commit", StringComparison.Ordinal)));
    }

    [Fact]
    public void Chosen_write_must_survive_even_if_no_client_saw_it()
    {
        _run.WriteLinearizably(Condition.None, VersionVector.Empty, First, isAcknowledged: false);
        _run.AssertPasses();

        _run.Registers.RecordChosen(SomeKey, Value, "a commit");
        _run.AssertCaughtBy<ChosenWritesAreFinal>($"{First}");

        _run.HoldEverywhere(Value);
        _run.AssertPasses();
    }

    [Fact]
    public void Write_that_is_chosen_twice_is_caught()
    {
        var second = DotOf(2, 1);
        var repeated = Record(Context(First), (second, 1));
        _run.WriteLinearizably(Condition.None, Context(First), second);
        _run.HoldEverywhere(repeated);

        _run.Registers.RecordChosen(SomeKey, Value, "a commit");
        _run.Registers.RecordChosen(SomeKey, repeated, "another commit");

        _run.AssertCaughtBy<ChosenWritesAreFinal>($"{second}");
    }

    [Theory]
    [InlineData(3, false)]
    [InlineData(4, true)]
    public void Lock_must_last_until_two_seconds_before_its_TTL_ends(int ttlSeconds, bool isViolated)
    {
        _run.WriteLinearizably(Condition.NoValue, VersionVector.Empty, First).LeaseTtl = TimeSpan.FromSeconds(ttlSeconds);

        // The rival completes 1.5 seconds after the holder began.
        _run.WriteLinearizably(Condition.NoValue, Context(First), DotOf(2, 1));

        Assert.Equal(isViolated, new LeasesAreExclusive().Check(_run.ToCheckedRun()).Any());
    }

    [Fact]
    public void Restore_excuses_a_lost_write_only_if_it_left_no_copy()
    {
        _run.Put(VersionVector.Empty, First);
        var checker = new NoAcknowledgedWriteIsLost();

        Assert.Empty(checker.Check(Restore(DottedVersionVectorSet.Empty, reaped: VersionVector.Empty)));
        Assert.NotEmpty(checker.Check(Restore(Value, reaped: VersionVector.Empty)));
    }

    [Fact]
    public void Restore_excuses_a_returned_value_only_if_it_left_no_trace_of_the_delete()
    {
        _run.Put(VersionVector.Empty, First);
        _run.Delete(Context(First));
        _run.HoldEverywhere(Value);
        var checker = new DeletedDataStaysDeleted();

        Assert.Empty(checker.Check(Restore(Value, reaped: VersionVector.Empty)));
        Assert.NotEmpty(checker.Check(Restore(Value, reaped: Context(First))));
        Assert.NotEmpty(checker.Check(Restore(Record(Context(First)), reaped: VersionVector.Empty)));
    }

    private CheckedRun Restore(DottedVersionVectorSet left, VersionVector reaped) => _run.ToCheckedRun() with
    {
        Restored = new(
            TimeSpan.FromMinutes(1),
            new Dictionary<Key, DottedVersionVectorSet> { [SomeKey] = left },
            new Dictionary<Key, VersionVector> { [SomeKey] = reaped })
        {
            HasHitWriteQuorum = true,
            HasProof = static _ => true,
        },
    };
}
