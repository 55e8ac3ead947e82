using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.IntegrationTests.Kubernetes;

/// <summary>A fake Kubernetes API server with what Helm's <c>lookup</c> needs: discovery, and the pods of one StatefulSet.</summary>
internal static class KubernetesApi
{
    /// <summary>Starts the server on a free port.</summary>
    /// <param name="pods">One letter for each ordinal: <c>R</c> ready, <c>U</c> unready, <c>T</c> terminating, <c>-</c> missing.</param>
    internal static async Task<WebApplication> StartAsync(string pods)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var server = builder.Build();
        server.MapGet("/version", () => new { major = "1", minor = "35", gitVersion = "v1.35.0" });
        server.MapGet("/api", () => new { kind = "APIVersions", versions = (string[])["v1"] });
        server.MapGet("/apis", () => new { kind = "APIGroupList", groups = new[] { Group("apps"), Group("policy") } });
        server.MapGet("/api/v1", () => Resources("v1", "Pod", "Secret", "Service"));
        server.MapGet("/apis/apps/v1", () => Resources("apps/v1", "StatefulSet", "Deployment"));
        server.MapGet("/apis/policy/v1", () => Resources("policy/v1", "PodDisruptionBudget"));
        server.MapGet(
            $"/api/v1/namespaces/{RenderedChart.Namespace}/pods/{RenderedChart.Release}-daprdynamo-{{ordinal:int}}",
            (int ordinal) => ordinal < pods.Length && pods[ordinal] != '-' ? Results.Json(PodIn(pods[ordinal])) : Results.NotFound());
        await server.StartAsync();
        return server;
    }

    private static object Group(string name) => new { name, versions = new[] { new { groupVersion = $"{name}/v1", version = "v1" } } };

    private static object Resources(string groupVersion, params string[] kinds) => new
    {
        kind = "APIResourceList",
        groupVersion,
        resources = kinds.Select(kind => new { name = $"{kind.ToLowerInvariant()}s", kind, namespaced = true }),
    };

    private static object PodIn(char state) => new
    {
        apiVersion = "v1",
        kind = "Pod",
        metadata = new { deletionTimestamp = state == 'T' ? "2026-01-01T00:00:00Z" : null },
        status = new
        {
            conditions = new[] { new { type = "Initialized", status = "True" }, new { type = "Ready", status = $"{state != 'U'}" } },
        },
    };
}
