using System.Text.Json.Nodes;
using DaprDynamo.ServiceDefaults.Health;
using Microsoft.OpenApi;

namespace DaprDynamo.HttpApi.Docs;

/// <summary>The OpenAPI description of the liveness and readiness endpoints.</summary>
internal static class HealthDescription
{
    private const string Tag = "Health";

    internal static IReadOnlyList<ApiOperation> Operations { get; } =
    [
        new(HttpMethod.Get, HealthExtensions.LivePath, "getLiveness", Tag, "Check whether the process is alive")
        {
            AllowsAnonymous = true,
            Responses = [new(200, "The process is alive", ApiSchemas.Health)],
        },
        new(HttpMethod.Get, HealthExtensions.ReadyPath, "getReadiness", Tag, "Check whether the server is ready for requests")
        {
            AllowsAnonymous = true,
            Parameters =
            [
                new(
                    HealthExtensions.Majority, "With 'true', a node is not ready on the minority side of a network partition. Nodes only",
                    ApiParameter.CreateFlagSchema()),
            ],
            Responses =
            [
                new(200, "All checks passed", ApiSchemas.Health),
                new(400, "The parameter is invalid", ApiSchemas.Health),
                new(503, "At least one check failed", ApiSchemas.Health),
            ],
        },
    ];

    internal static OpenApiSchema CreateSchema() => new()
    {
        Type = JsonSchemaType.Object,
        Description = "Health of the server and the results of its checks",
        Required = new HashSet<string> { "status", "checks" },
        Properties = new Dictionary<string, IOpenApiSchema>
        {
            ["status"] = CreateStringSchema("live, ready or not ready"),
            ["checks"] = new OpenApiSchema { Type = JsonSchemaType.Object, AdditionalProperties = CreateCheckSchema() },
        },
        Examples = [JsonNode.Parse("""{"status":"ready","checks":{"node":{"status":"healthy","description":""}}}""")!],
    };

    private static OpenApiSchema CreateCheckSchema() => new()
    {
        Type = JsonSchemaType.Object,
        Properties = new Dictionary<string, IOpenApiSchema>
        {
            ["status"] = CreateStringSchema("healthy, degraded or unhealthy"),
            ["description"] = CreateStringSchema("The reason for the status"),
        },
    };

    private static OpenApiSchema CreateStringSchema(string description) =>
        new() { Type = JsonSchemaType.String, Description = description };
}
