using System.Text.Json.Nodes;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Kubernetes;

/// <summary>
/// Tests the parts of the chart that make upgrades and restarts safe: probes, immutable fields and the check before a rollout.
/// </summary>
[Trait("Tier", "Release")]
public sealed class ChartUpgradeTests
{
    private const string Name = $"{RenderedChart.Release}-daprdynamo";
    private const string Live = "/healthz/live";

    [Theory]
    [InlineData("Direct", Name, "/healthz/ready", "RollingUpdate")]
    [InlineData("Dapr", $"{Name}-0", Live, "OnDelete")]
    public async Task Peer_DNS_and_the_startup_and_liveness_probes_do_not_depend_on_readiness(
        string transport, string name, string readiness, string strategy)
    {
        var chart = await RenderedChart.RenderAsync($"nodes.transport={transport}", "dapr.enabled=true");
        var set = chart.One("StatefulSet", name);
        var pod = new Pod(chart, set, $"{name}-0");

        Assert.True((bool)chart.One("Service", (string)set["spec"]!["serviceName"]!)["spec"]!["publishNotReadyAddresses"]!);
        Assert.Equal(Live, (string?)pod.Annotations["dapr.io/app-health-check-path"]);
        Assert.Equal((Live, Live), (pod.Probe("startupProbe").Path, pod.Probe("livenessProbe").Path));
        // Check that the update strategy matches the readiness probe. Automatic rolling updates are safe only if the probe checks that the
        // node is ready, and not just that it is alive.
        Assert.Equal((readiness, strategy), (pod.Probe("readinessProbe").Path, (string?)set["spec"]!["updateStrategy"]!["type"]));
    }

    [Fact]
    public async Task Readiness_probe_and_preStop_hook_keep_node_restarts_30_seconds_apart()
    {
        var chart = await RenderedChart.RenderAsync();
        var node = chart.One("StatefulSet", Name)["spec"]!["template"]!["spec"]!["containers"]![0]!;
        var probe = node["readinessProbe"]!;

        var untilPodIsReady = ((int)probe["successThreshold"]! - 1) * (int)probe["periodSeconds"]!;
        var untilNextNodeStops = (int)node["lifecycle"]!["preStop"]!["sleep"]!["seconds"]!;

        Assert.Equal((10, 20), (untilPodIsReady, untilNextNodeStops));
    }

    /// <summary>
    /// Compares the chart's immutable fields with the released ones, because Kubernetes rejects an upgrade that changes one of them.
    /// </summary>
    [Theory]
    [InlineData("Direct", Name, "")]
    [InlineData("Dapr", $"{Name}-1", $""", "node": "{Name}-1" """)]
    public async Task Immutable_Kubernetes_fields_are_unchanged_since_the_released_chart(string transport, string name, string ownLabel)
    {
        var chart = await RenderedChart.RenderAsync($"nodes.transport={transport}", "nodes.podLabels.team=a", "portal.podLabels.team=a");
        var set = chart.One("StatefulSet", name)["spec"]!;

        Assert.Equal(("Parallel", $"{Name}-nodes"), ((string?)set["podManagementPolicy"], (string?)set["serviceName"]));
        AssertJson($$"""{ {{Labels("node")}} {{ownLabel}} }""", set["selector"]!["matchLabels"]);
        AssertJson($$"""{ {{Labels("portal")}} }""", chart.One("Deployment", $"{Name}-portal")["spec"]!["selector"]!["matchLabels"]);
        AssertJson(
            $$"""
            [{
              "metadata": { "name": "home", "labels": { {{Labels("node")}} } },
              "spec": { "accessModes": ["ReadWriteOnce"], "resources": { "requests": { "storage": "8Gi" } } }
            }]
            """,
            set["volumeClaimTemplates"]);

        static string Labels(string component) => $"""
            "app.kubernetes.io/name": "daprdynamo", "app.kubernetes.io/instance": "store", "app.kubernetes.io/component": "{component}"
            """;
    }

    /// <summary>
    /// Renders the chart without the values that were added since the last release, because <c>helm upgrade --reuse-values</c> does not add
    /// a newer chart's defaults.
    /// </summary>
    [Fact]
    public async Task Upgrade_with_reuse_values_renders_the_same_workloads_as_a_new_install()
    {
        string[] added =
        [
            "enabled", "serviceAccount", "nodes.image", "nodes.podLabels", "nodes.skipUpgradeCheckForRevision", "portal.image",
            "portal.podLabels", "nodes.confirmScaleDownTo",
        ];

        var current = await RenderedChart.RenderAsync("dapr.enabled=true");
        var reused = await RenderedChart.RenderAsync(["dapr.enabled=true", .. added.Select(value => $"{value}=null")]);

        AssertJson(current.One("StatefulSet", Name).ToJsonString(), reused.One("StatefulSet", Name));
        AssertJson(current.One("Deployment", $"{Name}-portal").ToJsonString(), reused.One("Deployment", $"{Name}-portal"));
    }

