using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;

namespace DaprDynamo.HttpApi.Docs;

/// <summary>
/// The OpenAPI description of the key API. Nodes and the portal share it, because the portal's proxy forwards these routes.
/// </summary>
public static class KeyApiDescription
{
    private const string Path = "/v1/{key}";
    private const string KeysPath = "/v1";
    private const string Tag = "Keys";

    private static readonly ApiResponse[] SingleKeyErrors =
    [
        new(400, "Invalid key, parameter, header, clock or body, or an option that this operation does not take"),
        new(
            503,
            "The node is overloaded or still starting, or a linearizable operation was too late or could not reach a majority of the "
            + "replicas; nothing was changed"),
        new(504, "Too few replicas responded in time; a write may still take effect"),
    ];

    private static readonly ApiResponse[] BodyErrors =
    [
        new(408, "The body did not arrive in time"),
        new(413, "The value is too large, or the key has too many siblings (concurrent values)"),
        new(415, "The body is not JSON"),
    ];

    private static readonly ApiResponse DiskFull = new(507, "The coordinating node's disk is full; reads still work");
    private static readonly ApiResponse ConditionFailed =
        new(
            412,
            "The condition was not met, and nothing was written. The response contains the key's current values and clock",
            HasETag: true);

    private static readonly ApiResponse IdempotencyKeyReusedResponse =
        new(422, "The idempotency key was already used for a different write to this key");

    private static readonly ApiResponse KeyNotFoundResponse = new(404, "The key has no value");

    /// <summary>The errors that the portal's proxy can return in addition to a node's responses.</summary>
    private static readonly ApiResponse[] ProxyErrors =
    [
        new(429, "Rate limit exceeded; nothing was changed"),
        new(502, "The connection to the node was lost; a write may have taken effect"),
    ];

    private const string ConditionalWriteDescription = """
        With `If-Match` or `If-None-Match`, the write is a linearizable compare-and-swap: of several clients that send the same `ETag`,
        at most one succeeds. A conditional write replaces all values, and requires a majority of the key's replicas. It rejects a
        `clock`, as an overwrite does, unless `If-Match` has an ETag.

        A concurrent `POST` or `PUT` without a condition or `overwrite=true` adds a second value (a sibling). A `DELETE` without a clock
        is ordered with conditional writes and patches while a majority is healthy, and otherwise uses any nodes that it reaches.
        """;

    private static readonly ApiResponse[] KeyRangeErrorResponses =
    [
        new(400, "Invalid parameter, or an option that this operation does not take"),
        new(503, "Overloaded, or still starting"),
        new(504, "Some keys could not be read, because too few of their replicas responded"),
    ];

    /// <summary>The operations on a range of keys.</summary>
    private static readonly ApiOperation[] KeyRangeOperations =
    [
        new(HttpMethod.Get, KeysPath, "listKeys", Tag, "List or watch keys")
        {
            Description = """
                A key that exists for the whole duration of the listing appears exactly once, even if nodes fail, join or leave. Keys that
                are written or deleted concurrently may or may not appear. Keep requesting pages until `next` is null. Any page can be empty
                or have fewer keys than `limit`. `start`, `end` and `after` must begin with the prefix. The response repeats `start`,
                `end` and `reverse` in `range`.

                With `Accept: text/event-stream`, the response is a stream of server-sent events (a watch). The event types are `created`,
                `updated`, `deleted` and `expired`, and the data of each event is `{"key":"...","etag":"..."}`. To resume after a
                disconnect, reconnect to any node within 10 minutes and send the last event ID as `Last-Event-ID`. Status 410 or a `gap`
                event means that the watch cannot resume. In that case, list the keys again, and start a new watch from the `changesFrom`
                value of that list.

                A `position` event is a keep-alive, and carries the ID to resume from. An `unavailable` event contains problem details and
                ends the stream: resume, preferably at another node. A browser's `EventSource` receives temporary errors as this event
                instead of an error status, so that it reconnects.

                A stream delivers each key's newest state, or reports a gap, or ends. Events can be repeated, and quick changes to one key
                can be combined into one event.
                """,
            Parameters = [.. OptionParameters.Of(KeyEndpoint.List | KeyEndpoint.Watch)],
            Responses =
            [
                new(200, "A page of keys, or a stream of changes", ApiSchemas.KeyPage) { EventSchema = ApiSchemas.WatchEvent },
                new(410, "Watches only: some changes since this event ID are no longer available"),
                .. KeyRangeErrorResponses,
            ],
        },
        new(HttpMethod.Delete, KeysPath, "deleteKeys", Tag, "Delete keys by prefix")
        {
            Description = """
                Each request runs for a few seconds. If `next` in the response is not null, repeat the request with that value as `after`.
                If a request fails, send it again to delete the remaining keys. Keys that are written concurrently may remain. A request
                is rejected if it has an unknown parameter or a conditional header such as `If-Match`, or if `start`, `end` or `after`
                does not begin with the prefix.
                """,
            Parameters = [.. OptionParameters.Of(KeyEndpoint.DeletePrefix).OrderBy(IsTimeLimit)],
            Responses = [new(200, "The number of keys deleted or counted", ApiSchemas.KeyCount), DiskFull, .. KeyRangeErrorResponses],
        },
    ];

