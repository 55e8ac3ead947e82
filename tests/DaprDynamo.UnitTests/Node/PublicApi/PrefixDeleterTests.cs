using DaprDynamo.Cluster.Messages;
using DaprDynamo.Node.PublicApi.Listing;
using Xunit;

namespace DaprDynamo.UnitTests.Node.PublicApi;

public sealed class PrefixDeleterTests
{
    [Theory]
    [InlineData(OperationStatus.Overloaded, OperationStatus.QuorumNotReached, OperationStatus.QuorumNotReached)]
    [InlineData(OperationStatus.Deleted, OperationStatus.Overloaded, OperationStatus.Overloaded)]
    [InlineData(OperationStatus.Deleted, OperationStatus.NotFound, null)]
    [InlineData(OperationStatus.Deleted, OperationStatus.ConditionFailed, null)]
    [InlineData(OperationStatus.StoreFull, OperationStatus.QuorumNotReached, OperationStatus.QuorumNotReached)]
    public void Prefix_delete_reports_an_unknown_outcome_in_preference_to_a_rejection(
        OperationStatus first, OperationStatus second, OperationStatus? reported) =>
        Assert.Equal(reported, PrefixDeleter.FailureToReport([ResultOf(first), ResultOf(second), null])?.Status);

    [Fact]
    public void Missing_majority_does_not_hide_a_delete_that_may_take_effect()
    {
        var unknown = ResultOf(OperationStatus.QuorumNotReached);

        Assert.Same(unknown, PrefixDeleter.FailureToReport([unknown with { Effect = OperationEffect.None }, unknown]));
    }

    private static OperationResult ResultOf(OperationStatus status) => new(status, "node-1", OperationResult.EffectOf(status));
}
