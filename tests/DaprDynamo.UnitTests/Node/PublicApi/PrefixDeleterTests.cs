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
    public void Prefix_delete_reports_an_unknown_outcome_in_preference_to_a_rejection(
        OperationStatus first, OperationStatus second, OperationStatus? reported) =>
        Assert.Equal(reported, PrefixDeleter.FailureToReport([ResultOf(first), ResultOf(second), null])?.Status);

    private static OperationResult ResultOf(OperationStatus status) => new(status, "node-1", OperationResult.EffectOf(status));
}