    [Theory]
    [InlineData("URR", $"Not ready: {Name}-0. A rollout would also stop {Name}-1")]
    [InlineData("RTR", $"Not ready: {Name}-1. A rollout would also stop {Name}-2")]
    [InlineData("-UR", $"Not ready: {Name}-0, {Name}-1. A rollout would also stop {Name}-2")]
    public async Task Upgrade_fails_if_it_would_stop_a_node_while_another_is_not_ready(string pods, string message)
    {
        var (exitCode, output) = await UpgradeAsync(pods, "nodes.count=3");

        Assert.NotEqual(0, exitCode);
        Assert.Contains(message, output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("RRRR", "nodes.count=3", 3)]
    [InlineData("RRRUR", "nodes.count=3", 3)]
    [InlineData("RRRU", "nodes.count=3", 3)]
    [InlineData("RRR-", "nodes.count=3", 3)]
    [InlineData("UUUU", "nodes.count=3", 3)]
    [InlineData("RRRU", "nodes.count=3,nodes.transport=Dapr", 3)]
    [InlineData("RRRR", "nodes.count=3,nodes.skipUpgradeCheckForRevision=1", 3)]
    [InlineData("RRRR", "nodes.count=3,nodes.confirmScaleDownTo=4", 3)]
    [InlineData("RRR", "nodes.count=4,nodes.confirmScaleDownTo=3", 0)]
    public async Task Count_changes_only_with_a_matching_confirmation(string pods, string values, int confirmation)
    {
        var advice = $"nodes.confirmScaleDownTo={confirmation}";

        var refused = await UpgradeAsync(pods, values);
        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains(advice, refused.Output, StringComparison.Ordinal);

        var confirmed = await UpgradeAsync(pods, $"{values},{advice}");
        Assert.True(confirmed.ExitCode == 0, confirmed.Output);
    }

    [Theory]
    [InlineData(null, "++")]
    [InlineData("nodes.env=null", "+-")]
    [InlineData("nodes.settings.PeerTlsOnly=false", "++false")]
    [InlineData("nodes.settings.PeerTlsOnly=true", "++true")]
    public async Task Values_of_the_README_give_TLS_to_a_new_installation_or_in_three_rounds(string? change, string expected)
    {
        using var folder = new TempFolder();
        var values = Path.Combine(folder.Path, "values.yaml");
        var example = MarkdownPage.At("dapr/kubernetes/README.md").Blocks
            .Single(block => block.Code.Contains("Peer", StringComparison.Ordinal));
        await File.WriteAllTextAsync(values, example.Code);
        string[] changes = change is null ? [] : ["--set", change];

        var chart = await RenderedChart.RenderWithOptionsAsync(["--kube-version", "1.35", "--values", values, .. changes]);

        var pod = new Pod(chart, chart.One("StatefulSet", Name), $"{Name}-0");
        string[] settings = ["Dynamo__PeerAuthority", "Kestrel__Endpoints__Peer__Certificate__Path"];
        var presence = string.Concat(settings.Select(setting => pod.Environment.ContainsKey(setting) ? '+' : '-'));
        Assert.Equal(expected, presence + pod.Environment.GetValueOrDefault("Dynamo__PeerTlsOnly"));
    }

    [Fact]
    public async Task Values_of_the_README_for_Argo_CD_render_no_secret_and_never_differ()
    {
        using var folder = new TempFolder();
        var values = Path.Combine(folder.Path, "values.yaml");
        var example = MarkdownPage.At("dapr/kubernetes/README.md").Blocks
            .Single(block => block.Code.Contains("existingSecret:", StringComparison.Ordinal));
        await File.WriteAllTextAsync(values, example.Code);
        string[] render = ["template", RenderedChart.Release, RenderedChart.Folder, "--kube-version", "1.35", "--values", values];

        var (_, first) = await RenderedChart.HelmAsync(render);

        Assert.Equal((0, first), await RenderedChart.HelmAsync(render));
        Assert.DoesNotContain("kind: Secret", first, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("RRR", "nodes.transport=Dapr")]
    [InlineData("RRR", "nodes.count=5")]
    [InlineData("RRU", "image.tag=corrects-a-failed-rollout")]
    [InlineData("UUU", "image.tag=corrects-a-failed-installation")]
    [InlineData("URR", "nodes.skipUpgradeCheckForRevision=1")]
    public async Task Upgrade_proceeds_if_it_is_safe_or_forced(string pods, string value)
    {
        var (exitCode, output) = await UpgradeAsync(pods, value);

        Assert.True(exitCode == 0, output);
    }

    /// <summary>
    /// Checks that <c>skipUpgradeCheckForRevision</c> skips the pre-upgrade check only for the Helm revision that it names, because Helm
    /// carries values over to later upgrades. The test names revision 7, and <c>helm template</c> always renders revision 1.
    /// </summary>
    [Fact]
    public async Task Pre_upgrade_check_runs_if_it_was_disabled_only_for_another_Helm_revision()
    {
        var (exitCode, output) = await UpgradeAsync("URR", "nodes.skipUpgradeCheckForRevision=7");

        Assert.NotEqual(0, exitCode);
        Assert.Contains("add --set nodes.skipUpgradeCheckForRevision=1.", output, StringComparison.Ordinal);
    }

    private static async Task<(int ExitCode, string Output)> UpgradeAsync(string pods, string value)
    {
        await using var api = await KubernetesApi.StartAsync(pods);
        using var folder = new TempFolder();
        var options = await KubernetesApi.CreateUpgradeOptionsAsync(api, folder);
        return await RenderedChart.HelmAsync(
            ["template", RenderedChart.Release, RenderedChart.Folder, "--namespace", RenderedChart.Namespace, "--set", value, .. options]);
    }

    private static void AssertJson(string expected, JsonNode? actual) =>
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), actual), $"Expected {expected}\nbut found {actual}");
}
