using System.Text.Json.Nodes;
using DaprDynamo.TestKit.Processes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.IntegrationTests.Kubernetes;

/// <summary>A fake Kubernetes API server with what Helm's <c>lookup</c> needs: discovery, the nodes and the tokens' secret.</summary>
internal static class KubernetesApi
{
    /// <summary>Starts the server on a free port.</summary>
    /// <param name="pods">One letter for each ordinal: <c>R</c> ready, <c>U</c> unready, <c>T</c> terminating, <c>-</c> missing.</param>
    /// <param name="secret">The tokens' secret; null if it does not exist.</param>
    internal static async Task<WebApplication> StartAsync(string pods, JsonNode? secret = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        var server = builder.Build();
        server.MapGet("/version", () => new { major = "1", minor = "35", gitVersion = "v1.35.0" });
        server.MapGet("/api", () => new { kind = "APIVersions", versions = (string[])["v1"] });
        object[] groups = [Group("apps"), Group("policy"), Group("dapr.io", "v1alpha1")];
        server.MapGet("/apis", () => new { kind = "APIGroupList", groups });
        server.MapGet("/apis/dapr.io/v1alpha1", () => Resources("dapr.io/v1alpha1", "HTTPEndpoint", "Resiliency"));
        server.MapGet("/api/v1", () => Resources("v1", "Pod", "Secret", "Service"));
        server.MapGet("/apis/apps/v1", () => Resources("apps/v1", "StatefulSet", "Deployment"));
        server.MapGet("/apis/policy/v1", () => Resources("policy/v1", "PodDisruptionBudget"));
        server.MapGet(
            $"/api/v1/namespaces/{RenderedChart.Namespace}/pods/{RenderedChart.Release}-daprdynamo-{{ordinal:int}}",
            (int ordinal) => ordinal < pods.Length && pods[ordinal] != '-' ? Results.Json(PodIn(pods[ordinal])) : Results.NotFound());
        server.MapGet(
            $"/api/v1/namespaces/{RenderedChart.Namespace}/secrets/{RenderedChart.Release}-daprdynamo-tokens",
            () => secret is null ? Results.NotFound() : Results.Json(secret));
        var sets = $"/apis/apps/v1/namespaces/{RenderedChart.Namespace}/statefulsets/{RenderedChart.Release}-daprdynamo";
        server.MapGet(sets, () => SetOf(pods.Length));
        server.MapGet($"{sets}-{{ordinal:int}}", (int ordinal) => ordinal < pods.Length ? Results.Json(SetOf(1)) : Results.NotFound());
        await server.StartAsync();
        return server;
    }

    /// <summary>Returns the options with which <c>helm template</c> renders an upgrade against the server.</summary>
    /// <param name="folder">Receives the kubeconfig file.</param>
    internal static async Task<string[]> CreateUpgradeOptionsAsync(WebApplication server, TempFolder folder)
    {
        var kubeconfig = Path.Combine(folder.Path, "kubeconfig");
        await File.WriteAllTextAsync(kubeconfig, $$$"""
            clusters: [{name: fake, cluster: {server: "{{{server.Urls.Single()}}}"}}]
            contexts: [{name: fake, context: {cluster: fake}}]
            current-context: fake
            """);
        return ["--is-upgrade", "--dry-run=server", "--disable-openapi-validation", "--kubeconfig", kubeconfig];
    }

    private static object Group(string name, string version = "v1") =>
        new { name, versions = new[] { new { groupVersion = $"{name}/{version}", version } } };

    private static object Resources(string groupVersion, params string[] kinds) => new
    {
        kind = "APIResourceList",
        groupVersion,
        resources = kinds.Select(kind => new { name = $"{kind.ToLowerInvariant()}s", kind, namespaced = true }),
    };

    private static object SetOf(int replicas) => new { apiVersion = "apps/v1", kind = "StatefulSet", spec = new { replicas } };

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
