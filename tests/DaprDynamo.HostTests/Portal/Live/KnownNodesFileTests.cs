using System.Net;
using DaprDynamo.Client;
using DaprDynamo.HostTests.Portal.Access;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Live;

/// <summary>Tests that the portal persists the members' addresses and uses them to find the cluster after a restart.</summary>
public sealed class KnownNodesFileTests : IDisposable
{
    private static readonly NodeAddress First = new("node-1", new Uri("http://10.0.0.1:5081"));
    private static readonly NodeAddress Second = new("node-2", new Uri("http://10.0.0.2:5081"));

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Hanging_disk_blocks_no_caller_and_is_written_when_it_responds()
    {
        using var disk = new HangingLogger<KnownNodesFile>();
        var time = new FakeTimeProvider();
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "nodes.json"), "corrupt");
        var file = new KnownNodesFile(new PortalOptions { DataDirectory = _folder.Path }, time, disk);

        var read = file.ReadAsync(CancellationToken.None);
        await disk.Blocked.WithTimeoutAsync();
        time.Advance(DiskGate.StallTimeout);

        Assert.Empty(await read.WithTimeoutAsync());
        await file.WriteAsync([First], CancellationToken.None).WithTimeoutAsync();
        disk.Release();
        await Poll.UntilAsync(
            async () =>
            {
                await file.WriteAsync([First], CancellationToken.None);
                return (await CreateFile().ReadAsync(CancellationToken.None)).SequenceEqual([First]);
            },
            () => "The members were not saved.");
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Restarted_portal_uses_saved_members_when_its_configured_node_is_down()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        string[] arguments = [$"--Portal:Nodes:0={cluster[1].Address.GetLeftPart(UriPartial.Authority)}"];
        await using (var before = await TestPortal.StartAsync(arguments, _folder))
        {
            await before.WaitUntilReadyAsync();
        }

        await cluster.StopAsync("node-1");
        await using var portal = await TestPortal.StartAsync(arguments, _folder);
        await portal.WaitUntilReadyAsync();

        using var response = await cluster.Http.GetAsync(new Uri(portal.Address, "/v1/nothing?quorum=1"));
        Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
    }

    [Fact]
    public async Task Portal_without_reachable_nodes_is_not_ready()
    {
        await using var portal = await PortalUnderTest.StartAsync();

        using var ready = await portal.Http.GetAsync("/healthz/ready");
        using var live = await portal.Http.GetAsync("/healthz/live");

        Assert.Equal((HttpStatusCode.ServiceUnavailable, HttpStatusCode.OK), (ready.StatusCode, live.StatusCode));
    }

    [Fact]
    public async Task Writing_the_known_nodes_file_replaces_its_previous_list()
    {
        await CreateFile().WriteAsync([First, Second], CancellationToken.None);
        Assert.Equal([First, Second], await CreateFile().ReadAsync(CancellationToken.None));

        await CreateFile().WriteAsync([Second], CancellationToken.None);
        Assert.Equal([Second], await CreateFile().ReadAsync(CancellationToken.None));
    }

    [Fact]
    public async Task Saved_members_keep_their_cluster_ID()
    {
        NodeAddress[] members = [First with { ClusterId = "node-1-00ff" }, Second with { ClusterId = "node-1-00ff" }];

        await CreateFile().WriteAsync(members, CancellationToken.None);

        Assert.Equal(members, await CreateFile().ReadAsync(CancellationToken.None));
    }

    [Fact]
    public async Task Nodes_file_in_the_format_of_an_earlier_release_is_readable()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "nodes.json"), """{"node-1":"http://10.0.0.1:5081"}""");

        Assert.Equal([First], await CreateFile().ReadAsync(CancellationToken.None));
    }

    [Fact]
    public async Task No_file_is_written_when_RememberNodes_is_off()
    {
        await CreateFile(isEnabled: false).WriteAsync([First], CancellationToken.None);

        Assert.Empty(Directory.GetFiles(_folder.Path));
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("""{"node-1":"nowhere","node-2":null,"node-3":"ftp://x"}""")]
    public async Task Corrupt_nodes_file_is_ignored(string text)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "nodes.json"), text);

        Assert.Empty(await CreateFile().ReadAsync(CancellationToken.None));
    }

    private KnownNodesFile CreateFile(bool isEnabled = true) => new(
        new PortalOptions { DataDirectory = _folder.Path, RememberNodes = isEnabled }, TimeProvider.System,
        NullLogger<KnownNodesFile>.Instance);
}
