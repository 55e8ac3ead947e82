using System.Text.Json.Nodes;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using Microsoft.OpenApi;

namespace DaprDynamo.HttpApi.Docs;

/// <summary>The OpenAPI schemas of patch documents, which have no C# record.</summary>
internal static class PatchSchemas
{
    private const string OperationName = "PatchOperation";
    private const string ExampleOperation = """{"op":"increment","path":"/count","value":1,"max":100}""";

    internal static void AddTo(OpenApiDocument document)
    {
        document.AddComponent(OperationName, CreateOperationSchema());
        document.AddComponent(ApiSchemas.JsonPatch, new OpenApiSchema
        {
            Type = JsonSchemaType.Array,
            Description = "A JSON Patch (RFC 6902). Its operations are applied in order.",
            Items = new OpenApiSchemaReference(OperationName, document),
            MaxItems = PatchApi.MaxOperations,
            Examples = [JsonNode.Parse($"[{ExampleOperation}]")!],
        });
        document.AddComponent(ApiSchemas.MergePatch, new OpenApiSchema
        {
            Description = "A JSON Merge Patch (RFC 7396). Objects are merged, null removes a member, and any other value replaces it.",
            Examples = [JsonNode.Parse("""{"city":"Oslo","phone":null}""")!],
        });
        document.AddComponent(ApiSchemas.PatchRequestBody, new OpenApiSchema
        {
            Type = JsonSchemaType.Object,
            Description = "A patch of either kind. Set exactly one property.",
            Properties = new Dictionary<string, IOpenApiSchema>
            {
                [KeyApiOptions.JsonPatch] = new OpenApiSchemaReference(ApiSchemas.JsonPatch, document),
                [KeyApiOptions.MergePatch] = Describe(type: null, "A JSON Merge Patch (RFC 7396)."),
            },
            Examples = [JsonNode.Parse("""{"mergePatch":{"city":"Oslo"}}""")!],
        });
    }

    private static OpenApiSchema CreateOperationSchema() => new()
    {
        Type = JsonSchemaType.Object,
        Description = "One operation of a JSON Patch.",
        Required = new HashSet<string> { "op", "path" },
        Properties = new Dictionary<string, IOpenApiSchema>
        {
            ["op"] = Describe(JsonSchemaType.String, "`add`, `remove`, `replace`, `move`, `copy`, `test` or `increment`."),
            ["path"] = Describe(JsonSchemaType.String, "A JSON Pointer (RFC 6901) to the target; empty for the whole value."),
            ["from"] = Describe(JsonSchemaType.String, "A JSON Pointer to the source of a move or a copy."),
            ["value"] = Describe(type: null, "The value to add, to put in place or to test for, or the amount of an increment."),

            // Without a type, generated clients can omit a bound. For a number, some would send 0.
            ["min"] = Describe(type: null, "A number: the lowest result that an increment may have."),
            ["max"] = Describe(type: null, "A number: the highest result that an increment may have."),
        },
        Examples = [JsonNode.Parse(ExampleOperation)!],
    };

    private static OpenApiSchema Describe(JsonSchemaType? type, string description) => new() { Type = type, Description = description };
}
