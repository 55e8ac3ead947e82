using System.Collections.Immutable;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Versioning;
using FsCheck;
using FsCheck.Fluent;
using Xunit;

namespace DaprDynamo.UnitTests.Quorum;

public class ProgressTests
{
    private static readonly ImmutableArray<ImmutableArray<string>> ThreeReplicas = [["a", "b", "c"]];
    private static readonly DottedVersionVectorSet Old = DottedVersionVectorSet.Empty.Write(
        VersionVector.Empty, new Actor("a", 1, 1), "1"u8.ToArray(), out _);
    private static readonly DottedVersionVectorSet New = Old.Write(Old.Context, new Actor("b", 1, 1), "2"u8.ToArray(), out _);

    [Fact]
    public void Write_succeeds_if_and_only_if_enough_replicas_acknowledge_it() =>
        Prop.ForAll(QuorumCases(), quorumCase =>
        {
            var (replicas, needed, outcomes) = quorumCase;
            var progress = WriteProgress.Start([[.. Enumerable.Range(0, replicas).Select(number => $"node-{number}")]], needed);
            for (var i = 0; i < outcomes.Count; i++)
            {
                progress = outcomes[i] ? progress.WithAcknowledgement($"node-{i}", $"node-{i}") : progress.WithFailure($"node-{i}");
            }

            return progress.Verdict == Expected(replicas, needed, outcomes);
        }).CheckSeeded();

    [Fact]
    public void Read_succeeds_if_and_only_if_enough_replicas_respond() =>
        Prop.ForAll(QuorumCases(), quorumCase =>
        {
            var (replicas, needed, outcomes) = quorumCase;
            var progress = ReadProgress.Start(replicas, needed);
            for (var i = 0; i < outcomes.Count; i++)
            {
                progress = outcomes[i] ? progress.WithResponse(Replica($"node-{i}", Old)) : progress.WithFailure($"node-{i}");
            }

            return progress.Verdict == Expected(replicas, needed, outcomes);
        }).CheckSeeded();

    [Fact]
    public void Two_responses_for_the_same_replica_count_once_towards_the_quorum()
    {
        var write =
            WriteProgress.Start(ThreeReplicas, 2).WithAcknowledgement("a", "a").WithAcknowledgement("a", "fallback").WithFailure("a");
        var read = ReadProgress.Start(3, 2).WithResponse(Replica("a", Old)).WithResponse(Replica("a", New)).WithFailure("a");

        Assert.Equal(QuorumVerdict.Waiting, write.Verdict);
        Assert.Empty(write.FailedReplicas);
        Assert.Equal(QuorumVerdict.Waiting, read.Verdict);
        Assert.Empty(read.FailedNodeIds);
    }

    [Fact]
    public void Read_merges_all_versions_and_repairs_stale_replicas()
    {
        var read = ReadProgress.Start(3, 3)
            .WithResponse(Replica("a", Old)).WithResponse(Replica("b", New)).WithResponse(Replica("c", DottedVersionVectorSet.Empty));

        Assert.Equal(New, read.MergedRecord);
        Assert.Equal(["a", "c"], read.StaleReplicaIds);
    }

    [Fact]
    public void Equal_replicas_need_no_repair() =>
        Assert.Empty(ReadProgress.Start(2, 2).WithResponse(Replica("a", New)).WithResponse(Replica("b", New)).StaleReplicaIds);

    [Fact]
    public void Acknowledgement_of_a_fallback_counts_for_the_replica_it_replaces()
    {
        var write = WriteProgress.Start(ThreeReplicas, 2).WithFailure("a").WithFailure("b").WithAcknowledgement("a", "d")
            .WithAcknowledgement("c", "c");

        Assert.Equal(QuorumVerdict.Reached, write.Verdict);
        Assert.Equal((string[])["d", "c"], write.StoredOnNodeIds);
    }

