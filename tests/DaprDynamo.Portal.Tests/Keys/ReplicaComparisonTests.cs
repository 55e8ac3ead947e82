using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Keys;
using Xunit;

namespace DaprDynamo.Portal.Tests.Keys;

public sealed class ReplicaComparisonTests
{
    [Fact]
    public void Replica_that_missed_a_write_is_reported_as_stale()
    {
        var compared = Compare(("a", "{a/1/1:3}"), ("b", "{a/1/1:2}"), ("c", "{a/1/1:3}"));
        Assert.Equal([ReplicaStatus.UpToDate, ReplicaStatus.Stale, ReplicaStatus.UpToDate], compared);
    }

    [Fact]
    public void Replicas_with_different_writes_are_diverged() =>
        Assert.Equal(
            [ReplicaStatus.Diverged, ReplicaStatus.Diverged, ReplicaStatus.Stale],
            Compare(("a", "{a/1/1:2}"), ("b", "{a/1/1:1, b/2/1:1}"), ("c", "{a/1/1:1}")));

    [Fact]
    public void Replicas_with_the_same_dots_in_different_notations_are_both_up_to_date() =>
        Assert.Equal(
            [ReplicaStatus.UpToDate, ReplicaStatus.UpToDate, ReplicaStatus.Stale],
            Compare(("a", "{a/1/1:3}"), ("b", "{a/1/1:1}+{a/1/1:2, a/1/1:3}"), ("c", "{a/1/1:1}+{a/1/1:3}")));

    [Fact]
    public void Empty_and_unreachable_replicas_are_distinguished()
    {
        var responses =
            new Dictionary<string, ReplicaResponse?> { ["a"] = Replica("a", "{a/1/1:1}"), ["b"] = Replica("b", null), ["c"] = null };
        Assert.Equal(
            [ReplicaStatus.UpToDate, ReplicaStatus.Missing, ReplicaStatus.Unreachable],
            ReplicaComparison.CompareCopies(["a", "b", "c"], responses).Select(replica => replica.Status));
        responses["a"] = Replica("a", null);
        Assert.Equal(
            [ReplicaStatus.Unknown, ReplicaStatus.Unknown, ReplicaStatus.Unreachable],
            ReplicaComparison.CompareCopies(["a", "b", "c"], responses).Select(replica => replica.Status));
    }

    [Fact]
    public void Comparison_includes_a_fallback_node_only_if_it_holds_a_hint_for_the_key()
    {
        var holder = Replica("d", null) with { Hints = new Dictionary<string, ReplicaRecordResponse> { ["b"] = Record("{a/1/1:1}") } };
        var compared = ReplicaComparison.CompareCopies(
            ["a"],
            new Dictionary<string, ReplicaResponse?> { ["a"] = Replica("a", "{a/1/1:1}"), ["d"] = holder, ["e"] = Replica("e", null) });
        Assert.Equal([("a", (int?)0), ("d", null)], compared.Select(replica => (replica.NodeId, replica.PreferenceIndex)));
    }

    private static IEnumerable<ReplicaStatus> Compare(params (string NodeId, string Context)[] replicas) => ReplicaComparison.CompareCopies(
        [.. replicas.Select(replica => replica.NodeId)],
        replicas.ToDictionary(replica => replica.NodeId, replica => (ReplicaResponse?)Replica(replica.NodeId, replica.Context)))
            .Select(replica => replica.Status);

    private static ReplicaResponse Replica(string nodeId, string? context) => new()
    {
        NodeId = nodeId,
        IsReplica = true,
        Record = context is null ? null : Record(context),
        Hints = new Dictionary<string, ReplicaRecordResponse>(),
    };

    private static ReplicaRecordResponse Record(string context) => new([], [], context, "digest", DateTimeOffset.UnixEpoch);
}
