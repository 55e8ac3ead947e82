using System.Text.Json.Nodes;
using Microsoft.OpenApi;

namespace DaprDynamo.ServiceDefaults.Docs;

/// <summary>The shapes of bodies that no type stands for.</summary>
public static class ApiSchemas
{
    /// <summary>What went wrong (RFC 9457).</summary>
    public const string Problem = "Problem";

    /// <summary>A key's values and their clock.</summary>
    public const string Values = "Values";

    /// <summary>What a write did.</summary>
    public const string Done = "Done";

    /// <summary>A key's first value.</summary>
    public const string FirstValue = "FirstValue";

    /// <summary>A value in place of what was read.</summary>
    public const string NextValue = "NextValue";

    /// <summary>Some keys, and where the next page begins.</summary>
    public const string KeyPage = "KeyPage";

    /// <summary>How many keys were deleted.</summary>
    public const string KeyCount = "KeyCount";

    /// <summary>Many operations.</summary>
    public const string Batch = "Batch";

    /// <summary>What came of many operations.</summary>
    public const string BatchResults = "BatchResults";

    /// <summary>The state of a host and of its checks.</summary>
    public const string Health = "Health";

    private const string AnyValue = """{"any":"json"}""";
    private const string SomeClock = "AgEGbm9kZS0x";

