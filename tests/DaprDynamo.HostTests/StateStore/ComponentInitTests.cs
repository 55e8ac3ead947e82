using System.Diagnostics;
using System.Net;
using System.Runtime.Versioning;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.StateStore.Components;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Grpc.Core;
using Xunit;
using static DaprDynamo.HostTests.StateStore.FakeSidecar;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>How the state store checks, shares and persists the settings that sidecars send.</summary>
[UnsupportedOSPlatform("windows")]
[Collection(StateStoreFixture.Collection)]
public sealed class ComponentInitTests(StateStoreFixture cluster) : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly string _key = NewKey();

    private ComponentsFile SavedFile => new(_folder.Path);

    [Fact]
    public async Task Init_fails_with_the_cause_if_a_setting_is_wrong()
    {
        await using var store = await TestStateStore.StartAsync(_folder.Path);
        using var sidecar = store.Connect();

        await AssertInitFailsAsync(sidecar.Grpc.InitAsync(new()).ResponseAsync, StatusCode.InvalidArgument, "'nodes'");
        await AssertInitFailsAsync(sidecar.InitAsync(new Uri(cluster.NodeAddress, "/wrong")), StatusCode.Unavailable, "Check 'nodes'");

        await AssertFailsAsync(sidecar.GetAsync(_key), 500, "no settings for the component 'statestore'");
    }

    [Fact]
    public async Task Restarted_state_store_serves_without_Init_from_a_private_file()
    {
        await InitAndStopAsync(cluster.NodeAddress);

        await using var store = await TestStateStore.StartAsync(_folder.Path);
        using var sidecar = store.Connect();

        Assert.Equal("1", await sidecar.ReadAsync(_key));
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(SavedFile.FullPath));
        Assert.Equal([store.SocketPath], Directory.GetFiles(_folder.Path));
    }

    [Fact]
    public async Task Deleting_the_settings_of_a_run_keeps_those_of_earlier_runs()
    {
        await InitAndStopAsync(cluster.NodeAddress);
        await using var store = await TestStateStore.StartAsync(_folder.Path);
        using var sidecar = store.Connect("other");
        await sidecar.InitAsync(cluster.NodeAddress);

        await store.StopAndDeleteSettingsAsync();

        Assert.Equal("statestore", Assert.Single(SavedFile.Read()).Name);
    }

    [Fact]
    public async Task Deleting_the_settings_of_a_run_also_deletes_invalid_ones()
    {
        Needs.Unix("Dapr's pluggable components use Unix sockets");
        SavedFile.Write([new("statestore", new("not a URL", ApiToken: null), Sidecars: [])]);
        await using var store = await TestStateStore.StartAsync(_folder.Path);

        await store.StopAndDeleteSettingsAsync();

        Assert.False(File.Exists(SavedFile.FullPath));
    }

    [Fact]
    public async Task Settings_in_a_folder_of_another_user_are_rejected_even_by_root()
    {
        Needs.LinuxRoot("it gives a folder to another user");
        await InitAndStopAsync(cluster.NodeAddress);
        await using var chown = ChildProcess.StartProgram("chown", "chown", ["65534", ".daprdynamo"], _folder.Path);
        Assert.Equal(0, await chown.WaitForExitAsync());

        var failure = await Assert.ThrowsAsync<StartupFailureException>(() => TestStateStore.StartAsync(_folder.Path));

        Assert.Contains($"{SavedFile.FullPath}. Its folder belongs to another user.", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Startup_with_saved_settings_sends_no_request_that_could_delay_the_socket()
    {
        await InitAndStopAsync(cluster.NodeAddress);
        var requests = 0;
        using var handler = new StubHandler(_ =>
        {
            Interlocked.Increment(ref requests);
            return new(HttpStatusCode.ServiceUnavailable);
        });

        await using var store = await TestStateStore.StartAsync(_folder.Path, handler);
        using var sidecar = store.Connect();
        await sidecar.Grpc.PingAsync(new());

        Assert.Equal(0, requests);
    }

    [Theory]
    [InlineData("")]
    [InlineData("[null]")]
    [InlineData("""[{"name":"statestore"}]""")]
    [InlineData("""[{"name":"a","settings":{"nodes":"a","apiToken":null},"sidecars":[],"members":{"clusterId":"c","nodes":[null]}}]""")]
    public async Task Corrupt_settings_are_reported_and_repaired_by_the_next_Init(string contents)
    {
        Needs.Unix("Dapr's pluggable components use Unix sockets");
        SavedFile.Write([]);
        await File.WriteAllTextAsync(SavedFile.FullPath, contents);

        await using var store = await TestStateStore.StartAsync(_folder.Path);
        using var sidecar = store.Connect();

        await AssertFailsAsync(sidecar.GetAsync(_key), 500, "Restart the sidecar");
        await Poll.UntilAsync(() => store.Output.Contains("is corrupt"), store.Output.ToString);
        await sidecar.InitAsync(cluster.NodeAddress);
        Assert.Single(SavedFile.Read());
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Name_in_use_keeps_its_cluster_until_its_last_sidecar_has_gone()
    {
        await using var otherNode = await TestNode.StartAsync();
        await otherNode.WaitUntilReadyAsync();
        await using var store = await TestStateStore.StartAsync(_folder.Path);
        using var first = store.Connect();
        using var second = store.Connect();
        using var otherName = store.Connect("other");
        await first.InitAsync(cluster.NodeAddress);
        await first.SetAsync(_key, "1");

        await AssertInitFailsAsync(second.InitAsync(otherNode.Address), StatusCode.AlreadyExists, "belong to another cluster. Rename");
        await otherName.InitAsync(otherNode.Address);
        await second.InitAsync(cluster.NodeAddress);

        Assert.Equal(("1", "1", null), (await first.ReadAsync(_key), await second.ReadAsync(_key), await otherName.ReadAsync(_key)));
        first.Dispose();
        await Poll.ForValueAsync(
            async () => await Record.ExceptionAsync(() => second.InitAsync(otherNode.Address)),
            failure => failure is null,
            "The name is still in use.");
        Assert.Null(await second.ReadAsync(_key));
    }

    [Fact]
    public async Task Name_is_in_use_while_its_sidecar_runs_even_without_a_connection()
    {
        await using var otherNode = await TestNode.StartAsync();
        await InitAndStopAsync(cluster.NodeAddress);
        var saved = Assert.Single(SavedFile.Read());
        Assert.Equal(Environment.ProcessId, Assert.Single(saved.Sidecars).Id);

        // This process waits for input. It stands in for an idle sidecar that initialized the component.
        using var idle = Process.Start(new ProcessStartInfo("cat") { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        await idle.StandardInput.WriteLineAsync("running");
        Assert.Equal("running", await idle.StandardOutput.ReadLineAsync());
        SavedFile.Write([saved with { Sidecars = [new(idle.Id, idle.ProcessName)] }]);
        await using var store = await TestStateStore.StartAsync(_folder.Path);
        using var sidecar = store.Connect();

        await AssertInitFailsAsync(sidecar.InitAsync(otherNode.Address), StatusCode.AlreadyExists, $"process {idle.Id}");

        idle.StandardInput.Close();
        await idle.WaitForExitAsync();
        await sidecar.InitAsync(otherNode.Address);
    }

    [Fact]
    public async Task New_token_replaces_the_old_one_for_all_sidecars_once_the_nodes_require_it()
    {
        await using var nodes = await TestCluster.StartAsync(1, new Dictionary<string, string?> { ["Dynamo:ApiToken"] = "old-secret" });
        var address = nodes[1].Address;
        await using var store = await TestStateStore.StartAsync(_folder.Path);
        using var first = store.Connect();
        using var second = store.Connect();
        await AssertInitFailsAsync(first.InitAsync(address), StatusCode.InvalidArgument, "requires a token");
        await first.InitAsync(address, "old-secret");
        await AssertInitFailsAsync(second.InitAsync(address, "new-secret"), StatusCode.InvalidArgument, "rejected 'apiToken'");
        await first.SetAsync(_key, "1");

        // During an outage, only the settings that worked earlier are accepted.
        await nodes.StopAsync("node-1");
        await AssertInitFailsAsync(second.InitAsync(address, "new-secret"), StatusCode.Unavailable, "No DaprDynamo node responds");
        await second.InitAsync(address, "old-secret");

        await nodes.RestartAsync("node-1", settings: new Dictionary<string, string?> { ["Dynamo:ApiToken"] = "new-secret" });
        await nodes.WaitForStableRingAsync();
        await AssertFailsAsync(first.SetAsync(_key, "2"), 500, "rejected the component's 'apiToken'");
        await second.InitAsync(address, "new-secret");

        await first.SetAsync(_key, "2");
        Assert.Equal("new-secret", Assert.Single(SavedFile.Read()).Settings.ApiToken);
        Assert.False(store.Output.Contains("secret"), store.Output.ToString());
    }

    public void Dispose() => _folder.Dispose();

    private async Task InitAndStopAsync(Uri node)
    {
        await using var store = await TestStateStore.StartAsync(_folder.Path);
        using var sidecar = store.Connect();
        await sidecar.InitAsync(node);
        await sidecar.SetAsync(_key, "1");
    }
}
