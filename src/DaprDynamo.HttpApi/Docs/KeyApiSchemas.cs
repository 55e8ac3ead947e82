using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.HttpApi.Docs;

/// <summary>
/// A C# record of the Contracts package that is published as an OpenAPI schema. The schema's properties and their descriptions come from
/// that record.
/// </summary>
/// <param name="Name">The name of the schema.</param>
/// <param name="Example">An example in JSON.</param>
/// <param name="AlwaysPresent">The properties that this schema marks as required, although they are optional in the C# record because other
/// responses omit them.</param>
internal sealed record RecordSchema(string Name, Type Type, string Example, params string[] AlwaysPresent);

/// <summary>Assigns an OpenAPI schema name and an example to each request and response type of the key API.</summary>
internal static class KeyApiSchemas
{
    private const string ExampleValueJson = """{"any":"json"}""";
    private const string ExampleClockJson = "\"clock\":\"AgEGbm9kZS0x\"";
    private const string ExampleETagJson = "\"etag\":\"\\\"Vd9vBq4p2sYdJ0Xr5n1tQw\\\"\"";
    private const string ExampleKeyStateJson = $"\"value\":[{ExampleValueJson}],{ExampleClockJson},{ExampleETagJson}";
    private const string ExampleNotFoundJson = $"\"status\":404,\"type\":\"{ProblemTypes.NotFound}\",\"detail\":\"The key has no value.\"";

    internal static IReadOnlyList<RecordSchema> All { get; } =
    [
        new(ApiSchemas.Problem, typeof(ProblemResponse),
            $$"""{{{ExampleNotFoundJson}},"title":"Not Found","traceId":"4bf92f3577b34da6a3ce929d0e0e4736"}""",
            "type", "title", "status", "detail", "traceId"),
        new(ApiSchemas.Values, typeof(KeyStateResponse), $$"""{{{ExampleKeyStateJson}}}""", "value", "clock", "etag"),
        new(ApiSchemas.WriteResult, typeof(KeyWriteResponse), $$"""{"message":"Written.",{{ExampleClockJson}},{{ExampleETagJson}}}"""),
        new(ApiSchemas.PatchResult, typeof(KeyPatchResponse),
            $$"""{"value":[{"count":42}],{{ExampleClockJson}},"incremented":[42],{{ExampleETagJson}}}""", "clock", "etag"),
        new(ApiSchemas.CreateRequestBody, typeof(KeyCreateRequest), $$"""{"value":{{ExampleValueJson}}}"""),
        new(ApiSchemas.PutRequestBody, typeof(KeyPutRequest), $$"""{"value":{{ExampleValueJson}},{{ExampleClockJson}}}"""),
        new(ApiSchemas.SiblingsRequestBody, typeof(KeySiblingsRequest), """{"siblings":[{"value":1},{"value":2,"ttl":600}]}"""),
        new("Sibling", typeof(SiblingRequest), $$"""{"value":{{ExampleValueJson}},"ttl":"2030-01-31T12:00:00Z"}"""),
        new(ApiSchemas.KeyPage, typeof(KeyNamePageResponse),
            """{"keys":["orders/4711","orders/4712"],"next":"orders/4712","changesFrom":"AQZub2RlLTE"}"""),
        new(ApiSchemas.KeyEntry, typeof(KeyEntryResponse), $$"""{"key":"orders/4711",{{ExampleKeyStateJson}}}""", "value", "clock", "etag"),
        new("KeyRange", typeof(KeyRangeResponse), """{"start":"readings/2030-03","end":"readings/2030-04","reverse":false}"""),
        new("ReplicaCoverage", typeof(ReplicaCoverageResponse),
            """
            {"clusterId":"5f0c2a9e","unreadNodes":["node-3"],"pendingHints":12,"lostRecords":0,
            "hasUnreadPartitions":false}
            """),
        new(ApiSchemas.KeyCount, typeof(PrefixDeleteResponse), """{"message":"Deleted.","count":42,"next":null}"""),
        new(ApiSchemas.Batch, typeof(KeyBatchRequest),
            $$"""
            {"operations":[{"get":"cart"},{"put":"stock/tea","value":{{ExampleValueJson}},{{ExampleClockJson}}},
            {"create":"orders/17","value":{{ExampleValueJson}},"ifNoneMatch":"*"},{"delete":"offer"}]}
            """),
        new("BatchOperation", typeof(BatchOperationRequest), $$"""{"create":"orders/17","value":{{ExampleValueJson}},"ttl":600}"""),
        new(
            ApiSchemas.BatchResults,
            typeof(KeyBatchResponse),
            $$"""{"results":[{"status":200,{{ExampleKeyStateJson}}},{{{ExampleNotFoundJson}}}]}"""),
        new("BatchResult", typeof(BatchOperationResponse), $$"""{"status":200,{{ExampleKeyStateJson}}}""", "status"),
        new("KeyChange", typeof(KeyChangeEventData), $$"""{"key":"orders/17",{{ExampleETagJson}}}"""),
        new("WatchPosition", typeof(PositionEventData), """{"position":"AQZub2RlLTE"}"""),
        new("WatchGap", typeof(GapEventData), $$"""{"type":"{{ProblemTypes.ChangesForgotten}}","detail":"The watch cannot resume."}"""),
    ];

    /// <summary>The names of a watch's server-sent events, grouped by the type of their JSON data.</summary>
    internal static IReadOnlyList<(string[] Names, Type Data)> Events { get; } =
    [
        ([WatchEventNames.Created, WatchEventNames.Updated, WatchEventNames.Deleted, WatchEventNames.Expired], typeof(KeyChangeEventData)),
        ([WatchEventNames.Position], typeof(PositionEventData)),
        ([WatchEventNames.Gap], typeof(GapEventData)),
        ([WatchEventNames.Unavailable], typeof(ProblemResponse)),
    ];
}
