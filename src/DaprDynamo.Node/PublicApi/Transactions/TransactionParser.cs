using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;

namespace DaprDynamo.Node.PublicApi.Transactions;

/// <summary>A validated transaction.</summary>
/// <param name="Transaction">What the engine executes.</param>
/// <param name="Operations">Each operation as a single request, for the response and the metrics.</param>
internal sealed record ParsedTransaction(Transaction Transaction, IReadOnlyList<ParsedOperation> Operations);

/// <summary>Validates and authorizes the operations of an atomic batch. One invalid or denied operation rejects them all.</summary>
internal sealed class TransactionParser(OperationRules rules)
{
    internal OrProblem<ParsedTransaction> Parse(BatchRequest request)
    {
        var parsed = new List<ParsedOperation>(request.Items.Count);
        var operations = ImmutableArray.CreateBuilder<TransactionOperation>(request.Items.Count);
        foreach (var (index, item) in request.Items.Index())
        {
            var options = request.OptionsOf(item);
            var problem = item.Problem ?? FindUnsupportedOption(item, options);
            var validated = problem is null ? ParseOperation(item, options) : problem;
            if (!validated.TryGet(out var single, out var invalid))
            {
                return TransactionProblems.AtOperation(invalid, index, item.Key);
            }

            if (single.Authorize(request.Rights) is { } denial)
            {
                return TransactionProblems.AtOperation(denial, index, item.Key);
            }

            parsed.Add(single);
            operations.Add(ToTransactionOperation(item, single));
        }

        var transaction = new Transaction(operations.MoveToImmutable())
        {
            Quorum = request.Defaults.Quorum,
            NotAfterMs = request.Defaults.NotAfterMs,
            MaxReadSizeBytes = KeyApi.MaxBatchSizeBytes,
        };
        var getIndex = request.Items.Index().FirstOrDefault(static each => each.Item.IsGet, (-1, null!)).Index;
        if (getIndex >= 0 && transaction.Operations.Any(static operation => operation.IsWrite))
        {
            return TransactionProblems.AtOperation(TransactionProblems.GetAmongWrites, getIndex, request.Items[getIndex].Key);
        }

        if (HasTooManyIncrements(transaction.Operations))
        {
            return PatchProblems.TooManyIncrements;
        }

        if (request.Defaults.IdempotencyKey is [{ } key])
        {
            var ttls = request.Items.Select(item => IdempotencyKey.DescribeExpiry(request.OptionsOf(item)));
            transaction = transaction with
            {
                IdempotencyIdentity = IdempotencyKey.ComputeIdentityOfTransaction(key, transaction.Operations, ttls),
            };
        }

        return new ParsedTransaction(transaction, parsed);
    }

    /// <summary>A key's one receipt holds the results of all its increments.</summary>
    private static bool HasTooManyIncrements(ImmutableArray<TransactionOperation> operations) =>
        operations.Any(static operation => operation.Patch is not null) && operations
            .GroupBy(static operation => operation.Key)
            .Any(static ofKey => ofKey.Sum(static operation => operation.Patch?.IncrementCount) > Patch.MaxIncrements);

    private static Problem? FindUnsupportedOption(BatchItem item, OperationOptions withDefaults) => item.Options switch
    {
        { Quorum: not null } => Problem.BadRequest("A transaction has one quorum. Send it as the query parameter 'quorum'."),
        { IdempotencyKey.Count: > 0 } =>
            Problem.BadRequest("A transaction has one idempotency key. Send it as the header 'Idempotency-Key'."),
        _ when item.TraceId is not null => Problem.BadRequest("A transaction has one trace. Send it as the header 'traceparent'."),
        _ when item.ReturnsValue => Problem.BadRequest("A patch in a transaction cannot return its value."),
        { TimeToLive: not null } when item.IsGet => Problem.BadRequest("A 'get' in a transaction cannot extend an expiry."),
        { Conditions.HasAnyCondition: false } when item.IsCheck => Problem.BadRequest("A 'check' needs 'ifMatch' or 'ifNoneMatch'."),
        { Conditions.HasAnyCondition: false } when AsksToKeepSiblings(item, withDefaults) =>
            Problem.BadRequest(
                "A write in a transaction replaces all values of its key, so 'overwrite': false cannot protect unseen values. "
                + "Send the key's ETag in 'ifMatch'."),
        _ => null,
    };

    private static bool AsksToKeepSiblings(BatchItem item, OperationOptions withDefaults) =>
        HttpMethods.IsPut(item.Method) && withDefaults.OverwritesAllSiblings is false;

    private OrProblem<ParsedOperation> ParseOperation(BatchItem item, OperationOptions options)
    {
        if (ConditionOf(item) is not { } expected)
        {
            return Problem.ImpossibleCondition;
        }

        if (HttpMethods.IsGet(item.Method))
        {
            return new ParsedOperation(new ReadKey(item.Key!, Quorum: null) { IsLinearizable = true }, options.Conditions);
        }

        var write = WriteKey.Linearizable(item.Key!, quorum: null, value: null, expected);
        return rules.ApplyBodyAndOptionsToWrite(item.Method, write, options, item.Body);
    }

    /// <summary>
    /// Returns the condition that rejects the transaction. Unlike a single delete, a delete needs no value. The <c>ifNoneMatch</c> of a get
    /// only omits the values, as it does in a single read.
    /// </summary>
    /// <returns>Null if no key can meet the condition.</returns>
    private static Condition? ConditionOf(BatchItem item)
    {
        var conditions = item.IsGet ? item.Options.Conditions with { NoneMatch = null } : item.Options.Conditions;
        return conditions.CombineWith(HttpMethods.IsPost(item.Method) ? Condition.NoValue : Condition.None);
    }

    private static TransactionOperation ToTransactionOperation(BatchItem item, ParsedOperation parsed) => parsed.Operation switch
    {
        WriteKey write => write.ToTransactionOperation(),
        var read => new(read.Key, item.IsCheck ? TransactionVerb.Check : TransactionVerb.Get, ConditionOf(item)!),
    };
}
