using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.Portal.Tests.Components;
using Xunit;

namespace DaprDynamo.Portal.Tests.Live;

public sealed class SafetyPollerTests : IDisposable
{
    private static readonly SafetyResponse Safe = new() { Verdict = SafetyVerdict.Safe, PartitionsAtRisk = [], Reasons = [] };

    private readonly FakeNodes _nodes = new() { Respond = RespondSafe };
    private readonly LiveCluster _cluster = new();
    private readonly DaprDynamoAdminClient _api;
    private readonly SafetyPoller _poller;

    public SafetyPollerTests()
    {
        _cluster.Update(_ => TestSnapshots.Of(3));
        _api = new DaprDynamoAdminClient(_nodes);
        _poller = new SafetyPoller(_cluster, _api);
    }

    public void Dispose()
    {
        _api.Dispose();
        _nodes.Dispose();
    }

    [Fact]
    public async Task Repeated_checks_are_the_cheap_kind_and_keep_equal_verdicts()
    {
        await PollAsync();
        var confirmed = _cluster.Current;
        await PollAsync();
        Assert.Equal(Enumerable.Repeat("GET /admin/ok-to-stop?check=stop", 6), _nodes.Requests);
        Assert.Equal(confirmed, _cluster.Current);
        Assert.Equal(SafetyLevel.Safe, DataSafety.Of(confirmed).Level);
    }

    [Fact]
    public async Task Verdict_that_arrives_after_a_change_does_not_count_and_is_requested_again()
    {
        var release = new TaskCompletionSource();
        _nodes.Respond = async request =>
        {
            await release.Task;
            return await RespondSafe(request);
        };
        var inputs = _poller.ListJobs().First().Inputs;
        var checks = PollAsync();
        _cluster.Update(cluster => cluster.With("node-2", member => member with { IsReady = true }));
        release.SetResult();
        await checks;
        Assert.Empty(_cluster.Current.GetCurrentSafety());
        Assert.NotEqual(inputs, _poller.ListJobs().First().Inputs);
        await PollAsync();
        Assert.Equal(3, _cluster.Current.GetCurrentSafety().Count);
    }

    [Theory]
    [InlineData(HttpStatusCode.NotFound, true)]
    [InlineData(HttpStatusCode.InternalServerError, false)]
    [InlineData(HttpStatusCode.OK, false)]
    public async Task Response_without_a_verdict_replaces_a_safe_one(HttpStatusCode status, bool isUnsupported)
    {
        await PollAsync();
        _nodes.Respond = _ => Task.FromResult(FakeNodes.Json(new { }, status));
        await PollAsync();
        var result = _cluster.Current.Safety["node-1"];
        Assert.Equal((SafetyVerdict.Unknown, isUnsupported), (result.Stop.Verdict, result.IsUnsupported));
    }

    [Fact]
    public async Task Old_node_is_asked_again_only_after_a_restart_or_an_upgrade()
    {
        _nodes.Respond = _ => Task.FromResult(new HttpResponseMessage(HttpStatusCode.NotFound));
        await PollAsync();
        _cluster.Update(cluster => cluster.With("node-2", member => member with { IsReady = true }));
        await PollAsync();
        Assert.Equal(3, _nodes.Requests.Count);
        Assert.Equal(3, _cluster.Current.GetCurrentSafety().Values.Count(result => result.IsUnsupported));

        _nodes.Respond = RespondSafe;
        _cluster.Update(cluster => cluster
            .With("node-1", node => node with { FeedSince = node.FeedSince.AddHours(1) })
            .With("node-2", node => node with { Stats = TestStats.Of(1) with { Version = "0.3.0" } }));
        await PollAsync();
        Assert.Equal(
            [SafetyVerdict.Safe, SafetyVerdict.Safe, SafetyVerdict.Unknown],
            _cluster.Current.Safety.Values.Select(result => result.Stop.Verdict));
    }

    [Fact]
    public async Task Verdict_of_a_former_member_is_discarded()
    {
        await PollAsync();
        _cluster.Update(cluster => cluster with { Nodes = cluster.Nodes.Remove("node-3") });
        await PollAsync();
        Assert.Equal(["node-1", "node-2"], _cluster.Current.Safety.Keys);
    }

    private static Task<HttpResponseMessage> RespondSafe(HttpRequestMessage request) =>
        Task.FromResult(FakeNodes.Json(new OkToStopResponse { NodeId = request.RequestUri!.Host, Stop = Safe, LoseDisk = Safe }));

    private async Task PollAsync() => await Task.WhenAll(_poller.ListJobs().Select(job => job.RunAsync(CancellationToken.None)));
}
