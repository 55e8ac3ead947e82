using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using DaprDynamo.Core.Ring;
using DaprDynamo.Dapr;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Transport.Configuration;
using DaprDynamo.Transport.Discovery;
using Xunit;

namespace DaprDynamo.HostTests.Dapr;

/// <summary>Checks that the Dapr and Tye YAML files use only documented fields and are consistent with each other.</summary>
public class DaprFilesTests
{
    /// <summary>The YAML path of the setting with the URL at which a node serves clients directly, without Dapr.</summary>
    private const string ClientAddressKey = "env.ASPNETCORE_URLS";

    /// <summary>The environment variable in which Dapr passes the port at which the sidecar calls the application.</summary>
    private const string AppPortVariable = "APP_PORT";

    private static readonly string[] ConfigurationKeys =
    [
        "apiVersion", "kind", "metadata.name",
        "spec.nameResolution.component",
        "spec.nameResolution.configuration.client.address",
        "spec.nameResolution.configuration.selfRegister",
        "spec.nameResolution.configuration.selfDeregister",
        "spec.nameResolution.configuration.useCache",
        "spec.nameResolution.configuration.daprPortMetaKey",
        "spec.nameResolution.configuration.tags[]",
        "spec.nameResolution.configuration.checks[].name",
        "spec.nameResolution.configuration.checks[].checkID",
        "spec.nameResolution.configuration.checks[].interval",
        "spec.nameResolution.configuration.checks[].timeout",
        "spec.nameResolution.configuration.checks[].http",
        "spec.nameResolution.configuration.checks[].tcp",
        "spec.nameResolution.configuration.checks[].deregisterCriticalServiceAfter",
        "spec.metric.http.increasedCardinality",
        "spec.mtls.enabled",
        "spec.accessControl.defaultAction", "spec.accessControl.trustDomain",
        "spec.accessControl.policies[].appId", "spec.accessControl.policies[].defaultAction", "spec.accessControl.policies[].trustDomain",
        "spec.accessControl.policies[].namespace",
        "spec.accessControl.policies[].operations[].name", "spec.accessControl.policies[].operations[].httpVerb[]",
        "spec.accessControl.policies[].operations[].action",
    ];

    private static readonly string[] RunKeys =
    [
        "version", "common.resourcesPaths[]", "common.apiListenAddresses", "common.configFilePath", "common.env.*",
        "common.placementHostAddress", "common.schedulerHostAddress", "apps[].placementHostAddress", "apps[].schedulerHostAddress",
        "apps[].appID", "apps[].appDirPath", "apps[].configFilePath", "apps[].appPort", "apps[].appProtocol", "apps[].daprHTTPPort",
        "apps[].daprGRPCPort", "apps[].daprInternalGRPCPort",
        "apps[].metricsPort", "apps[].enableAppHealthCheck", "apps[].appHealthCheckPath", "apps[].maxBodySize", "apps[].readBufferSize",
        "apps[].command[]", "apps[].env.*", "apps[].resourcesPaths[]", "apps[].runtimePath",
    ];

    private static readonly string[] ResiliencyKeys =
    [
        "apiVersion", "kind", "metadata.name",
        "spec.policies.retries.*.policy", "spec.policies.retries.*.duration", "spec.policies.retries.*.maxRetries",
        // Allow a retry policy for an app, but no timeout policy: a Dapr 1.17 sidecar crashes if a client disconnects during a call that
        // has a timeout policy.
        "spec.targets.apps.*.retry",
    ];

    private static readonly string[] ComponentKeys =
        [
            "apiVersion", "kind", "metadata.name", "spec.type", "spec.version", "spec.ignoreErrors", "spec.metadata[].name",
            "spec.metadata[].value",
        ];

    private static readonly string[] TyeKeys =
    [
        "name", "extensions[].name", "extensions[].components-path", "extensions[].log-level", "extensions[].services.*.app-protocol",
        "services[].name", "services[].project", "services[].args", "services[].bindings[].name", "services[].bindings[].protocol",
        "services[].bindings[].port",
        "services[].env[].name", "services[].env[].value",
    ];