    /// <summary>The operations as a node serves them.</summary>
    public static IReadOnlyList<ApiOperation> NodeOperations { get; } =
    [
        new(HttpMethod.Get, Path, "getKey", Tag, "Read the values of a key")
        {
            Description = """
                `ttl` extends the expiry of the values that are read (sliding expiration). Pass a number of seconds, or a JSON Pointer to
                a number in the stored value. For example, if the stored value is `{"seconds":1200,"user":"ann"}`, then `ttl=/seconds`
                extends the expiry to 1,200 seconds from now. The expiry may be rounded up by as much as 1/60 of the TTL (here,
                20 seconds). If the pointer does not lead to a number, or the expiry cannot be extended, the read still succeeds and
                `expiresAt` shows the old expiry.

                A renewal needs the right to write. A caller who may only read gets the values without the renewal, and the response has
                the header `X-Dynamo-Renewal-Skipped`.
                """,
            CanExtendTtl = true,
            Parameters = [.. OptionParameters.Of(KeyEndpoint.Get)],
            Responses =
            [
                new(200, "The key's values and their clock. A key can have several values after concurrent writes", ApiSchemas.Values,
                    HasETag: true),
                new(304, "The key's ETag matches 'If-None-Match'", Schema: null, HasETag: true), KeyNotFoundResponse, ConditionFailed,
                .. SingleKeyErrors,
            ],
        },
        new(HttpMethod.Post, Path, "createKey", Tag, "Create a key")
        {
            Description = """
                Without `If-None-Match: *`, two clients that create the same key concurrently can both succeed. Their values become
                siblings.

                A value can be up to 1 MiB. For a base64 data URL, such as `"data:image/png;base64,iVBORw0K"`, the limit applies to the
                decoded bytes.
                """,
            Parameters = [.. OptionParameters.Of(KeyEndpoint.Create)],
            Body = ApiSchemas.CreateRequestBody,
            Responses =
            [
                new(201, "Created", ApiSchemas.WriteResult, HasETag: true), new(
                    409, "The key already has a value. The response contains its values and clock", HasETag: true),
                ConditionFailed, IdempotencyKeyReusedResponse, .. BodyErrors, DiskFull, .. SingleKeyErrors,
            ],
        },
        new(HttpMethod.Put, Path, "putKey", Tag, "Replace the values that were read")
        {
            Description = $"""
                {ConditionalWriteDescription}

                With the content type `{KeyApi.SiblingsMediaType}`, a conditional write or an overwrite stores
                several values as siblings, each with its own expiry. The body can then be up to 25 MiB. Restoring a backup uses this.
                """,
            Parameters = [.. OptionParameters.Of(KeyEndpoint.Put)],
            Body = ApiSchemas.PutRequestBody,
            AlternativeBodies = [(KeyApi.SiblingsMediaType, ApiSchemas.SiblingsRequestBody)],
            Responses =
            [
                new(
                    200,
                    "The value was written. It replaces the values that were returned with the clock you sent. "
                    + "Any other values remain as siblings. "
                    + "Repeating the same request changes nothing",
                    ApiSchemas.WriteResult, HasETag: true),
                new(
                    201,
                    "Created (with 'If-None-Match: *')",
                    ApiSchemas.WriteResult, HasETag: true), ConditionFailed, IdempotencyKeyReusedResponse, .. BodyErrors, DiskFull,
                    .. SingleKeyErrors,
            ],
        },
        new(HttpMethod.Delete, Path, "deleteKey", Tag, "Delete a key")
        {
            Description = ConditionalWriteDescription,
            Parameters = [.. OptionParameters.Of(KeyEndpoint.Delete)],
            Responses =
            [
                new(
                    200,
                    "The values were deleted. If you sent a clock, any values that were not returned with that clock remain. "
                    + "The response contains the remaining values and a new clock",
                    ApiSchemas.WriteResult, HasETag: true),
                KeyNotFoundResponse, ConditionFailed, IdempotencyKeyReusedResponse, DiskFull, .. SingleKeyErrors,
            ],
        },
        new(HttpMethod.Patch, Path, "patchKey", Tag, "Change or increment a value in place")
        {
            Description = """
                A patch is one linearizable write: all of it applies, or none. `increment` adds `value` to a number, exactly and with up to
                38 digits, and a missing member counts as 0. Send an `Idempotency-Key`, so that a retry cannot apply the patch twice.
                Without one, the cluster stores no receipt, which suits a rate limiter. A rejection has the key's `expiresAt`.
                """,
            Parameters = [.. OptionParameters.Of(KeyEndpoint.Patch)],
            Body = ApiSchemas.PatchRequestBody,
            AlternativeBodies =
                [(PatchApi.JsonPatchMediaType, ApiSchemas.JsonPatch), (PatchApi.MergePatchMediaType, ApiSchemas.MergePatch)],
            Responses =
            [
                new(200, "The patch was applied", ApiSchemas.PatchResult, HasETag: true),
                KeyNotFoundResponse,
                new(408, "The body did not arrive in time"),
                new(409, "The patch cannot be applied to the key's value; `reason` and `patchOperation` say why. Nothing was changed"),
                ConditionFailed,
                new(413, "The patch, its result or its work exceeds a limit. Nothing was changed"),
                new(415, "The body is neither JSON, a JSON Patch nor a merge patch"),
                IdempotencyKeyReusedResponse, DiskFull, .. SingleKeyErrors,
            ],
        },
        .. KeyRangeOperations,
        BatchApiDescription.Operation,
    ];

    /// <summary>The operations as the portal serves them, with the proxy's own errors.</summary>
    public static IReadOnlyList<ApiOperation> PortalOperations { get; } =
        [.. NodeOperations.Select(operation => operation with { Responses = [.. operation.Responses, .. ProxyErrors] })];

    /// <summary>Generated clients pass parameters by position, so an operation that has gained this one lists it last.</summary>
    private static bool IsTimeLimit(ApiParameter parameter) => parameter.Name == KeyApi.NotAfterHeader;
}
