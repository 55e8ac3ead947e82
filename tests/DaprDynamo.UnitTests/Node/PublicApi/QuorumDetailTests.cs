using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.PublicApi.Responses;
using Xunit;

namespace DaprDynamo.UnitTests.Node.PublicApi;

public class QuorumDetailTests
{
    private static readonly Key SomeKey = Key.FromText("key");

    [Theory]
    [InlineData(1, 0, "1 of 3 replicas responded, but 2 were needed.")]
    [InlineData(0, 1, "0 of 3 replicas and 1 of the fallback nodes responded, but 2 responses were needed.")]
    [InlineData(
        0,
        2,
        "None of the 3 replicas responded. Only fallback nodes (temporary substitutes for replicas) responded, "
        + "and they cannot confirm whether the key has a value.")]
    public void Error_detail_counts_replicas_and_fallback_nodes_separately(int replicas, int fallbacks, string expected) =>
        Assert.Equal(
            expected,
            QuorumFailureMessage.Of(new ReadKey(SomeKey, null), ResultOf(replicas + fallbacks, hasChangedNothing: false), replicas));

    [Theory]
    [InlineData(false, "The write may still take effect.")]
    [InlineData(true, "Nothing was changed.")]
    public void Error_detail_states_whether_a_failed_write_may_still_take_effect(bool hasChangedNothing, string expected) =>
        Assert.EndsWith(
            expected,
            QuorumFailureMessage.Of(WriteKey.Delete(SomeKey, null, VersionVector.Empty), ResultOf(1, hasChangedNothing), 1),
            StringComparison.Ordinal);

    [Theory]
    [InlineData(true, 0, "Nothing was changed; try again shortly.")]
    [InlineData(false, 0, "Read the key with '?consistency=strong' before you write again.")]
    [InlineData(false, 1, "Retry it with the same 'Idempotency-Key' to get its outcome.")]
    public void Error_detail_of_a_failed_conditional_write_explains_how_to_recover(bool hasChangedNothing, ulong requestId, string expected)
    {
        var write = WriteKey.Linearizable(
            SomeKey, null, value: null, Condition.AnyValue) with
        { IdempotencyIdentity = new(requestId, 1) };
        var detail = QuorumFailureMessage.Of(write, ResultOf(0, hasChangedNothing), 0);
        Assert.StartsWith("A majority of the key's 3 replicas could not be reached", detail, StringComparison.Ordinal);
        Assert.EndsWith(expected, detail, StringComparison.Ordinal);
    }

    private static OperationResult ResultOf(int responders, bool hasChangedNothing) =>
        new(OperationStatus.QuorumNotReached, "node-1", hasChangedNothing ? OperationEffect.None : OperationEffect.Unknown)
        {
            Responders = [.. Enumerable.Range(1, responders).Select(number => $"node-{number}")],
            RequiredResponses = 2,
            ReplicaCount = 3,
        };
}
