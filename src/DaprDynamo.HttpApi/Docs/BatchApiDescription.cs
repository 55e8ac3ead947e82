using DaprDynamo.HttpApi.Guard;

namespace DaprDynamo.HttpApi.Docs;

/// <summary>The OpenAPI description of the batch operation.</summary>
internal static class BatchApiDescription
{
    internal static ApiOperation Operation { get; } = new(HttpMethod.Post, "/v1", "sendBatch", "Keys", "Execute a batch or a transaction")
    {
        Description = $"""
            Each operation names its key in `get`, `create`, `put`, `patch`, `delete` or `check`. Its options work as in a single request:
            {DescribeOptionsOfVerb("get", KeyEndpoint.BatchGet)}
            {DescribeOptionsOfVerb("create", KeyEndpoint.BatchCreate)}
            {DescribeOptionsOfVerb("put", KeyEndpoint.BatchPut)}
            {DescribeOptionsOfVerb("patch", KeyEndpoint.BatchPatch)}
            {DescribeOptionsOfVerb("delete", KeyEndpoint.BatchDelete)}
            {DescribeOptionsOfVerb("check", KeyEndpoint.BatchCheck)}

            The up to 1,000 operations of a batch succeed or fail independently, but the writes to one key apply in order. After a write
            with status 423 or 5xx, the key's later writes are not started (`not-started`), unless it was decided before them. A `get`
            may or may not see a write of the same batch, and two puts with the same clock create siblings.

            With `"atomic": true`, up to 10,000 operations form a transaction: all take effect or none, in order on each key. It holds
            either gets, which read as of one moment, or writes, and any number of checks. A `put` replaces all values, and a `delete`
            without a condition accepts a missing key. `quorum` and `Idempotency-Key` apply only to the whole request. If an operation
            rejects the transaction, the error has its position in `operation` and its key in `key`.

            Results are in the order of the operations. Each result has the `status` that the equivalent single request would return. A
            response holds up to 4 MiB of values. If the values of a `get` do not fit, its result has status 413 and type
            `urn:daprdynamo:problem:answer-full`. Send that `get` again in another request.

            The portal accepts a batch of gets from a caller who may only read. It then ignores `ttl`, and reports this in the header
            `X-Dynamo-Renewal-Skipped`. If such a caller's batch contains a write, the whole batch is rejected with 403.
            """,
        CanExtendTtl = true,
        Parameters = [.. OptionParameters.Of(KeyEndpoint.Batch)],
        Body = ApiSchemas.Batch,
        Responses =
        [
            new(200, "The result of each operation", ApiSchemas.BatchResults),
            new(400, "The batch is invalid, has more than 1,000 operations, or has a misplaced option; nothing was changed"),
            new(404, "A transaction patches a key that has no value; nothing was changed"),
            new(408, "The body did not arrive in time"),
            new(409, "A transaction creates a key that has a value, or one of its patches cannot be applied; nothing was changed"),
            new(412, "A condition of a transaction was not met; nothing was changed"),
            new(413, "The body exceeds 4 MiB, or a transaction exceeds its limits; nothing was changed"),
            new(415, "The body is not JSON"),
            new(422, "The idempotency key was already used for a different transaction or write; nothing was changed"),
            new(503, "Overloaded, still starting, or a transaction was too late or had no majority; nothing was changed"),
            new(504, "The outcome of a transaction is unknown; retry it with the same idempotency key"),
            new(507, "The disk is full, and the transaction has changed nothing"),
        ],
    };

    private static string DescribeOptionsOfVerb(string verb, KeyEndpoint endpoint)
    {
        var names = KeyApiOptions.All.Where(option => option.EndpointsAcceptingInJson.HasFlag(endpoint)).Select(
            static option => $"`{option.Name}`");
        return $"- `{verb}` takes {string.Join(", ", names)}.";
    }
}
