using DaprDynamo.HostTests.Dapr;
using DaprDynamo.StateStore.Configuration;
using Xunit;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>The metadata of a component file, and the files that the repository ships.</summary>
public sealed class ClusterSettingsTests
{
    [Theory]
    [InlineData("", "Set the metadata entry 'nodes'")]
    [InlineData("nodes= , ", "Set the metadata entry 'nodes'")]
    [InlineData("nodes=node-1", "'node-1' in 'nodes' is not an http or https URL")]
    [InlineData("nodes=localhost:5081", "is not an http or https URL")]
    [InlineData("nodes=http://a/ http://b/", "Separate several URLs with commas")]
    [InlineData("nodes=http://user:secret@a", "cannot have a user name")]
    [InlineData("nodes=http://user:secret,1@a", "cannot have a user name")]
    [InlineData("nodes=Endpoints=http://a:5081;Token=secret", "not a connection string")]
    [InlineData("nodes=http://a:5081/;Token=secret", "not a connection string")]
    [InlineData("nodes=http://a|token=secret", "'token' is unknown")]
    [InlineData("nodes=http://a|Nodes=http://b", "'Nodes' is set twice")]
    [InlineData("nodes=http://a|apiToken=secreté", "not ASCII")]
    [InlineData("nodes=http://a|initWaitSeconds=60s", "a whole number from 0 to 3600")]
    [InlineData("nodes=http://a|initWaitSeconds=3601", "a whole number from 0 to 3600")]
    [InlineData("nodes=http://a|workflowLayout=true", "must be 'packed' or 'unpacked'")]
    [InlineData("nodes=http://a|outboxTopic=orders", "'outboxTopic' is unknown")]
    public void Wrong_metadata_is_rejected_with_its_cause_and_without_secrets(string metadata, string expected)
    {
        var message = Assert.Throws<FormatException>(() => Parse(metadata)).Message;

        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", message, StringComparison.Ordinal);
    }

    [Fact]
    public void Spelling_order_and_the_sidecars_own_entries_do_not_change_the_settings() => Assert.Equal(
        new ClusterSettings("http://a:5081,https://b/store", "secret"),
        Parse("NODES=https://B:443/store/, http://a:5081|apitoken=secret\r\n|keyPrefix=none|actorStateStore=false|primaryEncryptionKey=k"));

    [Theory]
    [InlineData("actorStateStore=true")]
    [InlineData("outboxPublishPubsub=a|outboxPublishTopic=b|outboxPubsub=c|outboxDiscardWhenMissingState=true")]
    public void Entries_for_actors_and_the_outbox_do_not_change_the_settings(string entries) =>
        Assert.Equal(Parse("nodes=http://a"), Parse($"nodes=http://a|{entries}"));

    [Fact]
    public void Init_wait_is_opt_in_and_does_not_change_the_shared_settings()
    {
        var plain = ClusterSettings.Parse([new("nodes", "http://a")]);
        var waiting = ClusterSettings.Parse([new("nodes", "http://a"), new("initWaitSeconds", "60")]);

        Assert.Equal(TimeSpan.Zero, plain.InitWait);
        Assert.Equal(plain with { InitWait = TimeSpan.FromMinutes(1) }, waiting);
    }

    [Theory]
    [InlineData("/sidecar", "/injector", "/sidecar")]
    [InlineData("", "/injector", "/injector")]
    [InlineData(null, null, "/tmp/dapr-components-sockets")]
    public void Sockets_folder_comes_from_either_of_Daprs_variables(string? sidecar, string? injector, string expected)
    {
        var variables = new Dictionary<string, string?>
        {
            ["DAPR_COMPONENTS_SOCKETS_FOLDER"] = sidecar,
            ["DAPR_COMPONENT_SOCKETS_FOLDER"] = injector,
        };

        Assert.Equal(expected, StateStoreOptions.FindDefaultSocketsFolder(variables.GetValueOrDefault));
    }

    [Fact]
    public void Only_the_cart_sample_loads_the_component_file_which_names_the_local_cluster()
    {
        var run = YamlFile.Read("dapr/dapr.cart.yaml");
        var apps = run.Items("apps");
        var component = YamlFile.Read($"{apps[1]["resourcesPaths[0]"]}/statestore.yaml");

        var (settings, _, _, packsWorkflows) = ClusterSettings.Parse(
            component.Items("spec.metadata").Select(item => KeyValuePair.Create(item["name"], item["value"])));

        Assert.Equal(("state.daprdynamo", "http://127.0.0.1:5081,http://127.0.0.1:5082"), (component["spec.type"], settings.Nodes));
        Assert.True(packsWorkflows);

        // Without an appPort, the cluster and its sidecar would wait for each other after a crash.
        Assert.Contains("appPort", apps[0].Keys);
        Assert.True(File.Exists(Path.Combine(run.Folder, run["common.configFilePath"])));
        Assert.All(apps.Take(2), app => Assert.Single(Directory.GetFiles(Path.Combine(run.Folder, "..", app["command[3]"]), "*.csproj")));
        Assert.Equal(("components", "--state-store"), (apps[0]["resourcesPaths[0]"], apps[0]["command[5]"]));
        Assert.True(File.Exists(Path.Combine(YamlFile.RepositoryRoot, apps[1]["runtimePath"], ".dapr", "bin", "daprd")));
        Assert.DoesNotContain(
            Directory.GetFiles(Path.Combine(YamlFile.RepositoryRoot, "components")),
            file => File.ReadAllText(file).Contains("state.daprdynamo", StringComparison.Ordinal));
    }

    private static ClusterSettings Parse(string metadata) => ClusterSettings.Parse(
        metadata.Split('|', StringSplitOptions.RemoveEmptyEntries)
            .Select(entry => entry.Split('=', 2))
            .Select(parts => KeyValuePair.Create(parts[0], parts[1]))).Settings;
}
