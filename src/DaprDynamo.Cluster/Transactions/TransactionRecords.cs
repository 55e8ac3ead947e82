using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Operations;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>Collects the records that one attempt of a transaction returns, within the limits of its response.</summary>
internal sealed class TransactionRecords(NodeContext node, TransactionRun run)
{
    private readonly ImmutableDictionary<Key, DottedVersionVectorSet>.Builder _records =
        ImmutableDictionary.CreateBuilder<Key, DottedVersionVectorSet>();

    private ImmutableDictionary<Key, PatchOutcome> _patches = [];
    private long _sizeBytes;

    /// <summary>Creates the result of a transaction in which a step has found a failed condition.</summary>
    internal static TransactionResult Reject(OperationResult step, TransactionRejected reply) =>
        new(step with { Status = OperationStatus.ConditionFailed, Effect = OperationEffect.None, Step = null })
        {
            RejectedNumber = reply.OperationNumber,
        };

    /// <returns>A failure if the values do not fit in the response; otherwise null.</returns>
    internal OperationResult? Add(KeyOperations key, OperationResult step)
    {
        // The results of an aborted intent must not outlast a confirmation that has found no receipt.
        _patches = step.Patch is { } patch ? _patches.SetItem(key.Key, patch) : _patches.Remove(key.Key);
        if (key.HasResult)
        {
            _sizeBytes -= _records.GetValueOrDefault(key.Key)?.ValuesSizeBytes ?? 0;
            _records[key.Key] = step.Versions;
            _sizeBytes += step.Versions.ValuesSizeBytes;
        }

        var fits = !step.AreValuesOmitted && _sizeBytes <= run.Transaction.MaxReadSizeBytes;
        return fits ? null : OperationResult.NotExecuted(OperationStatus.LeftOut, node.SelfId);
    }

    /// <summary>Reserves for the largest possible response at once, so that two reads never wait for each other's memory.</summary>
    /// <returns>A failure if there is no memory; otherwise null.</returns>
    internal async ValueTask<OperationResult?> ReserveAsync()
    {
        if (run.Response is null || run.Response.Budget.IsExempt(_sizeBytes))
        {
            return null;
        }

        var largestSizeBytes = (run.Plan.Others.Length + 1L) * OperationGate.AssumedRecordSizeBytes;
        var isReserved = await run.Response.GrowToAsync(Math.Min(run.Transaction.MaxReadSizeBytes, largestSizeBytes), run.Deadline);
        return isReserved ? null : OperationResult.NotExecuted(OperationStatus.Overloaded, node.SelfId);
    }

    /// <param name="step">The result of the anchor's step.</param>
    internal TransactionResult Succeed(OperationResult step)
    {
        var status = run.Plan.HasWrites ? OperationStatus.Written : OperationStatus.Found;
        var outcome = step with
        {
            Status = status,
            Effect = OperationResult.EffectOf(status),
            Versions = DottedVersionVectorSet.Empty,
            Step = null,
        };
        return new(outcome) { Records = _records.ToImmutable(), Patches = _patches };
    }
}
