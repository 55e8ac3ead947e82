using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Portal.Components.Pages.Metrics;
using DaprDynamo.Portal.Components.Pages.Traces;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.InProcess;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Portal.Proxy;

/// <summary>Stops two of five nodes, and looks for exactly those in each kind of request's error and trace.</summary>
public sealed class UnresponsiveNodeTests(UnresponsiveNodeTests.ThreeOfFiveNodes rig)
    : IClassFixture<UnresponsiveNodeTests.ThreeOfFiveNodes>
{
    private const string Value = """{"value":1}""";

    private static readonly string[] StoppedIds = ["node-4", "node-5"];

    private TraceLog Traces => rig.Portal.Host.Services.GetRequiredService<TraceLog>();

    [Theory]
    [InlineData("GET", "/v1/KEY", null)]
    [InlineData("GET", "/v1/KEY?consistency=strong", null)]
    [InlineData("POST", "/v1/KEY", Value)]
    [InlineData("PUT", "/v1/KEY?overwrite=true", Value)]
    [InlineData("PATCH", "/v1/KEY", """{"count":1}""")]
    [InlineData("DELETE", "/v1/KEY", null)]
    [InlineData("POST", "/v1", """{"atomic":true,"operations":[{"put":"other","value":1},{"put":"KEY","value":1}]}""")]
    [InlineData("POST", "/v1", """{"atomic":true,"operations":[{"get":"KEY"},{"get":"other"}]}""")]
    [InlineData("POST", "/v1", """{"operations":[{"get":"KEY"}]}""")]
    [InlineData("GET", "/v1?prefix=key", null)]
    [InlineData("DELETE", "/v1?prefix=key", null)]
    [InlineData("DELETE", "/v1?prefix=key&consistency=strong", null)]
    public async Task Error_and_trace_name_exactly_the_stopped_nodes(string method, string target, string? body)
    {
        var (key, replicaIds) = rig.FindKey(withStopped: StoppedIds);
        var liveId = replicaIds.Except(StoppedIds).Single();
        var otherId = rig.Cluster.Nodes.Keys.First(nodeId => nodeId != liveId);
        foreach (var nodeId in new[] { liveId, otherId })
        {
            var (outcome, trace) = await SendAsync(rig.Cluster.Nodes[nodeId].Address, method, target, body, key);

            Assert.Equal(StoppedIds, outcome.Unresponsive);
            Assert.Equal(StoppedIds, trace.UnresponsiveIds);
            var headline = TraceDiagnosis.Of(trace).Text;
            Assert.Contains("; node-4 and node-5 did not respond", headline, StringComparison.Ordinal);
            Assert.DoesNotMatch("; .*node-[123]|quorum of 1", headline);
            Assert.Equal(Says(outcome.Detail!, "may still take effect"), Says(headline, "may still take effect"));
        }

        static bool Says(string text, string words) => text.Contains(words, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stopped_node_that_is_no_replica_of_the_key_is_not_named()
    {
        var (key, _) = rig.FindKey(withStopped: ["node-5"]);

        var (outcome, trace) = await SendAsync(rig.Cluster[1].Address, "GET", "/v1/KEY?quorum=3", body: null, key);

        Assert.Equal(["node-5"], outcome.Unresponsive);
        Assert.Equal(["node-5"], trace.UnresponsiveIds);
    }

    [Fact]
    public async Task Link_of_an_error_count_opens_one_trace_per_error_despite_failovers()
    {
        var (key, _) = rig.FindKey(withStopped: StoppedIds);
        var start = DateTimeOffset.UtcNow;
        var traceIds = new List<string?>();
        for (var request = 0; request < 4; request++)
        {
            traceIds.Add((await SendAsync(rig.Portal.Address, "PUT", "/v1/KEY?overwrite=true", Value, key)).Trace.TraceId);
        }

        // The portal has asked all three running nodes, and each has traced its own error.
        await Poll.UntilAsync(() => ListErrors().Count(trace => !trace.IsPartial) == 12, () => $"{ListErrors().Count()} errors.");
        Assert.Equal(traceIds, Open(sourceId: null, CountedErrors.Failed).Select(trace => trace.TraceId));
        Assert.Equal(4, rig.Cluster.Nodes.Keys.Sum(nodeId => Open(nodeId, CountedErrors.All).Count()));
        Assert.Empty(Open(sourceId: null, CountedErrors.Rejected));

        IEnumerable<RequestTrace> ListErrors() =>
            Traces.Current.Where(trace => trace.IsError && traceIds.Contains(trace.TraceId)).OrderBy(trace => trace.At);

        IEnumerable<RequestTrace> Open(string? sourceId, CountedErrors errors)
        {
            var href = new MetricsQuery(MetricsRange.Of(range: null, from: null, to: null), sourceId)
                .GetErrorTracesHref(errors, start.AddMinutes(-1), start.AddHours(1));
            var query = QueryHelpers.ParseQuery(href[href.IndexOf('?', StringComparison.Ordinal)..]);
            return ListErrors().Where(TraceFilter.Of(name => query.GetValueOrDefault(name)).Accepts);
        }
    }

    private async Task<(KeyOutcomeResponse Outcome, RequestTrace Trace)> SendAsync(
        Uri server, string method, string target, string? body, string key)
    {
        var traceId = Guid.NewGuid().ToString("N");
        using var request = new HttpRequestMessage(new(method), new Uri(server, target.Replace("KEY", key, StringComparison.Ordinal)));
        request.Headers.Add("traceparent", $"00-{traceId}-00f067aa0ba902b7-01");
        var mediaType = method == "PATCH" ? "application/merge-patch+json" : "application/json";
        request.Content = body is null ? null : new StringContent(body.Replace("KEY", key, StringComparison.Ordinal), null, mediaType);
        using var response = await rig.Cluster.Http.SendAsync(request);
        KeyOutcomeResponse outcome = response.IsSuccessStatusCode
            ? (await response.Content.ReadFromJsonAsync<KeyBatchResponse>())!.Results.Single()
            : (await response.Content.ReadFromJsonAsync<ProblemResponse>())!;
        Assert.True(outcome.Status >= 500, outcome.Detail);
        await Poll.UntilAsync(() => Find() is not null, () => rig.Portal.Output(30));
        return (outcome, Find()!);

        RequestTrace? Find() => Traces.Find(traceId).SingleOrDefault(trace => trace.ClientStatus == (int)response.StatusCode);
    }

    /// <summary>A cluster with strict quorums, of which node-4 and node-5 have stopped, and its portal.</summary>
    public sealed class ThreeOfFiveNodes : IAsyncLifetime
    {
        internal TestCluster Cluster { get; private set; } = null!;

        internal TestPortal Portal { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Cluster = await TestCluster.StartAsync(5, new Dictionary<string, string?> { ["Dynamo:SloppyQuorum"] = "false" });
            await Cluster.StopAsync("node-4");
            await Cluster.StopAsync("node-5");
            Portal = await TestPortal.StartAsync([$"--Portal:Nodes:0={Cluster[1].Address}"]);
            await ErrorLedger.WaitUntilPolledAsync(Portal, nodeCount: 3);
            await Poll.UntilAsync(
                () => Cluster.Nodes.Values.All(node => StoppedIds.All(RunningNodeOf(node).Node.Admin.IsSuspect)), () => Cluster.Output(20));
        }

        public async ValueTask DisposeAsync()
        {
            await Portal.DisposeAsync();
            await Cluster.DisposeAsync();
        }

        /// <summary>Finds a key that has exactly these of the stopped nodes as replicas.</summary>
        internal (string Key, string[] ReplicaIds) FindKey(string[] withStopped)
        {
            var view = RunningNodeOf(Cluster[1]).Membership.Current;
            return Enumerable.Range(0, 1000).Select(number => $"key-{number}")
                .Select(key => (key, ReplicaIds: view.PreferenceListOf(Key.FromText(key)).ReplicaIds.ToArray()))
                .First(candidate => StoppedIds.Intersect(candidate.ReplicaIds).SequenceEqual(withStopped));
        }

        private static RunningNode RunningNodeOf(TestNode node) => node.Host.Services.GetRequiredService<RunningNode>();
    }
}
