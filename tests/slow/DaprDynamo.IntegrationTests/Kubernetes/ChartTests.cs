using System.Text.Json.Nodes;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.Node;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Clients;
using Xunit;

namespace DaprDynamo.IntegrationTests.Kubernetes;

/// <summary>Checks the Kubernetes resources that the Helm chart renders for different values.</summary>
public sealed class ChartTests
{
    private const string Name = $"{RenderedChart.Release}-daprdynamo";
    private const string DisableSecretStore = "dapr.io/disable-builtin-k8s-secret-store";
    private const string Clients = """{"Dynamo": {"Clients": {"cart": {"Tokens": ["cart"], "Write": ["cart||"]}}}}""";

    [Fact]
    public async Task Chart_passes_lint_and_uses_the_product_version_as_image_tag()
    {
        var (exitCode, output) = await RenderedChart.HelmAsync("lint", "--strict", RenderedChart.Folder);
        Assert.True(exitCode == 0, output);

        var chart = await RenderedChart.RenderAsync("image.registry=registry.test/team");
        Assert.Equal(
            $"registry.test/team/daprdynamo-node:{NodeHost.Version}",
            (string?)PodSpecOf(chart.One("StatefulSet", Name))["containers"]![0]!["image"]);
    }

    [Theory]
    [InlineData("Direct", 1)]
    [InlineData("Dapr", 4)]
    [Trait("Tier", "Release")]
    public async Task Pods_have_a_restricted_security_context_and_each_node_has_its_own_app_id(string transport, int sets)
    {
        var chart = await RenderedChart.RenderAsync(
            $"nodes.transport={transport}", "nodes.count=4", "dapr.enabled=true", "networkPolicy.enabled=true");

        var workloads = chart.All("StatefulSet").Concat(chart.All("Deployment")).ToList();
        Assert.Equal(sets + 1, workloads.Count);
        Assert.All(workloads, workload =>
        {
            var pod = PodSpecOf(workload);
            Assert.True((bool)pod["securityContext"]!["runAsNonRoot"]!);
            Assert.Equal("RuntimeDefault", (string?)pod["securityContext"]!["seccompProfile"]!["type"]);
            var container = pod["containers"]![0]!["securityContext"]!;
            Assert.True((bool)container["readOnlyRootFilesystem"]!);
            Assert.False((bool)container["allowPrivilegeEscalation"]!);
            Assert.Equal("ALL", (string?)container["capabilities"]!["drop"]![0]);
        });
        // Dapr finds the pods of an app ID through their StatefulSet's selector, so each app ID needs a distinct selector.
        var nodes = chart.All("StatefulSet");
        Assert.Equal(sets, nodes.Select(AppIdOf).Distinct().Count());
        Assert.Equal(sets, nodes.Select(set => set["spec"]!["selector"]!.ToJsonString()).Distinct().Count());
        // Applications reach any node through the app ID that equals the chart's full name, so exactly one resource must have it.
        Assert.Single(
            workloads.Select(AppIdOf).Concat(chart.All("HTTPEndpoint").Select(endpoint => (string?)endpoint["metadata"]!["name"])), Name);
    }

