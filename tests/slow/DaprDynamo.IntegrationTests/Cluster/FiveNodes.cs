using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.PublicApi;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>
/// A shared cluster of five node processes on SQLite, which tests kill and restart. Each test starts with all five running.
/// </summary>
public class FiveNodes : IAsyncLifetime
{
    /// <summary>The name of the xUnit collection whose tests share the cluster and run sequentially.</summary>
    public const string Name = "five durable nodes";

    private static readonly bool IsDapr = TestedTransport.IsDapr(defaultValue: false);

    private NodeCluster? _cluster;

    /// <summary>Returns the last lines of each node's output.</summary>
    public string Output(int linesOfEach) => _cluster?.Output(linesOfEach) ?? "";

    /// <summary>The cluster of node processes.</summary>
    public NodeCluster Cluster => _cluster ?? throw new InvalidOperationException("The cluster is not started.");

    /// <summary>The nodes that are currently running.</summary>
    public IReadOnlyList<NodeProcess> Running => [.. Cluster.Nodes.Where(node => node.IsRunning)];

    /// <summary>Whether the nodes have the product's hedge delays. They still do not suspect a node that is only slow.</summary>
    protected virtual bool HedgesRequests => false;

    /// <summary>Returns a client for a node's key API.</summary>
    public KeyApi ApiOf(NodeProcess node)
    {
        ArgumentNullException.ThrowIfNull(node);
        return new KeyApi(Cluster.Http, node.Address);
    }

    /// <summary>Returns the IDs of a key's primary replicas, as the first running node reports them.</summary>
    public async Task<IReadOnlyList<string>> PrimariesAsync(string key)
    {
        var ring = (await ApiOf(Running[0]).SendAsync(HttpMethod.Get, $"/admin/ring?key={Uri.EscapeDataString(key)}")).ShouldBeJson(200);
        return [.. ring.Json.GetProperty("key").GetProperty("primaries").EnumerateArray().Select(id => id.GetString()!)];
    }

    /// <summary>
    /// Kills a node's process, and waits until the other nodes have detected the failure. They see its connections close a moment after it
    /// dies, and a write that they forward in between gets 504 (unknown outcome).
    /// </summary>
    public async Task KillAsync(NodeProcess node)
    {
        ArgumentNullException.ThrowIfNull(node);
        await node.KillAsync();
        await Poll.UntilAsync(
            async () => (await Task.WhenAll(Running.Select(other => other.MembersAsync())))
                .All(view => view.Members.Single(member => member.NodeId == node.Id).Health != MemberHealth.Up),
            () => $"The other nodes did not detect that {node.Id} is dead.");
    }

    /// <summary>
    /// Starts the stopped nodes and waits until all replicas serve reads; a node that lost its disk must copy its data first. Skips the
    /// test if the transport needs Consul and Consul is not installed.
    /// </summary>
    public async Task StartAllAsync()
    {
        TestedTransport.Require(IsDapr);
        await Cluster.StartAllAsync();
        await Poll.UntilAsync(
            async () => (await Task.WhenAll(Enumerable.Range(0, 40)
                    .Select(number => ApiOf(Running[number % Running.Count]).GetAsync($"absent/{number}", "?quorum=3"))))
                .All(response => response.Status == 404),
            () => "Some replicas do not respond.");
    }

    /// <inheritdoc/>
    public async ValueTask InitializeAsync()
    {
        // Start the cluster only if the tests can run: xUnit creates a collection's fixture even if all its tests are skipped.
        if (!IsDapr || Programs.Consul is not null)
        {
            _cluster = await NodeCluster.StartAsync(new NodeClusterOptions
            {
                Nodes = 5,
                Storage = "sqlite",
                ThroughDapr = IsDapr,
                UsesProductTimeouts = HedgesRequests,
                MoreArguments = HedgesRequests ? [NodeClusterOptions.LongRequestTimeout, NodeClusterOptions.LongHeartbeatTimeout] : [],
            });
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }

        GC.SuppressFinalize(this);
    }

    [CollectionDefinition(Name)]
    public sealed class Tests : ICollectionFixture<FiveNodes>;
}
