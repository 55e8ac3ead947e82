using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>
/// Translates a transaction of one put or patch, such as most actors' turns, to an ordinary linearizable write. That one can share its
/// proposal with other writes, and be acknowledged before its commit.
/// </summary>
internal static class SingleWrite
{
    internal static WriteKey ToWrite(TransactionOperation write, int? quorum, RequestIdentity identity) =>
        WriteKey.Linearizable(write.Key, quorum, write.Value, write.Expected) with
        {
            Patch = write.Patch,
            ExpiresAtMs = write.ExpiresAtMs,
            KeepsExpiry = write.KeepsExpiry,
            IdempotencyIdentity = identity,
        };

    internal static TransactionResult ToResult(TransactionOperation write, OperationResult result)
    {
        if (!result.HasWritten)
        {
            var isRejected = result is { IsFinal: true, RetryKind: not RetryKind.KeyReused };
            return isRejected ? new(result with { Status = OperationStatus.ConditionFailed }) { RejectedNumber = 1 } : new(result);
        }

        return new(result with { Status = OperationStatus.Written, Versions = DottedVersionVectorSet.Empty })
        {
            Records = [new(write.Key, result.Versions.WithoutValues())],
            Patches = result.Patch is { } patch ? [new(write.Key, patch)] : [],
        };
    }
}