    internal static IReadOnlyDictionary<string, OpenApiSchema> All { get; } = new Dictionary<string, OpenApiSchema>(StringComparer.Ordinal)
    {
        [Problem] = Object(
            "Problem details (RFC 9457). A 409 or 412 response also includes the key's current values, as in the Values schema.",
            $$"""{"type":"urn:daprdynamo:problem:not-found","title":"Not Found","status":404,"detail":"The key has no value.","traceId":"4bf92f3577b34da6a3ce929d0e0e4736"}""",
            ("type", Text("Stable identifier of the kind of error")),
            ("title", Text("The HTTP reason phrase")),
            ("status", new OpenApiSchema { Type = JsonSchemaType.Integer }),
            ("detail", Text("What went wrong, and what to do about it")),
            ("traceId", Text("Trace ID to look up in the logs"))),
        [Values] = new OpenApiSchema
        {
            Type = JsonSchemaType.Object,
            Description = "The key's values and their clock. A key can have several values after concurrent writes",
            Required = new HashSet<string> { "value", "clock" },
            Properties = Members(
                ("value", new OpenApiSchema { Type = JsonSchemaType.Array, Items = new OpenApiSchema { Description = "Any JSON value" } }),
                ("clock", Text("Opaque vector clock. Send it with a write to replace these values")),
                ("expiresAt", End)),
            Examples = [JsonNode.Parse($$"""{"value":[{{AnyValue}}],"clock":"{{SomeClock}}"}""")!],
        },
        [Done] = new OpenApiSchema
        {
            Type = JsonSchemaType.Object,
            Description = "Result of a write",
            Required = new HashSet<string> { "message" },
            Properties = Members(
                ("message", Text("Description of the result")),
                ("clock", Text("Clock for the next write. Absent if a delete left the key without a value")),
                ("expiresAt", End)),
            Examples = [JsonNode.Parse($$"""{"message":"Written.","clock":"{{SomeClock}}"}""")!],
        },
        [FirstValue] = Object("The value of a new key", $$"""{"value":{{AnyValue}}}""", ("value", new OpenApiSchema { Description = "Any JSON value" })),
        [NextValue] = new OpenApiSchema
        {
            Type = JsonSchemaType.Object,
            Description = "A value that replaces the values that were read",
            Required = new HashSet<string> { "value" },
            Properties = Members(
                ("value", new OpenApiSchema { Description = "Any JSON value" }),
                ("clock", Text("The clock from the last read. Not required for a conditional write or an overwrite"))),
            Examples = [JsonNode.Parse($$"""{"value":{{AnyValue}},"clock":"{{SomeClock}}"}""")!],
        },
        [KeyPage] = Object(
            "Keys in the order of their UTF-8 bytes",
            """{"keys":["orders/4711","orders/4712"],"next":"orders/4712","changesFrom":"AQZub2RlLTE"}""",
            ("keys", new OpenApiSchema
            {
                Type = JsonSchemaType.Array,
                Description = "The keys, as strings. With 'values=true', each item is instead an object with 'key', 'value', 'clock', "
                    + "'etag' and 'expiresAt'",
                Items = new OpenApiSchema { Description = "A key" },
            }),
            ("next", new OpenApiSchema
            {
                Type = JsonSchemaType.String | JsonSchemaType.Null,
                Description =
                "Send this value as 'after' to get the next page. Null if there are no more keys"
            }),
            ("changesFrom",
                Text("Returned only on the first page. To watch for changes made after this listing, send this event ID as 'from'"))),
        [KeyCount] = Object(
            "Result of a delete by prefix",
            """{"message":"Deleted.","count":42,"next":null}""",
            ("message", Text("Description of the result")),
            ("count", new OpenApiSchema
            {
                Type = JsonSchemaType.Integer,
                Description =
                "Number of keys that this request deleted, or counted in a dry run"
            }),
            ("next", new OpenApiSchema
            {
                Type = JsonSchemaType.String | JsonSchemaType.Null,
                Description =
                "If not null, more keys may remain: send the request again with this value as 'after'"
            })),
        [Batch] = Object(
            "Independent operations on keys",
            $$"""{"operations":[{"get":"cart"},{"put":"stock/tea","value":{{AnyValue}},"clock":"{{SomeClock}}"},{"create":"orders/17","value":{{AnyValue}},"ifNoneMatch":"*"},{"delete":"offer"}]}""",
            ("operations", new OpenApiSchema
            {
                Type = JsonSchemaType.Array,
                Items = new OpenApiSchema
                {
                    Type = JsonSchemaType.Object,
                    Description =
                "One operation. Set one of 'get', 'create', 'put' and 'delete' to the key. "
                + "The other properties work like the options of a single-key request"
                }
            })),
        [BatchResults] = Object(
            "The results, in the order of the operations",
            $$"""{"results":[{"status":200,"value":[{{AnyValue}}],"clock":"{{SomeClock}}","etag":"\"Vd9vBq4p2sYdJ0Xr5n1tQw\""},{"status":404,"type":"urn:daprdynamo:problem:not-found","detail":"The key has no value."}]}""",
            ("results", new OpenApiSchema
            {
                Type = JsonSchemaType.Array,
                Items = new OpenApiSchema
                {
                    Type = JsonSchemaType.Object,
                    Description =
                "One result. 'status' is the HTTP status that the equivalent single request would return. "
                + "A successful result also has 'value', 'clock' and 'etag', where applicable. A failed result has 'type' and 'detail'"
                }
            })),
        [Health] = Object(
            "Health of the server and the results of its checks",
            """{"status":"ready","checks":{"node":{"status":"healthy","description":""}}}""",
            ("status", Text("live, ready or not ready")),
            ("checks", new OpenApiSchema
            {
                Type = JsonSchemaType.Object,
                AdditionalProperties = new OpenApiSchema
                {
                    Type = JsonSchemaType.Object,
                    Properties = Members(("status", Text(
                    "healthy, degraded or unhealthy")), ("description", Text("The reason for the status")))
                },
            })),
    };

    private static OpenApiSchema End => new()
    {
        Type = JsonSchemaType.String,
        Format = "date-time",
        Description =
        "The time when the key's last value expires. Absent if any of the values never expires"
    };

    private static OpenApiSchema Object(string description, string example, params (string Name, OpenApiSchema Schema)[] members) => new()
    {
        Type = JsonSchemaType.Object,
        Description = description,
        Required = members.Select(member => member.Name).ToHashSet(),
        Properties = Members(members),
        Examples = [JsonNode.Parse(example)!],
    };

    private static Dictionary<string, IOpenApiSchema> Members(params (string Name, OpenApiSchema Schema)[] members) =>
        members.ToDictionary(member => member.Name, IOpenApiSchema (member) => member.Schema, StringComparer.Ordinal);

    private static OpenApiSchema Text(string description) => new() { Type = JsonSchemaType.String, Description = description };
}
