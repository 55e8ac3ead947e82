using DaprDynamo.ServiceDefaults.Health;

namespace DaprDynamo.ServiceDefaults.Docs;

/// <summary>What the OpenAPI documents say of a host's health.</summary>
internal static class HealthDescription
{
    private const string Tag = "Health";

    internal static IReadOnlyList<ApiOperation> Operations { get; } =
    [
        new(HttpMethod.Get, HealthExtensions.LivePath, "getLiveness", Tag, "Check whether the process is alive")
        {
            IsOpen = true,
            Answers = [new(200, "The process is alive", ApiSchemas.Health)],
        },
        new(HttpMethod.Get, HealthExtensions.ReadyPath, "getReadiness", Tag, "Check whether the server is ready for requests")
        {
            IsOpen = true,
            Answers = [new(200, "All checks passed", ApiSchemas.Health), new(503, "At least one check failed", ApiSchemas.Health)],
        },
    ];
}
