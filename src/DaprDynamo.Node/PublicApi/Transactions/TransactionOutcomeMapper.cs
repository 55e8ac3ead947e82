using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;
using DaprDynamo.HttpApi.Problems;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.PublicApi.Responses;

namespace DaprDynamo.Node.PublicApi.Transactions;

/// <summary>Maps the engine's result of a transaction to one error, or to a result for each operation.</summary>
internal sealed class TransactionOutcomeMapper(KeyOutcomeMapper singles, RunningNode running)
{
    /// <summary>Returns the result that each operation of a successful transaction would have as a single request.</summary>
    internal static IReadOnlyList<OperationResult> ResultsOf(Transaction transaction, TransactionResult result)
    {
        var operations = transaction.Operations;
        var lastWrites = new Dictionary<Key, int>();
        foreach (var (index, operation) in operations.Index().Where(static each => each.Item.IsWrite))
        {
            lastWrites[operation.Key] = index;
        }

        var patches = result.Patches.IsEmpty ? [] : SplitPatchOutcomes(transaction, result);
        return [.. operations.Select(ResultOf)];

        OperationResult ResultOf(TransactionOperation operation, int index)
        {
            var hasRecord = operation.Verb == TransactionVerb.Get || (operation.IsWrite && lastWrites[operation.Key] == index);
            var record = (hasRecord ? result.Records.GetValueOrDefault(operation.Key) : null) ?? DottedVersionVectorSet.Empty;
            return result.Outcome with
            {
                Status = StatusOf(operation, record),
                Versions = record,
                CausalContext = record.Context,
                Patch = patches.ElementAtOrDefault(index),
            };
        }
    }

    /// <summary>Returns the response of one operation of a transaction that has succeeded.</summary>
    internal KeyOutcome OutcomeOf(ParsedTransaction parsed, int index, OperationResult result) =>
        parsed.Transaction.Operations[index].Verb switch
        {
            TransactionVerb.Check => new(StatusCodes.Status200OK),

            // A later write of the transaction has replaced the value, so it has no version.
            TransactionVerb.Put when !result.Versions.IsLive =>
                new(result.Status == OperationStatus.Created ? StatusCodes.Status201Created : StatusCodes.Status200OK),
            TransactionVerb.Patch when !result.Versions.IsLive => OutcomeOfReplacedPatch(result.Patch),
            _ => singles.Of(parsed.Operations[index], result),
        };

    /// <summary>Returns the error of a transaction that has not succeeded.</summary>
    internal Problem ProblemOf(ParsedTransaction parsed, TransactionResult result) => result.Outcome.Status switch
    {
        OperationStatus.ConditionFailed when result.RejectedNumber > 0 =>
            RejectionOf(parsed, result.RejectedNumber - 1, result.Outcome.Patch),
        OperationStatus.Overloaded => TransactionProblems.Overloaded(result.BusyKey).WithUnresponsive(result.Outcome.UnresponsiveIds),
        OperationStatus.LeftOut => TransactionProblems.ResponseTooLarge,
        OperationStatus.QuorumNotReached => MissedQuorumOf(parsed, result.Outcome),
        _ => singles.Of(AsSingleRequest(parsed), result.Outcome).Problem!,
    };

    /// <summary>Divides the results of each key's increments among its patches.</summary>
    /// <returns>An outcome for each operation; null for one that has none.</returns>
    private static PatchOutcome?[] SplitPatchOutcomes(Transaction transaction, TransactionResult result)
    {
        var outcomes = new PatchOutcome?[transaction.Operations.Length];
        var remaining = result.Patches.ToDictionary(static pair => pair.Key, static pair => pair.Value.ListIncremented());
        foreach (var (index, operation) in transaction.Operations.Index())
        {
            if (operation.Patch is { IncrementCount: var count } && remaining.TryGetValue(operation.Key, out var numbers))
            {
                outcomes[index] = PatchOutcome.Of(numbers[..count]);
                remaining[operation.Key] = numbers[count..];
            }
        }

        return outcomes;
    }

    private static KeyOutcome OutcomeOfReplacedPatch(PatchOutcome? patch) =>
        new(StatusCodes.Status200OK) { WriteJsonProperties = writer => KeyOutcomeMapper.WriteIncremented(writer, patch) };

    /// <summary>The result does not say which key has failed, so the error describes the one with the fewest reachable replicas.</summary>
    private Problem MissedQuorumOf(ParsedTransaction parsed, OperationResult step)
    {
        var view = running.Membership.Current;
        var key = parsed.Transaction.Operations
            .MinBy(operation => view.PreferenceListOf(operation.Key).ReplicaIds.Count(running.Node.Admin.IsReachable))!.Key;
        var single = AsSingleRequest(parsed);
        return singles.Of(single with { Operation = single.Operation with { Key = key } }, step).Problem!;
    }

    private static OperationStatus StatusOf(TransactionOperation operation, DottedVersionVectorSet record) => operation.Verb switch
    {
        TransactionVerb.Get when !record.IsLive => OperationStatus.NotFound,
        TransactionVerb.Put when operation.Expected.Requirement == ValueRequirement.Absent => OperationStatus.Created,
        TransactionVerb.Put or TransactionVerb.Patch => OperationStatus.Written,
        TransactionVerb.Delete => OperationStatus.Deleted,
        _ => OperationStatus.Found,
    };

    /// <summary>
    /// The error depends only on the request, and contains no values. A retry therefore gets the same one, and it is also right if the
    /// condition has failed against the transaction's own earlier write.
    /// </summary>
    private static Problem RejectionOf(ParsedTransaction parsed, int index, PatchOutcome? patch)
    {
        var operation = parsed.Transaction.Operations[index];
        var problem = (operation.Expected.Requirement, parsed.Operations[index].Conditions.HasAnyCondition) switch
        {
            _ when patch is not null => PatchProblems.Of(patch),
            (ValueRequirement.Absent, false) => TransactionProblems.AlreadyExists,
            (ValueRequirement.Absent, true) => TransactionProblems.AlreadyExists with { Status = StatusCodes.Status412PreconditionFailed },
            _ => TransactionProblems.ConditionFailed,
        };
        return TransactionProblems.AtOperation(problem, index, operation.Key);
    }

    /// <summary>Returns a conditional write or strong read whose failures mean the same as the transaction's.</summary>
    private static ParsedOperation AsSingleRequest(ParsedTransaction parsed) =>
        parsed.Operations.Select(static each => each.Operation).OfType<WriteKey>().FirstOrDefault() is { } write
            ? new(write with { IdempotencyIdentity = parsed.Transaction.IdempotencyIdentity }, Conditions: default)
            : parsed.Operations[0];
}
