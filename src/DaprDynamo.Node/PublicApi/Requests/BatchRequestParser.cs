using System.Text.Json;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>Parses a batch request, and validates each operation with the same rules as a single-key request.</summary>
internal sealed class BatchRequestParser(RequestBodyReader bodies, OperationRules rules)
{
    /// <summary>Reads the query, headers and body of a batch or a transaction.</summary>
    /// <returns>Either the request, or the problem that makes it invalid as a whole.</returns>
    internal async Task<OrProblem<BatchRequest>> ReadAsync(HttpContext context)
    {
        if (OptionValidator.CheckQueryAndHeaders(context.Request, KeyEndpoint.Batch) is { } misplaced)
        {
            return misplaced;
        }

        if (!RequestOptions.TryRead(context.Request, KeyEndpoint.Batch, out var defaults, out var invalid))
        {
            return invalid;
        }

        if (defaults.TimeToLive is { } ttl && !TimeToLive.IsWellFormedForWrite(ttl))
        {
            return Problem.BadTimeToLive;
        }

        if (!IdempotencyKey.IsValid(defaults.IdempotencyKey))
        {
            return Problem.BadIdempotencyKey;
        }

        try
        {
            var ifTooLarge = defaults.HasExtendedLimits ? Problem.ExtendedLimitsExceeded : Problem.BatchTooLarge;
            var read = await BodyReader.ReadJsonAsync(context.Request, bodies, ifTooLarge);
            if (!read.TryGet(out var body, out var problem))
            {
                return problem;
            }

            var (items, isAtomic) = BatchBody.Parse(body);
            return new BatchRequest(items, isAtomic, defaults, context.GetRights());
        }
        catch (JsonException malformed)
        {
            return Problem.BadJson(malformed);
        }
    }

    /// <summary>Validates the operations of a batch that is not atomic.</summary>
    internal OrProblem<ParsedOperation>[] Validate(BatchRequest request)
    {
        var items = request.Items;
        OrProblem<ParsedOperation>[] parts = [.. items.Select(item => ValidateOperation(item, request))];

        // Find the writes that use the batch's idempotency key instead of their own. Identical writes among them are given distinct request
        // IDs below, because they would otherwise be mistaken for retries of each other.
        var sharing = Enumerable.Range(0, parts.Length).Where(i => items[i].Options.IdempotencyKey.Count == 0 && IdOf(parts[i]) != 0);
        foreach (var copies in sharing.GroupBy(i => IdOf(parts[i])).Select(static group => group.ToList())
            .Where(static group => group.Count > 1))
        {
            foreach (var (index, i) in copies.Index())
            {
                var parsed = (ParsedOperation)parts[i].Value!;
                var write = (WriteKey)parsed.Operation;
                var copy = write with
                {
                    IdempotencyIdentity =
                    IdempotencyKey.ComputeIdentityOfDuplicateWrite(write.IdempotencyIdentity, index, copies.Count)
                };
                parts[i] = parsed with { Operation = copy };
            }
        }

        return parts;

        static ulong IdOf(OrProblem<ParsedOperation> part) =>
            part is ParsedOperation { Operation: WriteKey write } ? write.IdempotencyIdentity.Id : 0;
    }

    /// <summary>
    /// Validates one operation of a batch, and converts it for the engine. A write without its own idempotency key uses that of the batch.
    /// </summary>
    private OrProblem<ParsedOperation> ValidateOperation(BatchItem item, BatchRequest request)
    {
        if (item.IsCheck)
        {
            return Problem.BadRequest("'check' is valid only in a transaction, which has \"atomic\": true.");
        }

        var options = request.OptionsOf(item);
        var hasOwnKey = options.IdempotencyKey.Count > 0;
        options = hasOwnKey ? options : options with { IdempotencyKey = request.Defaults.IdempotencyKey, IsIdempotencyKeyBatchWide = true };
        if (item.Problem is { } problem
            || !OperationRules.TryCreateOperation(item.Method, item.Key!, options, out var operation, out problem))
        {
            return problem;
        }

        if (hasOwnKey && operation is not WriteKey { IsLinearizable: true })
        {
            return Problem.BadRequest($"'{KeyApi.IdempotencyKeyProperty}' is valid only on conditional writes, overwrites and patches.");
        }

        var validated = operation is WriteKey write
            ? rules.ApplyBodyAndOptionsToWrite(item.Method, write, options, item.Body)
            : rules.ApplyTimeToLive(operation, options);
        if (!validated.TryGet(out var parsed, out var rejection))
        {
            return rejection;
        }

        if (item is { TraceId: not null } or { ReturnsValue: true })
        {
            parsed = parsed with { TraceId = item.TraceId, ReturnsValue = item.ReturnsValue };
        }

        return parsed.Authorize(request.Rights) is { } denial ? denial : parsed;
    }
}