    [Fact]
    public void Write_of_a_moving_key_needs_quorums_of_old_and_new_owners()
    {
        var write = WriteProgress.Start([["a", "b", "c"], ["a", "b", "d"]], 2);

        Assert.Equal(["a", "b", "c", "d"], write.ReplicaIds);
        Assert.Equal(QuorumVerdict.Reached, write.WithAcknowledgement("a", "a").WithAcknowledgement("b", "b").Verdict);
        Assert.Equal(QuorumVerdict.Waiting, write.WithAcknowledgement("a", "a").WithAcknowledgement("c", "c").Verdict);
        Assert.Equal(QuorumVerdict.Waiting, write.WithAcknowledgement("c", "c").WithAcknowledgement("d", "d").Verdict);
        Assert.Equal(
            QuorumVerdict.Reached, write.WithAcknowledgement("a", "a").WithAcknowledgement("c", "c").WithAcknowledgement("d", "d").Verdict);
        Assert.Equal(QuorumVerdict.OutOfReach, write.WithFailure("d").WithFailure("a").Verdict);
    }

    [Fact]
    public void Empty_responses_of_fallbacks_alone_do_not_complete_a_read()
    {
        var read = ReadProgress.Start(3, 2).WithFallbackCandidateAdded().WithFallbackCandidateAdded()
            .WithFailure("a").WithFailure("b")
            .WithResponse(Fallback("d", DottedVersionVectorSet.Empty)).WithResponse(Fallback("e", DottedVersionVectorSet.Empty));

        Assert.Equal(QuorumVerdict.Waiting, read.Verdict);
        Assert.Equal(QuorumVerdict.Reached, read.WithResponse(Replica("c", Old)).Verdict);
        Assert.Equal(QuorumVerdict.OutOfReach, read.WithFailure("c").Verdict);
    }

    [Fact]
    public void Fallback_node_counts_towards_the_read_quorum_but_gets_no_read_repair()
    {
        var read = ReadProgress.Start(3, 2).WithFallbackCandidateAdded().WithResponse(Fallback("d", Old)).WithResponse(Replica("c", New));

        Assert.Equal((QuorumVerdict.Reached, New), (read.Verdict, read.MergedRecord));
        Assert.Empty(read.StaleReplicaIds);
    }

    [Theory]
    [InlineData(0, 1, 1)]
    [InlineData(17, 1, 1)]
    [InlineData(3, 0, 1)]
    [InlineData(3, 4, 1)]
    [InlineData(3, 1, 0)]
    [InlineData(3, 1, 4)]
    public void Settings_out_of_range_are_rejected(int replicas, int readQuorum, int writeQuorum) =>
        Assert.Throws<ArgumentOutOfRangeException>(() => new QuorumSettings(replicas, readQuorum, writeQuorum));

    [Fact]
    public void Requested_quorum_is_capped_at_N()
    {
        var settings = new QuorumSettings(3, 2, 2);

        Assert.Equal(2, settings.EffectiveQuorum(null, settings.ReadQuorum));
        Assert.Equal(1, settings.EffectiveQuorum(1, settings.ReadQuorum));
        Assert.Equal(3, settings.EffectiveQuorum(99, settings.ReadQuorum));
    }

    private static MemberVersions Replica(string nodeId, DottedVersionVectorSet versions) => new(nodeId, versions, IsReplica: true);

    private static MemberVersions Fallback(string nodeId, DottedVersionVectorSet versions) => new(nodeId, versions, IsReplica: false);

    private static QuorumVerdict Expected(int replicas, int needed, IReadOnlyCollection<bool> outcomes)
    {
        if (outcomes.Count(succeeded => succeeded) >= needed)
        {
            return QuorumVerdict.Reached;
        }

        var failures = outcomes.Count(succeeded => !succeeded);
        return replicas - failures < needed ? QuorumVerdict.OutOfReach : QuorumVerdict.Waiting;
    }

    private static Arbitrary<(int Replicas, int Needed, List<bool> Outcomes)> QuorumCases() => (
        from replicas in Gen.Choose(1, 5)
        from needed in Gen.Choose(1, replicas)
        from responded in Gen.Choose(0, replicas)
        from outcomes in Gen.ListOf(ArbMap.Default.GeneratorFor<bool>(), responded)
        select (replicas, needed, outcomes.ToList())).ToArbitrary();
}
