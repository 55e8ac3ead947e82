using DaprDynamo.Client;
using DaprDynamo.Contracts.Hub;
using DaprDynamo.Portal.Hubs;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Live;
using DaprDynamo.Portal.Tests.Polling;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.Portal.Tests.Hubs;

/// <summary>Tests when the portal polls the nodes for the hub, and which of their events it takes.</summary>
public sealed class KeyOperationPollerTests : IAsyncLifetime
{
    private readonly SettableClock _clock = new();
    private readonly EventSourceNode _node = new();
    private readonly KeyOperationLog _log = new();
    private readonly LiveCluster _cluster = new();
    private readonly HubSubscriptions _subscriptions;
    private readonly DaprDynamoAdminClient _api;
    private readonly KeyOperationPoller _poller;
    private RunningPolls? _polls;

    public KeyOperationPollerTests()
    {
        _cluster.Update(_ => TestSnapshots.Of(1));
        _subscriptions = new HubSubscriptions(_log, _clock);
        _api = new DaprDynamoAdminClient(_node, timeout: TestTimeout.Max);
        _poller = new KeyOperationPoller(_subscriptions, _log, _cluster, _api);
    }

    public async ValueTask InitializeAsync() => _polls = await RunningPolls.StartAsync(_poller);

    public async ValueTask DisposeAsync()
    {
        await _polls!.DisposeAsync();
        _api.Dispose();
        _node.Dispose();
    }

    [Fact]
    public async Task Each_subscription_skips_earlier_operations_and_IDs_keep_increasing()
    {
        for (var count = 0; count < 600; count++)
        {
            _node.Add("backlog", _clock.Now.AddSeconds(-1));
        }

        _subscriptions.Subscribe("other", ClusterHubGroups.Ring);
        _subscriptions.Subscribe("a", ClusterHubGroups.Traces);
        _node.Add("first", _clock.Now);
        await WaitForAsync("1 first", openPolls: 1);

        _subscriptions.Unsubscribe("a", ClusterHubGroups.Traces);
        await WaitForAsync("", openPolls: 0);

        _node.Add("unobserved", _clock.Now);
        _clock.Advance(TimeSpan.FromSeconds(1));
        _subscriptions.Subscribe("b", ClusterHubGroups.Traces);
        _node.Add("second", _clock.Now);
        await WaitForAsync("2 second", openPolls: 1);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Operations_of_a_restarted_or_returning_node_arrive_once()
    {
        _subscriptions.Subscribe("a", ClusterHubGroups.Traces);
        _node.Add("before", _clock.Now);
        await WaitForAsync("1 before", openPolls: 1);

        _node.Restart();
        _node.Add("restarted", _clock.Now);
        await WaitForAsync("1 before, 2 restarted", openPolls: 1);

        _cluster.Update(_ => ClusterSnapshot.Empty);
        await WaitForAsync("1 before, 2 restarted", openPolls: 0);
        _node.Add("returned", _clock.Now);
        _cluster.Update(_ => TestSnapshots.Of(1));
        await WaitForAsync("1 before, 2 restarted, 3 returned", openPolls: 1);
    }

    private Task WaitForAsync(string entries, int openPolls) => Poll.UntilAsync(
        () => DescribeEntries() == entries && _node.OpenPolls == openPolls, () => $"{_node.OpenPolls} open polls; {DescribeEntries()}");

    private string DescribeEntries() => string.Join(", ", _log.Entries.Current.Select(entry => $"{entry.Id} {entry.Request.Key}"));
}