    [Theory]
    [InlineData("nodes.count=5", null, 3)]
    [InlineData("nodes.count=1", "IfNoneFound", 1)]
    [Trait("Tier", "Release")]
    public async Task Empty_pods_need_a_majority_of_named_seeds_to_create_a_cluster(string value, string? creation, int namedCount)
    {
        var chart = await RenderedChart.RenderAsync(value);

        var variables = new Pod(chart, chart.One("StatefulSet", Name), $"{Name}-0").Environment;

        var seeds = variables.Where(variable => variable.Key.StartsWith("Dynamo__Seeds__", StringComparison.Ordinal));
        Assert.Equal(creation, variables.GetValueOrDefault("Dynamo__CreateCluster"));
        Assert.Equal(namedCount, seeds.Count(seed => seed.Value.Contains('=', StringComparison.Ordinal)));
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Backup_job_runs_a_valid_command_and_may_reach_the_nodes()
    {
        var chart = await RenderedChart.RenderAsync(
            "backup.enabled=true", "backup.existingClaim=backups", "backup.arguments={--rate=2000,--allow-degraded}",
            "networkPolicy.enabled=true", "networkPolicy.clients[0].podSelector.matchLabels.app=shop");

        var pod = chart.One("CronJob", $"{Name}-backup")["spec"]!["jobTemplate"]!["spec"]!["template"]!;
        var container = pod["spec"]!["containers"]![0]!;
        string[] arguments = [.. container["args"]!.AsArray().Select(argument => (string)argument!)];
        var variables = container["env"]!.AsArray().ToDictionary(variable => (string)variable!["name"]!);
        var addresses = ((string)variables[ClusterConnectionSettings.AddressVariable]!["value"]!).Split(',');
        var clients = chart.One("NetworkPolicy", Name)["spec"]!["ingress"]![1]!["from"]!.AsArray();

        Assert.Equal(["backup", "/backups/$(JOB_NAME).backup", "--rate=2000", "--allow-degraded"], arguments);
        Assert.Empty(ToolRun.CreateCommandTree().Parse(arguments).Errors);
        Assert.Equal($"daprdynamo-tool:{NodeHost.Version}", (string?)container["image"]);
        Assert.Equal(["JOB_NAME", ClusterConnectionSettings.AddressVariable, ClusterConnectionSettings.ApiTokenVariable], variables.Keys);
        Assert.Equal($"http://{Name}.shop.svc:5081", addresses[0]);
        Assert.Equal("backups", (string?)pod["spec"]!["volumes"]![0]!["persistentVolumeClaim"]!["claimName"]);
        Assert.Contains(clients, client => JsonNode.DeepEquals(client!["podSelector"]!["matchLabels"], pod["metadata"]!["labels"]));
        Assert.Empty((await RenderedChart.RenderAsync()).All("CronJob"));
    }

    [Theory]
    [InlineData("1.34", "", null)]
    [InlineData("1.35", "", "zone-eu-1a")]
    [InlineData("1.35", "rack-1", "rack-1")]
    [Trait("Tier", "Release")]
    public async Task Zone_comes_from_the_topology_label_unless_it_is_configured(string kubernetes, string value, string? zone)
    {
        var chart = await RenderedChart.RenderForAsync(kubernetes, $"nodes.zone={value}");

        var environment = new Pod(chart, chart.One("StatefulSet", Name), $"{Name}-0", "eu-1a").Environment;

        Assert.Equal(zone, environment.GetValueOrDefault("Dynamo__Zone"));
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Node_settings_become_environment_variables_but_setting_NodeId_is_rejected()
    {
        var chart = await RenderedChart.RenderAsync(
            "nodes.settings.MaxHints=2000000", "nodes.settings.ClusterName=carts", "tokens.anonymousClients=true");
        var environment = new Pod(chart, chart.One("StatefulSet", Name), $"{Name}-0").Environment;
        Assert.Equal(
            ("2000000", "carts", "true"),
            (environment["Dynamo__MaxHints"], environment["Dynamo__ClusterName"], environment["Dynamo__AllowAnonymous"]));
        Assert.DoesNotContain("Dynamo__ApiToken", environment.Keys);

        var (exitCode, output) = await RenderedChart.HelmAsync(
            "template", RenderedChart.Release, RenderedChart.Folder, "--set", "nodes.settings.NodeId=mine");
        Assert.NotEqual(0, exitCode);
        Assert.Contains("NodeId cannot be set in settings", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("tokens.metrics=true", true)]
    [InlineData("tokens.metrics=false", false)]
    [Trait("Tier", "Release")]
    public async Task Nodes_and_portal_share_a_metrics_token_when_it_is_enabled(string value, bool hasToken)
    {
        var chart = await RenderedChart.RenderAsync(value);
        var node = new Pod(chart, chart.One("StatefulSet", Name), $"{Name}-0").Environment;
        var portal = new Pod(chart, Assert.Single(chart.All("Deployment")), $"{Name}-portal").Environment;

        var token = node.GetValueOrDefault("Dynamo__MetricsToken");

        Assert.Equal(hasToken, token is { Length: 40 });
        Assert.Equal(token, portal.GetValueOrDefault("Portal__MetricsToken"));
        Assert.NotEqual(node["Dynamo__ClusterToken"], token);
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Node_and_portal_start_from_the_mounted_secret_with_all_optional_keys()
    {
        var chart = await RenderedChart.RenderAsync(
            "tokens.reload=true", "tokens.metrics=true", "portal.settings.Oidc:Authority=http://127.0.0.1:9",
            "portal.settings.Oidc:ClientId=portal", "portal.settings.Oidc:Viewers:0=staff");
        using var nodeSecrets = Mount(chart.One("StatefulSet", Name), "Dynamo");
        using var portalSecrets = Mount(chart.All("Deployment")[0], "Portal");
        var oidc = new Pod(chart, chart.All("Deployment")[0], "portal").Environment
            .Where(variable => variable.Key.StartsWith("Portal__Oidc", StringComparison.Ordinal))
            .Select(variable => $"--{variable.Key.Replace("__", ":", StringComparison.Ordinal)}={variable.Value}");

        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:SecretsPath"] = nodeSecrets.Path });
        await using var portal = await TestPortal.StartAsync([$"--Portal:SecretsPath={portalSecrets.Path}", .. oidc]);

        Assert.Equal(7, await CountTokensAsync(node.Address, "accepted-cluster-token"));
        Assert.Equal(4, await CountTokensAsync(portal.Address, "accepted-portal-token"));

        // Projects each key as Kubernetes would. A token's value is its key.
        SecretsFolder Mount(JsonNode workload, string section)
        {
            var pod = PodSpecOf(workload);
            var variables = new Pod(chart, workload, "pod").Environment;
            Assert.DoesNotContain(variables.Keys, name => name.EndsWith("Token", StringComparison.Ordinal));
            var mount = pod["containers"]![0]!["volumeMounts"]!.AsArray()
                .Single(each => (string?)each!["mountPath"] == variables[$"{section}__SecretsPath"])!;
            var volume = pod["volumes"]!.AsArray().Single(each => (string?)each!["name"] == (string?)mount["name"])!;
            var items = volume["projected"]!["sources"]!.AsArray().SelectMany(source => source!["secret"]!["items"]!.AsArray());
            return new(items.Select(item => ((string)item!["path"]!, ContentOf((string)item["key"]!))));
        }

        static string? ContentOf(string key) => key switch
        {
            "Dynamo__Clients.json" => Clients,
            "clients.json" => "{}",
            _ => key,
        };

        static async Task<int> CountTokensAsync(Uri host, string token)
        {
            using var http = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", token) } };
            return JsonNode.Parse(await http.GetStringAsync(new Uri(host, "/admin/tokens")))!["tokens"]!.AsArray().Count;
        }
    }

    [Theory]
    [InlineData("dapr.enabled=true", false, 1)]
    [InlineData("nodes.transport=Dapr", false, 4)]
    [InlineData("nodes.transport=Dapr", true, 4)]
    [Trait("Tier", "Release")]
    public async Task Sidecar_secret_store_is_disabled_if_no_service_account_token_is_mounted(string mode, bool hasToken, int sidecars)
    {
        var chart = await RenderedChart.RenderAsync(mode, $"serviceAccount.automountToken={(hasToken ? "true" : "false")}");

        var workloads = chart.All("StatefulSet").Concat(chart.All("Deployment")).Where(workload => AppIdOf(workload) is not null).ToList();
        Assert.Equal(sidecars, workloads.Count);
        Assert.All(workloads, workload =>
        {
            Assert.Equal(hasToken, (bool)PodSpecOf(workload)["automountServiceAccountToken"]!);
            Assert.Equal(hasToken ? null : "true", (string?)MetadataOf(workload)["annotations"]![DisableSecretStore]);
        });
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task User_annotation_overrides_the_default_of_the_chart()
    {
        var (exitCode, output) = await RenderedChart.HelmAsync(
            "template", RenderedChart.Release, RenderedChart.Folder, "--set", "dapr.enabled=true",
            "--set-string", $"dapr.annotations.{DisableSecretStore.Replace(".", @"\.", StringComparison.Ordinal)}=yes");

        Assert.True(exitCode == 0, output);
        var line = Assert.Single(output.Split('\n'), line => line.Contains(DisableSecretStore, StringComparison.Ordinal));
        Assert.Contains("yes", line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("StatefulSet", "nodes")]
    [InlineData("Deployment", "portal")]
    [Trait("Tier", "Release")]
    public async Task Pods_get_the_configured_labels_image_repository_and_service_account(string kind, string section)
    {
        var chart = await RenderedChart.RenderAsync(
            $"{section}.podLabels.team=shop", $"{section}.image.repository=team/store", "image.registry=registry.test", "image.tag=latest",
            "serviceAccount.create=true", "serviceAccount.annotations.role=reader");

        var workload = Assert.Single(chart.All(kind));
        Assert.Equal("shop", (string?)MetadataOf(workload)["labels"]!["team"]);
        Assert.Equal("registry.test/team/store:latest", (string?)PodSpecOf(workload)["containers"]![0]!["image"]);
        var account = chart.One("ServiceAccount", (string)PodSpecOf(workload)["serviceAccountName"]!);
        Assert.Equal("reader", (string?)account["metadata"]!["annotations"]!["role"]);
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Existing_service_account_is_used_and_not_created()
    {
        var chart = await RenderedChart.RenderAsync("serviceAccount.name=existing");

        Assert.Equal("existing", (string?)PodSpecOf(chart.One("StatefulSet", Name))["serviceAccountName"]);
        Assert.Empty(chart.All("ServiceAccount"));
    }

    [Theory]
    [InlineData("enabled=false", "only works in a parent chart")]
    [InlineData("backup.enabled=true", "requires backup.existingClaim")]
    [InlineData("backup.enabled=true,backup.existingClaim=a,backup.s3.url=s3://b", "not both")]
    [InlineData("backup.enabled=true,backup.existingClaim=a,backup.s3.region=b", "require backup.s3.url")]
    [InlineData("backup.enabled=true,backup.s3.url=s3://b,backup.s3.kmsKey=k", "requires backup.s3.encryption")]
    [InlineData("serviceAccount.annotations.role=reader", "requires serviceAccount.create=true")]
    [InlineData(@"nodes.podLabels.app\.kubernetes\.io/name=other", "podLabels cannot set app.kubernetes.io/name")]
    [Trait("Tier", "Release")]
    public async Task Helm_value_that_cannot_take_effect_is_rejected_with_a_message(string value, string message)
    {
        var (exitCode, output) = await RenderedChart.HelmAsync("template", RenderedChart.Release, RenderedChart.Folder, "--set", value);

        Assert.NotEqual(0, exitCode);
        Assert.Contains(message, output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("true", true)]
    [InlineData("false", false)]
    [Trait("Tier", "Release")]
    public async Task Parent_chart_includes_the_chart_only_if_it_is_enabled(string enabled, bool isIncluded)
    {
        using var parent = new TempFolder();
        await File.WriteAllTextAsync(Path.Combine(parent.Path, "Chart.yaml"), """
            apiVersion: v2
            name: shop
            version: 1.0.0
            dependencies: [{name: daprdynamo, version: "*", condition: daprdynamo.enabled}]
            """);
        var packed = await RenderedChart.HelmAsync("package", RenderedChart.Folder, "--destination", Path.Combine(parent.Path, "charts"));
        Assert.True(packed.ExitCode == 0, packed.Output);

        var (exitCode, output) = await RenderedChart.HelmAsync("template", "shop", parent.Path, "--set", $"daprdynamo.enabled={enabled}");

        Assert.True(exitCode == 0, output);
        Assert.Equal(isIncluded, output.Contains("kind: StatefulSet", StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Chart_renders_valid_names_and_YAML_values_as_a_subchart_with_a_camel_case_alias()
    {
        using var parent = new TempFolder();
        await File.WriteAllTextAsync(Path.Combine(parent.Path, "Chart.yaml"), """
            apiVersion: v2
            name: shop
            version: 1.0.0
            dependencies: [{name: daprdynamo, version: "*", alias: cartStore}]
            """);
        await File.WriteAllTextAsync(
            Path.Combine(parent.Path, "values.yaml"), "cartStore: {nodes: {settings: {MaxHints: 2000000, RequestTimeoutMs: 1.5}}}");
        var packed = await RenderedChart.HelmAsync("package", RenderedChart.Folder, "--destination", Path.Combine(parent.Path, "charts"));
        Assert.True(packed.ExitCode == 0, packed.Output);

        // Name the release "no", which YAML would read as false if the chart left it unquoted.
        var (exitCode, output) = await RenderedChart.HelmAsync("template", "no", parent.Path);

        Assert.True(exitCode == 0, output);
        Assert.Contains("serviceName: no-cartstore-nodes", output, StringComparison.Ordinal);
        Assert.DoesNotMatch("instance: (no|false)", output);
        Assert.Contains("value: \"2000000\"", output, StringComparison.Ordinal);
        // The chart must pass the fractional value 1.5 on unchanged, so that the node can reject it with a message, instead of truncating
        // it silently.
        Assert.Contains("value: \"1.5\"", output, StringComparison.Ordinal);
    }

    private static JsonNode MetadataOf(JsonNode workload) => workload["spec"]!["template"]!["metadata"]!;

    private static JsonNode PodSpecOf(JsonNode workload) => workload["spec"]!["template"]!["spec"]!;

    private static string? AppIdOf(JsonNode workload) => (string?)MetadataOf(workload)["annotations"]!["dapr.io/app-id"];
}
