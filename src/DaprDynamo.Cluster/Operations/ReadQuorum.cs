using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Operations;

/// <summary>The replicas that have responded to a read without a proposer.</summary>
internal readonly record struct ReadQuorum(bool IsReached, ImmutableArray<string> Responders, int RequiredResponses, int ReplicaCount)
{
    /// <summary>Builds the result of a read, or of a write that ends with the read of its condition.</summary>
    internal OperationResult ResultOf(NodeContext node, KeyOperation operation, DottedVersionVectorSet record, TimeReading now)
    {
        if (IsReached && !now.CanDetermineExpiry(record))
        {
            return OperationResult.ClusterTimeUnknown(node.SelfId);
        }

        var found = now.WithoutExpired(record);
        var status = (IsReached, found.IsLive, operation) switch
        {
            (false, _, _) => OperationStatus.QuorumNotReached,
            (true, false, _) => OperationStatus.NotFound,
            (true, true, WriteKey) => OperationStatus.AlreadyExists,
            _ => OperationStatus.Found,
        };
        if (status == OperationStatus.Found && found.Siblings.Length > 1 && !operation.IsLinearizable)
        {
            node.Statistics.CountReadWithSiblings();
        }

        return new(status, node.SelfId, OperationEffect.None)
        {
            Versions = found,
            CausalContext = found.Context,
            Responders = Responders,
            RequiredResponses = RequiredResponses,
            ReplicaCount = ReplicaCount,
        };
    }
}
