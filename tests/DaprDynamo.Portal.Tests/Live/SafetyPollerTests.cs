using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.Portal.Tests.Components;
using DaprDynamo.TestKit.Snapshots;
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
        _api = new DaprDynamoAdminClient(_nodes, timeout: TestTimeout.Max);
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
    [InlineData(HttpStatusCode.NotFound)]
    [InlineData(HttpStatusCode.InternalServerError)]
    [InlineData(HttpStatusCode.OK)]
    public async Task Response_without_a_verdict_replaces_a_safe_one(HttpStatusCode status)
    {
        await PollAsync();
        _nodes.Respond = _ => Task.FromResult(FakeNodes.Json(new { }, status));
        await PollAsync();
        Assert.Equal(SafetyVerdict.Unknown, _cluster.Current.Safety["node-1"].Stop.Verdict);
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
