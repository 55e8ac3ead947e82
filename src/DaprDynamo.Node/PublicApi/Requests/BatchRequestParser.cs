using System.Text.Json;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.ServiceDefaults.Guard;
using Microsoft.Extensions.Primitives;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>One operation of a batch after validation: either the operation to execute, or the problem that makes it invalid.</summary>
internal readonly record struct BatchPart(ParsedOperation? Parsed, Problem? Problem);

/// <summary>Parses a batch request, and validates each operation with the same rules as a single-key request.</summary>
internal sealed class BatchRequestParser(RequestBodyReader bodies, OperationRules rules)
{
    /// <summary>Reads and validates the body of a batch request.</summary>
    /// <returns>Either the operations, or the problem that makes the whole batch invalid.</returns>
    internal async Task<(IReadOnlyList<BatchPart>? Parts, Problem? Problem)> ReadAsync(HttpContext context)
    {
        if (OptionValidator.CheckQueryAndHeaders(context.Request, KeyEndpoint.Batch) is { } misplaced)
        {
            return (null, misplaced);
        }

        var idempotencyKey = context.Request.Headers[KeyApi.IdempotencyKeyHeader];
        if (!IdempotencyKey.IsValid(idempotencyKey))
        {
            return (null, Problem.BadIdempotencyKey);
        }

        try
        {
            var (body, problem) = await BodyReader.ReadJsonAsync(context.Request, bodies);
            return body is null ? (null, problem) : (ValidateOperations(BatchBody.Parse(body), idempotencyKey), null);
        }
        catch (BadHttpRequestException tooLarge) when (tooLarge.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            return (null, Problem.BatchTooLarge);
        }
        catch (JsonException malformed)
        {
            return (null, Problem.BadJson(malformed));
        }
    }

    private BatchPart[] ValidateOperations(IReadOnlyList<BatchItem> items, StringValues idempotencyKey)
    {
        BatchPart[] parts = [.. items.Select(item => ValidateOperation(item, idempotencyKey))];

        // Find the writes that use the batch's idempotency key instead of their own. Identical writes among them are given distinct request
        // IDs below, because they would otherwise be mistaken for retries of each other.
        var sharing = Enumerable.Range(0, parts.Length).Where(i => items[i].Options.IdempotencyKey.Count == 0 && IdOf(parts[i]) != 0);
        foreach (var copies in sharing.GroupBy(i => IdOf(parts[i])).Select(static group => group.ToList())
            .Where(static group => group.Count > 1))
        {
            foreach (var (index, i) in copies.Index())
            {
                var parsed = parts[i].Parsed!;
                var write = (WriteKey)parsed.Operation;
                var copy = write with
                {
                    IdempotencyIdentity =
                    IdempotencyKey.ComputeIdentityOfDuplicateWrite(write.IdempotencyIdentity, index, copies.Count)
                };
                parts[i] = new(parsed with { Operation = copy }, Problem: null);
            }
        }

        return parts;

        static ulong IdOf(BatchPart part) => (part.Parsed?.Operation as WriteKey)?.IdempotencyIdentity.Id ?? 0;
    }

    /// <summary>
    /// Validates one operation of a batch, and converts it for the engine. A write without its own idempotency key uses that of the batch.
    /// </summary>
    private BatchPart ValidateOperation(BatchItem item, StringValues idempotencyKey)
    {
        var hasOwnKey = item.Options.IdempotencyKey.Count > 0;
        var options = hasOwnKey ? item.Options : item.Options with { IdempotencyKey = idempotencyKey, IsIdempotencyKeyBatchWide = true };
        if (item.Problem is { } problem
            || !OperationRules.TryCreateOperation(item.Method, item.Key!, options, out var operation, out problem))
        {
            return new(null, problem);
        }

        if (hasOwnKey && operation is not WriteKey { IsLinearizable: true })
        {
            return new(null, Problem.BadRequest($"'{KeyApi.IdempotencyKeyProperty}' is valid only on conditional writes and overwrites."));
        }

        var (parsed, rejection) = operation is WriteKey write
            ? rules.ApplyBodyAndOptionsToWrite(item.Method, write, options, item.Body)
            : rules.ApplyTimeToLive(operation, options);
        return new(parsed, rejection);
    }
}
