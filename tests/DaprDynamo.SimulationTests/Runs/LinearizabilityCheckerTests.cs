using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Checkers;
using Xunit;

namespace DaprDynamo.SimulationTests.Runs;

/// <summary>The linearizability checker accepts correct histories, and detects each kind of violation.</summary>
public class LinearizabilityCheckerTests
{
    private static readonly Dot First = HandMadeRun.DotOf(1, 1);
    private static readonly Dot Second = HandMadeRun.DotOf(2, 1);
    private static readonly Dot Third = HandMadeRun.DotOf(3, 1);

    private static readonly DottedVersionVectorSet One = HandMadeRun.Record(VersionVector.Empty, (First, 1));

    [Fact]
    public void Linearizable_history_passes()
    {
        var run = new HandMadeRun();
        run.WriteLinearizably(Condition.NoValue, VersionVector.Empty, First);
        run.AddFailedConditionalWrite(Condition.NoValue, One);
        run.WriteLinearizably(If(One), HandMadeRun.Context(First), Second);
        run.Put(HandMadeRun.Context(First, Second), Third);
        var three = HandMadeRun.Record(HandMadeRun.Context(First, Second), (Third, 4));
        run.ReadStrongly(three);
        var fourth = HandMadeRun.DotOf(1, 2);
        run.WriteLinearizably(If(three), HandMadeRun.Context(First, Second, Third), fourth, isAcknowledged: false);
        run.Read(HandMadeRun.Record(HandMadeRun.Context(First, Second, Third), (fourth, 6)));
        run.HoldEverywhere(HandMadeRun.Record(HandMadeRun.Context(First, Second, Third), (fourth, 6)));

        run.AssertPasses();
    }

    [Fact]
    public void Checker_accepts_a_create_after_the_tombstone_of_a_delete_was_reaped()
    {
        var run = new HandMadeRun();
        run.WriteLinearizably(Condition.NoValue, VersionVector.Empty, First);
        run.Delete(HandMadeRun.Context(First));
        run.Registers.RecordReapedTombstone(HandMadeRun.SomeKey, TimeSpan.FromSeconds(1.9), HandMadeRun.Context(First));
        run.WriteLinearizably(Condition.NoValue, VersionVector.Empty, Second);
        run.HoldEverywhere(HandMadeRun.Record(VersionVector.Empty, (Second, 3)));

        run.AssertPasses();
    }

    [Fact]
    public void Checker_detects_two_successful_writes_with_the_same_If_Match_ETag()
    {
        var run = new HandMadeRun();
        run.WriteLinearizably(Condition.NoValue, VersionVector.Empty, First);
        run.WriteLinearizably(If(One), HandMadeRun.Context(First), Second);
        run.WriteLinearizably(If(One), HandMadeRun.Context(First, Second), Third);

        run.AssertCaughtBy<ConsensusOperationsAreLinearizable>("have both replaced");
    }

    [Fact]
    public void Checker_detects_two_creates_that_both_succeed()
    {
        var run = new HandMadeRun();
        run.WriteLinearizably(Condition.NoValue, VersionVector.Empty, First);
        run.WriteLinearizably(Condition.NoValue, VersionVector.Empty, Second);

        run.AssertCaughtBy<ConsensusOperationsAreLinearizable>("neither of");
        run.AssertCaughtBy<ConsensusOperationsAreLinearizable>("saw only");
    }

    [Fact]
    public void Checker_detects_a_create_that_replaces_an_existing_value()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.WriteLinearizably(Condition.NoValue, HandMadeRun.Context(First), Second);

        run.AssertCaughtBy<ConsensusOperationsAreLinearizable>("did not expect");
    }

    [Fact]
    public void Checker_detects_a_conditional_write_that_replaces_an_unseen_sibling()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.Read(One);
        run.Put(VersionVector.Empty, Second);
        run.WriteLinearizably(If(One), HandMadeRun.Context(First, Second), Third);

        run.AssertCaughtBy<ConsensusOperationsAreLinearizable>($"has replaced write {Second}");
    }

    [Fact]
    public void Checker_detects_a_strong_read_that_misses_an_acknowledged_write()
    {
        var run = new HandMadeRun();
        run.WriteLinearizably(Condition.NoValue, VersionVector.Empty, First);
        run.ReadStrongly(DottedVersionVectorSet.Empty);

        run.AssertCaughtBy<ConsensusOperationsAreLinearizable>("saw only");
    }

    [Fact]
    public void Checker_detects_a_strong_read_that_misses_a_value_seen_by_a_rejected_write()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, dot: null);
        run.AddFailedConditionalWrite(Condition.NoValue, One);
        run.ReadStrongly(DottedVersionVectorSet.Empty);

        run.AssertCaughtBy<ConsensusOperationsAreLinearizable>("saw only");
    }

    [Fact]
    public void Checker_detects_a_strong_read_that_returns_an_overwritten_value()
    {
        var run = new HandMadeRun();
        run.WriteLinearizably(Condition.NoValue, VersionVector.Empty, First);
        run.WriteLinearizably(Condition.None, HandMadeRun.Context(First), Second);
        run.ReadStrongly(HandMadeRun.Record(VersionVector.Empty, (First, 1), (Second, 2)));

        run.AssertCaughtBy<ConsensusOperationsAreLinearizable>($"found {First}");
    }

    [Fact]
    public void Checker_detects_a_write_that_is_rejected_although_its_condition_holds()
    {
        var run = new HandMadeRun();
        run.AddFailedConditionalWrite(Condition.NoValue, DottedVersionVectorSet.Empty);

        run.AssertCaughtBy<ConsensusOperationsAreLinearizable>("though it was met");
    }

    [Fact]
    public void Checker_detects_a_write_that_is_visible_although_its_condition_failed()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.AddFailedConditionalWrite(Condition.NoValue, One);
        run.Read(HandMadeRun.Record(HandMadeRun.Context(First), (Second, 2)));

        run.AssertCaughtBy<NothingIsInvented>("was rejected");
    }

    [Fact]
    public void Checker_detects_a_quorum_read_that_misses_a_linearizable_write()
    {
        var run = new HandMadeRun();
        run.WriteLinearizably(Condition.NoValue, VersionVector.Empty, First);
        run.Read(DottedVersionVectorSet.Empty);

        run.AssertCaughtBy<ReadsSeeAcknowledgedWrites>("has not seen");
    }

    private static Condition If(DottedVersionVectorSet versions) =>
        Condition.AnyValue with { IfMatchTags = [RecordTag.Of(versions)!.Value] };
}
