using System.Text.Json.Nodes;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Kubernetes;

/// <summary>Tests that the tokens stay out of the manifest, which a rollback applies again, and that no upgrade loses them.</summary>
[Trait("Tier", "Release")]
public sealed class ChartTokenTests
{
    private const string Hook = "helm.sh/hook";
    private const string Policy = "helm.sh/resource-policy";

    [Fact]
    public async Task Installation_creates_all_tokens_outside_the_manifest()
    {
        var manifest = await RenderedChart.RenderWithOptionsAsync("--kube-version", "1.35", "--no-hooks");
        var secret = Assert.Single((await RenderedChart.RenderAsync()).All("Secret"));

        Assert.Empty(manifest.All("Secret"));
        Assert.Equal(("pre-install,pre-upgrade", "keep"), (AnnotationOf(secret, Hook), AnnotationOf(secret, Policy)));
        Assert.Equal(["api-token", "cluster-token", "metrics-token", "portal-token"], DataOf(secret).Keys.Order());
        Assert.Distinct(DataOf(secret).Values);
    }

    [Fact]
    public async Task Upgrade_does_not_render_a_secret_that_Helm_keeps() => Assert.Empty(await UpgradeAsync(Existing(isKept: true)));

    /// <summary>Helm deletes a resource that leaves the manifest, unless the resource in the cluster is marked.</summary>
    [Fact]
    public async Task Upgrade_is_refused_while_Helm_could_delete_the_secret()
    {
        await using var api = await KubernetesApi.StartAsync("RRR", Existing(isKept: false));
        using var folder = new TempFolder();
        var options = await KubernetesApi.CreateUpgradeOptionsAsync(api, folder);

        var (exitCode, output) = await RenderedChart.HelmAsync(
            ["template", RenderedChart.Release, RenderedChart.Folder, "--namespace", RenderedChart.Namespace, "--no-hooks", .. options]);

        Assert.NotEqual(0, exitCode);
        Assert.Contains($"{Policy}=keep", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Upgrade_adds_a_missing_token_and_preserves_everything_else()
    {
        var existing = Existing(isKept: true);

        var secret = Assert.Single(await UpgradeAsync(existing, "--set", "tokens.metrics=true"));

        Assert.Equal(("pre-install,pre-upgrade", "keep"), (AnnotationOf(secret, Hook), AnnotationOf(secret, Policy)));
        Assert.NotEmpty(DataOf(secret)["metrics-token"]);
        Assert.Equal(DataOf(existing), DataOf(secret).Where(entry => entry.Key != "metrics-token").ToDictionary());
        Assert.Equal(("on-call", "shop"), (AnnotationOf(secret, "owner"), (string?)secret["metadata"]!["labels"]!["team"]));
    }

    private static JsonNode Existing(bool isKept) => JsonNode.Parse($$"""
        {
          "apiVersion": "v1", "kind": "Secret",
          "metadata": {
            "labels": { "team": "shop" }, "annotations": { "owner": "on-call" {{(isKept ? $", \"{Policy}\": \"keep\"" : "")}} }
          },
          "data": { "api-token": "YXBp", "cluster-token": "1234", "portal-token": "cG9ydGFs", "clients.json": "e30=" }
        }
        """)!;

    private static async Task<IReadOnlyList<JsonNode>> UpgradeAsync(JsonNode secret, params string[] options)
    {
        await using var api = await KubernetesApi.StartAsync("RRR", secret);
        using var folder = new TempFolder();
        var chart = await RenderedChart.RenderWithOptionsAsync([.. await KubernetesApi.CreateUpgradeOptionsAsync(api, folder), .. options]);
        return chart.All("Secret");
    }

    private static string? AnnotationOf(JsonNode secret, string name) => (string?)secret["metadata"]!["annotations"]?[name];

    private static Dictionary<string, string> DataOf(JsonNode secret) =>
        secret["data"]!.AsObject().ToDictionary(entry => entry.Key, entry => entry.Value!.ToString());
}
