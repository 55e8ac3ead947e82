using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Clients;
using Xunit;

namespace DaprDynamo.SimulationTests.Runs;

/// <summary>Each checker accepts correct histories, and detects the violation that it is designed for.</summary>
public class CheckerTests
{
    private static readonly Dot First = HandMadeRun.DotOf(1, 1);
    private static readonly Dot Second = HandMadeRun.DotOf(2, 1);
    private static readonly Dot Third = HandMadeRun.DotOf(3, 1);

    [Fact]
    public void Run_without_violations_passes_all_checkers()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.Put(HandMadeRun.Context(First), Second);
        run.Put(HandMadeRun.Context(First), Third);
        var both = HandMadeRun.Record(HandMadeRun.Context(First), (Second, 2), (Third, 3));
        run.Read(both);
        run.HoldEverywhere(both);

        run.AssertPasses();
    }

    // The first write is replaced at 1.5 s, and the third begins at 2 s and gets no response.
    [Theory]
    [InlineData(1, 0.6, 0.9, true, false)]
    [InlineData(1, 0.6, 1.2, true, true)]
    [InlineData(1, 1.6, 1.9, false, true)]
    [InlineData(2, 0.6, 0.9, false, true)]
    [InlineData(2, 1.6, 1.9, true, false)]
    [InlineData(2, 1.6, 2.1, true, true)]
    [InlineData(3, 1.6, 2.1, true, true)]
    public void Filtered_listing_follows_the_values_of_its_time(int value, double fromSeconds, double toSeconds, bool mayList, bool mayOmit)
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.Put(HandMadeRun.Context(First), Second);
        run.Put(HandMadeRun.Context(First, Second), dot: null);
        var list = new ReceivedListing(TimeSpan.FromSeconds(fromSeconds))
        {
            EndedAt = TimeSpan.FromSeconds(toSeconds),
            Filter = new([(value, value)]),
        };

        Assert.Equal(mayOmit, Passes());
        list.Keys.Add(HandMadeRun.SomeKey);
        Assert.Equal(mayList, Passes());

        bool Passes() => !new ListingsAreComplete().Check(run.ToCheckedRun() with { Listings = [list] }).Any();
    }

    [Fact]
    public void Filtered_listing_must_return_a_key_whose_match_has_only_gained_a_sibling()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.Put(VersionVector.Empty, Second);
        var list = new ReceivedListing(TimeSpan.FromSeconds(1.6)) { EndedAt = TimeSpan.FromSeconds(1.9), Filter = new([(1, 1)]) };

        Assert.Single(new ListingsAreComplete().Check(run.ToCheckedRun() with { Listings = [list] }));
    }

    [Fact]
    public void Checkers_accept_a_reaped_key_and_an_unacknowledged_write()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.Put(HandMadeRun.Context(First), dot: null);
        run.Delete(HandMadeRun.Context(First));

        run.AssertPasses();
    }

    [Fact]
    public void Checker_detects_the_loss_of_an_acknowledged_write()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);

        run.AssertCaughtBy<NoAcknowledgedWriteIsLost>($"{First}");
    }

    [Fact]
    public void Checker_detects_an_acknowledged_write_that_is_missing_on_one_primary()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.HoldEverywhere(HandMadeRun.Record(VersionVector.Empty, (First, 1)));
        run.SetFinalRecord(3, HandMadeRun.Record(VersionVector.Empty));

        run.AssertCaughtBy<NoAcknowledgedWriteIsLost>("node-3");
    }

    [Fact]
    public void Checker_detects_the_loss_of_both_a_write_and_its_replacement()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.Put(HandMadeRun.Context(First), Second);
        run.HoldEverywhere(HandMadeRun.Record(HandMadeRun.Context(First, Second)));

        run.AssertCaughtBy<NoAcknowledgedWriteIsLost>($"write {First}");
        run.AssertCaughtBy<NoAcknowledgedWriteIsLost>($"write {Second}");
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Missing_proof_after_a_restore_excuses_only_the_return_of_reaped_values(bool hasHitWriteQuorum, bool hasProof)
    {
        var run = new HandMadeRun();
        var write = new KnownWrite(run.Put(VersionVector.Empty, Second), Second, VersionVector.Empty, VersionVector.Empty);
        var delete = run.Delete(HandMadeRun.Context(First, Second));
        var reaped = new Dictionary<Key, VersionVector> { [HandMadeRun.SomeKey] = HandMadeRun.Context(First) };

        var state = new RestoredState(TimeSpan.FromMinutes(1), new Dictionary<Key, DottedVersionVectorSet>(), reaped)
        {
            HasHitWriteQuorum = hasHitWriteQuorum,
            HasProof = _ => hasProof,
        };

        Assert.Equal(!hasProof, state.HasUndone(delete, First));
        Assert.Equal(hasHitWriteQuorum, state.HasUndone(delete, Second));
        Assert.Equal(hasHitWriteQuorum, state.HasErased(write));
    }

    [Fact]
    public void Checker_detects_a_read_of_a_value_that_was_never_written()
    {
        var run = new HandMadeRun();
        run.Read(HandMadeRun.Record(VersionVector.Empty, (First, 99)));

        run.AssertCaughtBy<NothingIsInvented>("99");
    }

    [Theory]
    [InlineData(OperationStatus.Overloaded)]
    [InlineData(OperationStatus.TooManySiblings)]
    public void Checker_detects_a_rejected_write_whose_value_is_visible(OperationStatus status)
    {
        var run = new HandMadeRun();
        run.Reject(status);
        run.Read(HandMadeRun.Record(VersionVector.Empty, (First, 1)));

        run.AssertCaughtBy<NothingIsInvented>("was rejected");
    }

    [Fact]
    public void Checker_detects_two_values_with_the_same_dot()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.Put(VersionVector.Empty, First);

        run.AssertCaughtBy<NothingIsInvented>("stands for 1");
    }

    [Fact]
    public void Checker_detects_one_write_stored_twice_under_different_dots()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.Read(HandMadeRun.Record(VersionVector.Empty, (First, 1), (Second, 1)));

        run.AssertCaughtBy<NothingIsInvented>("written twice");
    }

    [Fact]
    public void Checker_detects_a_causal_context_that_covers_an_unseen_sibling()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        var put = run.Put(VersionVector.Empty, Second);
        put.Result = put.Result! with
        {
            CausalContext = HandMadeRun.Context(First, Second),
            Versions = HandMadeRun.Record(VersionVector.Empty, (First, 1), (Second, 2)),
        };

        run.AssertCaughtBy<NothingIsInvented>("covers a sibling");
    }

    [Fact]
    public void Checker_detects_a_sibling_that_stays_visible_after_it_was_replaced()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.Put(HandMadeRun.Context(First), Second);
        run.Read(HandMadeRun.Record(VersionVector.Empty, (First, 1), (Second, 2)));

        run.AssertCaughtBy<SiblingsAreMaximal>($"still has write {First}");
    }

    [Fact]
    public void Checker_detects_a_sibling_that_disappears_without_being_replaced()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.Put(VersionVector.Empty, Second);
        run.Read(HandMadeRun.Record(HandMadeRun.Context(First), (Second, 2)));

        run.AssertCaughtBy<SiblingsAreMaximal>($"knows of write {First}");
    }

    [Fact]
    public void Checker_detects_a_deleted_value_that_reappears_on_a_disk()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.Delete(HandMadeRun.Context(First));
        run.HoldEverywhere(HandMadeRun.Record(VersionVector.Empty, (First, 1)));

        run.AssertCaughtBy<DeletedDataStaysDeleted>($"{First} is back in node-1's disk");
    }

    [Fact]
    public void Checker_detects_a_deleted_value_that_reappears_in_a_hint()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.Delete(HandMadeRun.Context(First));
        run.Hint(HandMadeRun.Record(VersionVector.Empty, (First, 1)));
        run.Read(HandMadeRun.Record(VersionVector.Empty, (First, 1)), DeletedDataStaysDeleted.Auditor);

        run.AssertCaughtBy<DeletedDataStaysDeleted>("hint for node-1");
        run.AssertCaughtBy<DeletedDataStaysDeleted>("the response to");
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void Checker_reports_an_early_read_of_a_deleted_value_only_in_strict_mode(bool isStrict, int caught)
    {
        var run = new HandMadeRun { IsStrict = isStrict, QuietSince = TimeSpan.MaxValue };
        run.Put(VersionVector.Empty, First);
        run.Delete(HandMadeRun.Context(First));
        run.Read(HandMadeRun.Record(VersionVector.Empty, (First, 1)), DeletedDataStaysDeleted.Auditor);

        Assert.Equal(caught, new DeletedDataStaysDeleted().Check(run.ToCheckedRun()).Count());
    }

    [Fact]
    public void Checker_detects_diverged_replicas_and_records_on_the_wrong_node()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.HoldEverywhere(HandMadeRun.Record(VersionVector.Empty, (First, 1)));
        run.SetFinalRecord(2, HandMadeRun.Record(VersionVector.Empty));
        run.SetFinalRecord(4, HandMadeRun.Record(VersionVector.Empty, (First, 1)));

        run.AssertCaughtBy<ReplicasAreEqual>("node-2 holds");
        run.AssertCaughtBy<ReplicasAreEqual>("not a primary replica");
    }

    [Fact]
    public void Checker_detects_an_undelivered_hint()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.HoldEverywhere(HandMadeRun.Record(VersionVector.Empty, (First, 1)));
        run.Hint(HandMadeRun.Record(VersionVector.Empty, (First, 1)));

        run.AssertCaughtBy<HintsAreDrained>("node-4");
    }

    [Fact]
    public void Checker_detects_leaked_work_leaked_timers_and_oversized_causal_contexts()
    {
        var run = new HandMadeRun();
        run.Put(VersionVector.Empty, First);
        run.HoldEverywhere(HandMadeRun.Record(HandMadeRun.Context(Second, Third), (First, 1)));
        run.IdleNodes.Add(new IdleNode("node-1", PendingEvents: 11, HasBackgroundWork: false));
        run.IdleNodes.Add(new IdleNode("node-2", PendingEvents: 0, HasBackgroundWork: true));
        run.StoppedNodes.Add(new IdleNode("node-3", PendingEvents: 1, HasBackgroundWork: false));

        run.AssertCaughtBy<ResourcesAreBounded>("more than 1 actors");
        run.AssertCaughtBy<ResourcesAreBounded>("node-1 idles with 11");
        run.AssertCaughtBy<ResourcesAreBounded>("node-2 has work");
        run.AssertCaughtBy<ResourcesAreBounded>("node-3 has stopped");
    }

    [Fact]
    public void Checker_detects_a_strict_quorum_read_that_misses_an_acknowledged_write()
    {
        foreach (var strict in (bool[])[true, false])
        {
            var run = new HandMadeRun { IsStrict = strict };
            run.Put(VersionVector.Empty, First);
            run.Read(DottedVersionVectorSet.Empty);

            Assert.Equal(strict, new ReadsSeeAcknowledgedWrites().Check(run.ToCheckedRun()).Any());
        }
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(false, true, false)]
    [InlineData(true, false, false)]
    public void Sloppy_quorum_read_may_miss_a_write_only_if_fallback_nodes_took_part(
        bool isWriteByPrimaries, bool isReadByPrimaries, bool isCaught)
    {
        var run = new HandMadeRun { IsStrict = false, IsServedByPrimaries = isWriteByPrimaries };
        run.Put(VersionVector.Empty, First);
        run.IsServedByPrimaries = isReadByPrimaries;
        run.Read(DottedVersionVectorSet.Empty);

        Assert.Equal(isCaught ? 1 : 0, ReadsSeeAcknowledgedWrites.CheckedReads(run.ToCheckedRun()).Count);
        Assert.Equal(isCaught, new ReadsSeeAcknowledgedWrites().Check(run.ToCheckedRun()).Any());
    }
}