    public static TheoryData<string> RunFiles => ["dapr/dapr.yaml", "dapr/dapr.consul.yaml"];

    [Theory]
    [InlineData("dapr/config.yaml", "Configuration")]
    [InlineData("dapr/config.consul.yaml", "Configuration")]
    [InlineData("dapr/config.mdns.yaml", "Configuration")]
    [InlineData("dapr/config.portal.yaml", "Configuration")]
    [InlineData("dapr/dapr.yaml", null)]
    [InlineData("dapr/dapr.consul.yaml", null)]
    [InlineData("dapr/dapr.cart.yaml", null)]
    [InlineData("dapr/state-store/statestore.yaml", "Component")]
    [InlineData("components/resiliency.yaml", "Resiliency")]
    [InlineData("dapr/secrets/secrets.yaml", "Component")]
    [InlineData("tye.yaml", null)]
    public void Dapr_and_Tye_YAML_files_use_only_documented_fields(string path, string? kind)
    {
        var allowedKeys = kind switch
        {
            "Configuration" => ConfigurationKeys,
            "Resiliency" => ResiliencyKeys,
            "Component" => ComponentKeys,
            _ => path == "tye.yaml" ? TyeKeys : RunKeys,
        };
        var file = YamlFile.Read(path);

        Assert.All(file.Scalars().Keys, key => Assert.Contains(allowedKeys, pattern => Matches(pattern, key)));
        if (kind is not null)
        {
            Assert.Equal(("dapr.io/v1alpha1", kind), (file["apiVersion"], file["kind"]));
        }
    }

    /// <summary>
    /// The configuration must keep its structure when its environment variables are unset, because Dapr Sentry, the certificate authority,
    /// reads the same file without them.
    /// </summary>
    [Theory]
    [InlineData("dapr/config.yaml")]
    [InlineData("dapr/config.consul.yaml")]
    public void Dapr_YAML_file_has_the_same_keys_when_its_environment_variables_are_unset(string path) =>
        Assert.Equal(YamlFile.Read(path).Scalars().Keys, YamlFile.Read(path, text => Regex.Replace(text, @"\$\{\w+\}", "")).Scalars().Keys);

    [Theory]
    [MemberData(nameof(RunFiles))]
    public void Apps_have_unique_ports_and_existing_paths(string path)
    {
        var run = YamlFile.Read(path);
        var apps = run.Items("apps");
        var ports = apps
            .SelectMany(app =>
                (string[])[app["appPort"], app["daprHTTPPort"], app["daprGRPCPort"], app["daprInternalGRPCPort"], app["metricsPort"]])
            .Select(port => int.Parse(port, CultureInfo.InvariantCulture))
            .Concat(NodesOf(apps).Select(node => new Uri(node[ClientAddressKey]).Port))
            .ToList();

        Assert.Equal([.. NodeIds, "portal"], apps.Select(app => app["appID"]));
        Assert.Equal(ports.Count, ports.Distinct().Count());

        // All ports must be below 32768, where Linux's ephemeral ports begin. Otherwise, an outgoing connection could take a port before
        // the sidecar binds it.
        Assert.All(ports, port => Assert.InRange(port, 1024, 32767));
        Assert.True(Directory.Exists(Path.Combine(run.Folder, run["common.resourcesPaths[0]"])));
        Assert.All(apps, app =>
        {
            Assert.True(File.Exists(ConfigurationPathOf(run, app)), ConfigurationPathOf(run, app));
            Assert.True(NodeId.IsValid(app["appID"]));
            Assert.Equal(["dotnet", "run", "--project"], Enumerable.Range(0, 3).Select(index => app[$"command[{index}]"]));
            Assert.Single(Directory.GetFiles(Path.Combine(run.Folder, app["appDirPath"], app["command[3]"]), "*proj"));

            // Every app uses the launcher, because concurrent builds in one folder would conflict.
            var program = app["appID"] == "portal" ? "Portal" : "Node";
            Assert.Equal(("dapr/launcher", $"--property:Program={program}"), (app["command[3]"], app["command[4]"]));
            Assert.Equal(("true", "/healthz/live"), (app["enableAppHealthCheck"], app["appHealthCheckPath"]));
        });
    }

