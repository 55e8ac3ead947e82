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
        Assert.Equal(reported, PrefixDeleter.FailureToReport([new(first, "node-1"), new(second, "node-1"), null])?.Status);
}
