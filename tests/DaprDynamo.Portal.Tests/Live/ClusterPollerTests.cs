using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.Portal.Live.Rights;
using DaprDynamo.Portal.Polling;
using DaprDynamo.Portal.Tests.Components;
using DaprDynamo.Portal.Tests.Polling;
using DaprDynamo.TestKit.Fakes;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Snapshots;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class ClusterPollerTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly RightsReader _rights = new(new StubHandler(), new PortalOptions(), TimeProvider.System);

    public void Dispose()
    {
        _rights.Dispose();
        _folder.Dispose();
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Invalid_node_response_is_reported_and_polling_continues()
    {
        var healthy = TestSnapshots.Of(1);
        var members = healthy.Members!;
        var polls = 0;
        var polledAgain = new TaskCompletionSource();
        using var api = new DaprDynamoAdminClient(
            new FakeNode(_ =>
            {
                polls++;
                if (polls == 2)
                {
                    polledAgain.TrySetResult();
                }

                return members with { Members = [members.Members[0] with { Address = "nowhere" }] };
            }));
        var cluster = new LiveCluster();
        await using var running = await StartAsync(api, cluster, new TraceLog(), "http://n1:80");
        await polledAgain.Task.WithTimeoutAsync();
        Assert.Contains("failed to process", cluster.Current.Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Member_list_of_another_cluster_is_ignored()
    {
        var members = TestSnapshots.Of(1).Members! with { Formation = "ours", Trouble = "It waits for the others." };
        var polls = new Dictionary<string, int> { ["n1"] = 0, ["n2"] = 0 };
        using var api = new DaprDynamoAdminClient(
            new FakeNode(host =>
            {
                polls[host]++;
                var isReplaced = host == "n1" && polls[host] > 1;
                return isReplaced ? members with { Formation = "another", Trouble = null } : members;
            }));
        var cluster = new LiveCluster();
        await using var running = await StartAsync(api, cluster, new TraceLog(), "http://n1:80", "http://n2:80");
        await Poll.UntilAsync(() => polls["n2"] >= 3, () => $"Requests per node: {string.Join(", ", polls)}.");
        Assert.Equal("ours", cluster.Current.Members!.Formation);
    }

    [Fact]
    public async Task Buffered_failure_older_than_the_history_is_skipped_but_a_new_one_never_is()
    {
        var now = DateTimeOffset.UtcNow;
        var traces = new TraceLog();
        using var node = new EventSourceNode();
        node.Add("expired", now.AddHours(-25));
        node.Add("retained", now.AddHours(-23));
        using var api = new DaprDynamoAdminClient(node, timeout: TestTimeout.Max);

        await using var running = await StartAsync(api, new LiveCluster(), traces, "http://n1:80");
        await Poll.UntilAsync(() => traces.Current.Count > 0, () => "The backlog was not read.");
        node.Add("wrong clock", now.AddDays(-400));
        await Poll.UntilAsync(() => traces.Current.Count > 1, () => "The new event was not read.");

        Assert.Equal(["retained", "wrong clock"], traces.Current.Select(trace => trace.Request.Key));
    }

    [Fact]
    public void Equal_member_list_keeps_the_snapshot_so_that_the_hub_sends_nothing()
    {
        var cluster = TestSnapshots.Of(2) with { Members = Read("node-1") };

        Assert.True(ClusterPoller.IsUnchanged(cluster, Read("node-1")));
        Assert.False(ClusterPoller.IsUnchanged(cluster, Read("node-2")));

        static MembersResponse Read(string memberOfZone) => TestSnapshots.Of(2).Members! with
        {
            Zones = new() { SurvivesZoneLoss = false, Summary = "", Zones = [new("a", [memberOfZone], 0)] },
        };
    }

    [Fact]
    public async Task Rejected_token_is_named_and_is_not_called_an_outage_of_the_nodes()
    {
        using var nodes = new FakeNodes { Respond = _ => Task.FromResult(FakeNodes.Json(new { }, HttpStatusCode.Unauthorized)) };
        using var api = new DaprDynamoAdminClient(nodes, timeout: TestTimeout.Max);
        var cluster = new LiveCluster();

        await using var running = await StartAsync(api, cluster, new TraceLog(), "http://n1:80");

        await Poll.UntilAsync(() => cluster.Current.Error is not null, () => "No error was reported.");
        var health = ClusterHealth.Evaluate(cluster.Current, RecentErrors.None)!;
        Assert.Contains("Portal:ClusterToken", Assert.Single(health.Reasons).Text, StringComparison.Ordinal);
        Assert.Empty(health.Impacts);
    }

    [Fact]
    public async Task Rejected_Dapr_app_token_is_not_blamed_on_the_cluster_token()
    {
        var problem = new { type = ProblemTypes.Unauthorized, detail = "The request does not carry this application's APP_API_TOKEN." };
        using var nodes = new FakeNodes { Respond = _ => Task.FromResult(FakeNodes.Json(problem, HttpStatusCode.Unauthorized)) };
        using var api = new DaprDynamoAdminClient(nodes, timeout: TestTimeout.Max);
        var cluster = new LiveCluster();

        await using var running = await StartAsync(api, cluster, new TraceLog(), "http://n1:80");

        await Poll.UntilAsync(() => cluster.Current.Error is not null, () => "No error was reported.");
        Assert.Contains("APP_API_TOKEN", cluster.Current.Error, StringComparison.Ordinal);
    }

    private Task<RunningPolls> StartAsync(DaprDynamoAdminClient api, LiveCluster cluster, TraceLog traces, params string[] nodes) =>
        RunningPolls.StartAsync(CreateSources(api, cluster, traces, nodes));

    private IPollSource[] CreateSources(DaprDynamoAdminClient api, LiveCluster cluster, TraceLog traces, string[] nodes)
    {
        var options = new PortalOptions { Nodes = nodes, RememberNodes = false, DataDirectory = _folder.Path };
        var stores = new LiveStores(cluster, traces, new EventLog(), new ActivityLog());
        var known = new KnownNodesFile(options, TimeProvider.System, NullLogger<KnownNodesFile>.Instance);
        var file = new RightsFile(options, TimeProvider.System, NullLogger<RightsFile>.Instance);
        var scope = new ScopeTracker(new PortalTokens(options), _rights, file, stores.Cluster);
        return
        [
            new ClusterPoller(options, api, stores, known, scope, TimeProvider.System, NullLogger<ClusterPoller>.Instance),
            new NodeFeed(options, api, stores, TimeProvider.System),
        ];
    }

    private sealed class FakeNode(Func<string, MembersResponse> getMembers) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(
                request.RequestUri!.AbsolutePath == "/admin/members"
                    ? new HttpResponseMessage(HttpStatusCode.OK) { Content = JsonContent.Create(getMembers(request.RequestUri.Host)) }
                    : new HttpResponseMessage(HttpStatusCode.NotFound));
    }
}