    /// <summary>
    /// Sidecars must call nodes over HTTP/2, because links between nodes are gRPC calls. Other apps stay on HTTP/1.1, because a port
    /// without TLS cannot serve both protocols.
    /// </summary>
    [Theory]
    [MemberData(nameof(RunFiles))]
    public void Sidecars_call_nodes_over_HTTP2_and_the_portal_over_HTTP1(string path)
    {
        var apps = YamlFile.Read(path).Items("apps");

        Assert.All(NodesOf(apps), node => Assert.Equal("h2c", node["appProtocol"]));
        Assert.DoesNotContain("appProtocol", PortalOf(apps).Keys);
    }

    /// <summary>Sidecars listen on loopback only, and call the portal at a different port than the one that serves its pages.</summary>
    [Theory]
    [MemberData(nameof(RunFiles))]
    public void Sidecars_accept_no_calls_from_other_machines(string path)
    {
        var run = YamlFile.Read(path);
        var portal = PortalOf(run.Items("apps"));

        Assert.Equal("127.0.0.1", run["common.apiListenAddresses"]);
        Assert.NotEqual(
            new Uri(portal.Values.Single(argument => argument.StartsWith("http://", StringComparison.Ordinal))).Port,
            int.Parse(portal["appPort"], CultureInfo.InvariantCulture));
    }

    [Theory]
    [MemberData(nameof(RunFiles))]
    public void Sidecar_size_limits_allow_the_largest_message_between_nodes(
        string path) => Assert.All(YamlFile.Read(path).Items("apps"), app =>
    {
        Assert.Equal($"{new TransportOptions().MaxBodySizeBytes / 1024 / 1024}Mi", app["maxBodySize"]);
        Assert.Equal("64Ki", app["readBufferSize"]);
    });

    [Theory]
    [MemberData(nameof(RunFiles))]
    public void Every_environment_variable_in_a_Dapr_run_file_names_an_existing_setting(string path)
    {
        var settings = YamlFile.Read(path).ScalarsUnder("common.env");

        Assert.Equal("Dapr", settings["Dynamo__Transport"]);
        Assert.All(settings.Keys, AssertIsSetting);
        Assert.All(
            PortalOf(YamlFile.Read(path).Items("apps")).Keys.Where(key => key.StartsWith("env.", StringComparison.Ordinal)),
            key => AssertIsSetting(key["env.".Length..]));
    }

    [Fact]
    public void Dapr_run_files_for_mDNS_and_Consul_differ_only_in_discovery_settings()
    {
        var mdns = YamlFile.Read("dapr/dapr.yaml");
        var consul = YamlFile.Read("dapr/dapr.consul.yaml");
        const string PortKey = "env.Dynamo__SidecarInternalPort";

        Assert.All(NodesOf(consul.Items("apps")), node => Assert.Equal(node["daprInternalGRPCPort"], node[PortKey]));
        Assert.Equal(
            mdns.Items("apps"),
            consul.Items("apps")
                .Select(app => app.Where(pair => pair.Key is not ("configFilePath" or PortKey)).ToDictionary(StringComparer.Ordinal)));
        // The portal needs its own configuration: the nodes' configuration would register it in Consul as a storage node.
        var portal = YamlFile.Read(ConfigurationPathOf(consul, PortalOf(consul.Items("apps"))));
        Assert.Equal(
            ("consul", "false"), (portal["spec.nameResolution.component"], portal["spec.nameResolution.configuration.selfRegister"]));
        Assert.Equal("Consul", consul["common.env.Dynamo__Discovery"]);
        Assert.Equal("consul", YamlFile.Read("dapr/" + consul["common.configFilePath"])["spec.nameResolution.component"]);
        Assert.Equal("mdns", YamlFile.Read("dapr/" + mdns["common.configFilePath"])["spec.nameResolution.component"]);
        Assert.Equal(("node-1", "node-2"), (mdns["common.env.Dynamo__Seeds__0"], mdns["common.env.Dynamo__Seeds__1"]));
    }

