using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>
/// Translates a transaction of one put, such as most actors' turns, to an ordinary linearizable write. That one can share its proposal
/// with other writes, and be acknowledged before its commit.
/// </summary>
internal static class SinglePut
{
    internal static WriteKey ToWrite(TransactionOperation put, int? quorum, RequestIdentity identity) =>
        WriteKey.Linearizable(put.Key, quorum, put.Value, put.Expected) with
        {
            ExpiresAtMs = put.ExpiresAtMs,
            KeepsExpiry = put.KeepsExpiry,
            IdempotencyIdentity = identity,
        };

    internal static TransactionResult ToResult(TransactionOperation put, OperationResult result)
    {
        if (!result.HasWritten)
        {
            var isRejected = result is { Status: OperationStatus.ConditionFailed, RetryKind: not RetryKind.KeyReused };
            return new(result) { RejectedNumber = isRejected ? 1 : 0 };
        }

        return new(result with { Status = OperationStatus.Written, Versions = DottedVersionVectorSet.Empty })
        {
            Records = [new(put.Key, result.Versions.WithoutValues())],
        };
    }
}
