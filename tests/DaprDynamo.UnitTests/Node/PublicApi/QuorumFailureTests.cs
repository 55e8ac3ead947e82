using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.PublicApi.Responses;
using Xunit;

namespace DaprDynamo.UnitTests.Node.PublicApi;

public class QuorumFailureTests
{
    private static readonly Key SomeKey = Key.FromText("key");

    [Theory]
    [InlineData("", "a", 1, 0)]
    [InlineData("a", "a", 1, 0)]
    [InlineData("a", "", 1, 0)]
    [InlineData("x", "x", 0, 1)]
    [InlineData("xy", "axy", 1, 2)]
    public void Failure_counts_reachable_replicas_apart_from_fallbacks(string responders, string reachable, int answered, int fallbacks)
    {
        var failure = FailureOf(responders, reachable);
        Assert.Equal((answered, fallbacks), (failure.Answered, failure.Fallbacks));
        Assert.StartsWith($"{answered} of 3 ", failure.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "abc", 0)]
    [InlineData("a", "ab", 1)]
    [InlineData("a", "b", 1)]
    public void Failure_blames_no_replica_if_enough_can_be_reached(string responders, string reachable, int answered)
    {
        var failure = FailureOf(responders, reachable);
        Assert.Equal(answered, failure.Answered);
        Assert.DoesNotContain($"{answered}", failure.Reason, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "The write may still take effect.")]
    [InlineData(true, "Nothing was changed.")]
    public void Error_detail_states_whether_a_failed_write_may_still_take_effect(bool hasChangedNothing, string expected) =>
        Assert.EndsWith(
            expected,
            FailureOf("a", "a", hasChangedNothing).AdviceFor(WriteKey.Delete(SomeKey, null, VersionVector.Empty)),
            StringComparison.Ordinal);

    [Theory]
    [InlineData(true, 0, "Nothing was changed; try again shortly.")]
    [InlineData(false, 0, "even after a read that does not show it. To retry writes safely, send an 'Idempotency-Key' with each.")]
    [InlineData(false, 1, "even after a read that does not show it. A retry with the same 'Idempotency-Key' gets its outcome.")]
    public void Error_detail_of_a_failed_conditional_write_explains_how_to_recover(bool hasChangedNothing, ulong requestId, string expected)
    {
        var write = WriteKey.Linearizable(
            SomeKey, null, value: null, Condition.AnyValue) with
        { IdempotencyIdentity = new(requestId, 1) };
        Assert.EndsWith(expected, FailureOf("", "a", hasChangedNothing).AdviceFor(write), StringComparison.Ordinal);
    }

    /// <summary>Each letter is a node. The replicas are a, b and c.</summary>
    private static QuorumFailure FailureOf(string responders, string reachable, bool hasChangedNothing = true)
    {
        var effect = hasChangedNothing ? OperationEffect.None : OperationEffect.Unknown;
        var result = new OperationResult(OperationStatus.QuorumNotReached, "a", effect)
        {
            Responders = [.. responders.Select(letter => $"{letter}")],
            RequiredResponses = 2,
        };
        string[] replicaIds = ["a", "b", "c"];
        return new(result, needsMajority: false, replicaIds, replicaIds.Contains, id => reachable.Contains(id, StringComparison.Ordinal));
    }
}