    [Fact]
    public void Consul_configurations_differ_only_in_access_control()
    {
        var laptop = YamlFile.Read("dapr/config.consul.yaml");
        var hosts = YamlFile.Read("dapr/config.yaml");

        Assert.Equal(
            laptop.Scalars(),
            hosts.Scalars().Where(pair =>
                !pair.Key.StartsWith("spec.accessControl.", StringComparison.Ordinal)
                && !pair.Key.StartsWith("spec.mtls.", StringComparison.Ordinal)));

        // The access policies must come with mTLS. Without it, Dapr cannot identify callers and applies the default action to all of them.
        Assert.Equal(("true", "deny"), (hosts["spec.mtls.enabled"], hosts["spec.accessControl.defaultAction"]));
        Assert.All(
            hosts.Items("spec.accessControl.policies"),
            policy => Assert.Equal((hosts["spec.accessControl.trustDomain"], "default"), (policy["trustDomain"], policy["namespace"])));
        Assert.Equal(
            [
                .. YamlFile.Read("components/resiliency.yaml")
                .ScalarsUnder("spec.targets.apps").Keys.Select(key => key.Split('.')[0]).Distinct(),
                "portal",
            ],
            hosts.Items("spec.accessControl.policies")
                .Where(policy => policy["defaultAction"] == "allow")
                .Select(policy => policy["appId"]));
    }

    [Fact]
    public void Consul_configuration_has_tag_and_health_checks()
    {
        var consul = YamlFile.Read("dapr/config.consul.yaml").ScalarsUnder("spec.nameResolution.configuration");

        Assert.Equal(ConsulNode.Tag, consul["tags[0]"]);
        Assert.Equal(("true", "true", "true"), (consul["selfRegister"], consul["selfDeregister"], consul["useCache"]));
        Assert.Equal("http://127.0.0.1:${DAPR_HTTP_PORT}/v1.0/healthz/outbound", consul["checks[0].http"]);
        Assert.Equal("127.0.0.1:${APP_PORT}", consul["checks[1].tcp"]);

        // Check that only the sidecar's own health check can deregister the service from Consul. A sidecar registers only once, so if the
        // application's health check could deregister the service, it would stay unregistered after the application recovered.
        Assert.Equal("1m", consul["checks[0].deregisterCriticalServiceAfter"]);
        Assert.DoesNotContain("checks[1].deregisterCriticalServiceAfter", consul.Keys);
    }

    [Fact]
    public void Sidecars_do_not_retry_calls_to_nodes()
    {
        var resiliency = YamlFile.Read("components/resiliency.yaml");
        var targets = resiliency.ScalarsUnder("spec.targets.apps");

        Assert.Equal("0", resiliency["spec.policies.retries.never.maxRetries"]);
        Assert.All(NodesOf(YamlFile.Read("dapr/dapr.yaml").Items("apps")), app => Assert.Equal("never", targets[$"{app["appID"]}.retry"]));
    }

