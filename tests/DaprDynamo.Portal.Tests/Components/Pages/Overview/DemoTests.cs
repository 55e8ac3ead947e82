using System.Collections.Concurrent;
using System.Net;
using System.Security.Claims;
using System.Text;
using System.Text.Json;
using Bunit;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Portal.Components.Pages.Overview;
using DaprDynamo.Portal.Nodes;
using DaprDynamo.TestKit.Snapshots;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Overview;

public sealed class DemoTests : PortalTestContext
{
    private static readonly ClaimsPrincipal Ada = new(new ClaimsIdentity([new Claim(ClaimTypes.Name, "ada")], "test"));

    private readonly FakeLocalCluster _local;

    public DemoTests()
        : this(new FakeLocalCluster())
    {
    }

    private DemoTests(FakeLocalCluster local)
        : base(services => services.AddSingleton<INodeStarter>(local).AddSingleton<INodeSwitch>(local)) => _local = local;

    [Fact]
    public async Task Demo_writes_its_keys_once_and_can_be_stopped()
    {
        Nodes.Respond = RespondWithSuccess;
        var demo = Services.GetRequiredService<Demo>();
        await demo.BeginAsync(Ada);
        await demo.BeginAsync(Ada);
        await Poll.UntilAsync(() => Nodes.Requests.Count > Demo.KeyCount, () => $"{Nodes.Requests.Count} requests.");
        await demo.StopAsync(Ada);
        await Poll.UntilAsync(() => !demo.State.IsRunning, () => $"The demo is still running. {demo.State}");
        Assert.Equal(Demo.KeyCount, Nodes.Requests.Count(sent => sent.StartsWith("POST /v1/", StringComparison.Ordinal)));
        Assert.Equal(
            ["ada: stop demo traffic: done", "ada: load 200 sample keys under demo/ and generate traffic: started"],
            await ReadAuditAsync());
    }

    [Fact]
    public async Task Sample_devices_match_the_filter_of_the_manual()
    {
        var filter = ValueFilter.Parse(
            "@.site == 'berlin' && @.online == false && @.battery < 20 && time(@.lastSeen) > time('2000-01-01T00:00:00Z')");
        ConcurrentBag<bool> matches = [];
        Nodes.Respond = async request =>
        {
            if (request.Method == HttpMethod.Post)
            {
                var value = JsonElement.Parse(await request.Content!.ReadAsStringAsync()).GetProperty("value");
                matches.Add(filter.Matches(Encoding.UTF8.GetBytes(value.GetRawText())));
            }

            return await RespondWithSuccess(request);
        };

        await Services.GetRequiredService<Demo>().BeginAsync(Ada);

        await Poll.UntilAsync(() => matches.Count == Demo.KeyCount, () => $"{matches.Count} keys were written.");
        Assert.Equal(4, matches.Count(isMatch => isMatch));
    }

    [Fact]
    public async Task Demo_stops_with_an_error_when_no_node_is_reachable()
    {
        var demo = Services.GetRequiredService<Demo>();
        await demo.BeginAsync(Ada);
        await Poll.UntilAsync(() => !demo.State.IsRunning, () => $"The demo is still running. {demo.State}");
        Assert.NotNull(demo.State.Error);
    }

    [Fact]
    public async Task Demo_creates_a_conflict_with_two_writes_after_one_read()
    {
        Nodes.Respond = RespondWithSuccess;
        await Services.GetRequiredService<Demo>().CreateSiblingsAsync(Ada);
        Assert.Equal(["POST", "GET", "PUT", "PUT"], Nodes.Requests.Select(sent => sent.Split(' ')[0]));
        Assert.Equal(["ada: create a conflict on key demo/cart/ada: done"], await ReadAuditAsync());
    }

    [Fact]
    public async Task Stopped_node_can_be_started_again()
    {
        var bar = Render<DemoBar>();
        await bar.PressAsync("Stop a node");
        Assert.Equal(["node-3"], _local.Stopped);
        await bar.PressAsync("Restart node-3");
        Assert.Empty(_local.Stopped);
        await bar.PressAsync("Add a node");
        Assert.Equal(
            ["operator: add node-4: started", "operator: restart node-3: done", "operator: stop node-3: done"], await ReadAuditAsync());
    }

    [Fact]
    public async Task Removed_node_is_not_offered_for_a_restart()
    {
        await _local.StopAsync("node-3", CancellationToken.None);
        Cluster.Update(cluster => cluster.With("node-3", member => member with { IsRemoved = true }));

        Assert.DoesNotContain("Restart", Render<DemoBar>().Markup, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Viewers_cannot_stop_a_node_from_the_demo_bar()
    {
        var bar = Render<DemoBar>();
        User.MayChange = false;
        await bar.PressAsync("Stop a node");
        Assert.Empty(_local.Stopped);
    }

    private static Task<HttpResponseMessage> RespondWithSuccess(HttpRequestMessage request) => Task.FromResult(FakeNodes.Json(
        new { message = "done", clock = "c", value = new[] { 1 } },
        request.Method == HttpMethod.Post ? HttpStatusCode.Created : HttpStatusCode.OK));

    /// <summary>A fake local cluster that records which nodes are stopped.</summary>
    private sealed class FakeLocalCluster : INodeStarter, INodeSwitch
    {
        private readonly List<string> _stopped = [];

        public IReadOnlyList<string> Stopped => _stopped;

        public IReadOnlyList<string> RunningNodeIdsAndAddresses => ["node-1=http://node-1", "node-2=http://node-2", "node-3=http://node-3"];

        public string NextId => "node-4";

        public Task<string> StartAsync(string? zone, CancellationToken cancellationToken) => Task.FromResult(NextId);

        public Task StopAsync(string nodeId, CancellationToken cancellationToken)
        {
            _stopped.Add(nodeId);
            return Task.CompletedTask;
        }

        public Task RestartAsync(string nodeId, CancellationToken cancellationToken)
        {
            _stopped.Remove(nodeId);
            return Task.CompletedTask;
        }
    }
}