    [Fact]
    public void Tye_file_starts_the_same_apps_as_the_Dapr_run_file()
    {
        var tye = YamlFile.Read("tye.yaml");
        var apps = YamlFile.Read("dapr/dapr.yaml").Items("apps");

        Assert.Equal("dapr", tye["extensions[0].name"]);
        Assert.True(Directory.Exists(Path.Combine(tye.Folder, tye["extensions[0].components-path"])));
        Assert.Equal(
            apps.Select(app => (app["appID"], app["appPort"])),
            tye.Items("services").Select(service => (service["name"], service["bindings[0].port"])));
        Assert.All(NodesOf(apps), node =>
        {
            var service = tye.Items("services").Single(service => service["name"] == node["appID"]);
            Assert.Equal(node["appProtocol"], tye[$"extensions[0].services.{node["appID"]}.app-protocol"]);
            Assert.Equal(
                ($"--urls {node[ClientAddressKey]}", $"{new Uri(node[ClientAddressKey]).Port}"),
                (service["args"], service["bindings[1].port"]));
            Assert.Equal((AppPortVariable, node["appPort"]), (service["env[1].name"], service["env[1].value"]));
        });
        Assert.All(tye.Items("services"), service =>
        {
            Assert.True(File.Exists(Path.Combine(tye.Folder, service["project"])));
            Assert.Equal(
                service["name"] == "portal" ? ("Portal__Transport", "Dapr") : ("Dynamo__NodeId", service["name"]),
                (service["env[0].name"], service["env[0].value"]));
            Assert.All(
                service.Where(pair => Regex.IsMatch(pair.Key, @"^env\[\d+\]\.name$") && pair.Value != AppPortVariable),
                pair => AssertIsSetting(pair.Value));
        });
    }

    [Fact]
    public void Secret_store_component_matches_the_example_in_its_comment()
    {
        var store = YamlFile.Read("dapr/secrets/secrets.yaml");

        Assert.Contains(
            $"Dynamo__{SecretStore.StoreNameSetting}={store["metadata.name"]}",
            File.ReadAllText(Path.Combine(store.Folder, "secrets.yaml")),
            StringComparison.Ordinal);
        Assert.Equal("secretstores.local.file", store["spec.type"]);

        // The example must give the portal the same tokens as the nodes.
        var example = File.ReadLines(Path.Combine(store.Folder, "secrets.yaml"))
            .Single(line => line.StartsWith("#   {", StringComparison.Ordinal))[1..];
        using var secrets = JsonDocument.Parse(example);
        var node = secrets.RootElement.GetProperty("Dynamo");
        var portal = secrets.RootElement.GetProperty("Portal");
        Assert.All(node.EnumerateObject(), token => Assert.Equal(token.Value.GetString(), portal.GetProperty(token.Name).GetString()));
    }

    private static IEnumerable<string> NodeIds => Enumerable.Range(1, 5).Select(number => $"node-{number}");

    private static IEnumerable<IReadOnlyDictionary<string, string>> NodesOf(IEnumerable<IReadOnlyDictionary<string, string>> apps) =>
        apps.Where(app => app["appID"] != "portal");

    private static IReadOnlyDictionary<string, string> PortalOf(IEnumerable<IReadOnlyDictionary<string, string>> apps) =>
        apps.Single(app => app["appID"] == "portal");

    /// <summary>
    /// Resolves an app's configuration file as the Dapr CLI does: a per-app path is relative to the app's folder, and the common path is
    /// relative to the run file.
    /// </summary>
    private static string ConfigurationPathOf(YamlFile run, IReadOnlyDictionary<string, string> app) => Path.GetFullPath(
        app.TryGetValue("configFilePath", out var appPath)
            ? Path.Combine(run.Folder, app["appDirPath"], appPath)
            : Path.Combine(run.Folder, run["common.configFilePath"]));

    private static void AssertIsSetting(string variable)
    {
        var parts = variable.Split("__");
        Assert.NotNull((parts[0] == PortalOptions.Section ? typeof(PortalOptions) : typeof(NodeOptions)).GetProperty(parts[1]));
        Assert.Contains(parts[0], (string[])[PortalOptions.Section, NodeOptions.Section]);
    }

    private static bool Matches(string pattern, string key)
    {
        var expression = Regex.Escape(pattern)
            .Replace(@"\[]", @"\[\d+\]", StringComparison.Ordinal)
            .Replace(@"\*", @"[^.\[]+", StringComparison.Ordinal);
        return Regex.IsMatch(key, $"^{expression}$");
    }
}
