using DaprDynamo.Contracts.Hub;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Hubs;
using DaprDynamo.Portal.Live;
using DaprDynamo.TestKit.Snapshots;
using DaprDynamo.TestKit.Traces;
using Microsoft.AspNetCore.SignalR;
using Xunit;

namespace DaprDynamo.Portal.Tests.Hubs;

public sealed class HubPublisherTests
{
    private readonly LiveCluster _cluster = new();
    private readonly TraceLog _traces;
    private readonly FakeHubContext _clients = new();
    private readonly HubSubscriptions _subscriptions;
    private readonly HubPublisher _publisher;

    public HubPublisherTests()
    {
        var operations = new KeyOperationLog();
        _traces = operations.Entries;
        _subscriptions = new HubSubscriptions(operations, TimeProvider.System);
        _publisher = new HubPublisher(
            _clients,
            _subscriptions,
            _cluster,
            operations,
            TimeProvider.System);
    }

    [Fact]
    public void Slow_client_does_not_delay_others()
    {
        _clients.Stalled.Add("slow");
        _subscriptions.Subscribe("slow", ClusterHubGroups.Traces);
        _subscriptions.Subscribe("quick", ClusterHubGroups.Traces);
        for (var count = 1; count <= 3; count++)
        {
            _traces.Add("node-1", [TestRequests.Put(1)]);
            _publisher.PublishAll();
        }

        Assert.Single(_clients.ReceivedBy("slow"));
        Assert.Equal(3, _clients.ReceivedBy("quick").Count);
    }

    [Fact]
    public void New_subscriber_receives_the_ring_once_and_again_after_each_change()
    {
        _cluster.Update(_ => TestSnapshots.Of(3));
        _subscriptions.Subscribe("a", ClusterHubGroups.Ring);
        _publisher.PublishAll();
        _publisher.PublishAll();
        Assert.Single(_clients.ReceivedBy("a"));
        _cluster.Update(snapshot => snapshot with { Error = "It is gone." });
        _publisher.PublishAll();
        Assert.Equal("It is gone.", Assert.IsType<RingMessage>(_clients.ReceivedBy("a")[^1]).Trouble);
    }

    [Fact]
    public void Updated_trace_is_published_again_with_the_same_message_ID()
    {
        _subscriptions.Subscribe("a", ClusterHubGroups.Traces);
        _traces.Add("node-1", [TestRequests.Put(1, TestRequests.Call("node-2", RequestCallKind.Coordinate, 0, 1))]);
        _publisher.PublishAll();
        _traces.Add("node-2", [TestRequests.Put(1) with { IsForwarded = true }]);
        _publisher.PublishAll();
        var received = _clients.ReceivedBy("a").Cast<TraceBatch>().ToList();
        Assert.Null(Assert.Single(received[0].Messages).CoordinatorId);
        Assert.Equal("node-2", Assert.Single(received[1].Messages).CoordinatorId);
        Assert.Equal(received[0].Messages[0].Id, received[1].Messages[0].Id);

        _traces.Add("node-1", Enumerable.Range(0, 600).Select(number => TestRequests.Put(1) with { TraceId = $"t{number}" }));
        _publisher.PublishAll();
        var last = Assert.IsType<TraceBatch>(_clients.ReceivedBy("a")[^1]);
        Assert.Equal((500, 100), (last.Messages.Count, last.Missed));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Reports_of_a_large_batch_are_merged_in_either_order(bool isCoordinatorFirst)
    {
        _subscriptions.Subscribe("a", ClusterHubGroups.Traces);
        var forwarded = TestRequests.Put(1, TestRequests.Call("node-2", RequestCallKind.Coordinate, 0, 1));
        TracePart[] reports = [new("node-1", forwarded), new("node-2", TestRequests.Put(1) with { IsForwarded = true })];
        var (first, second) = isCoordinatorFirst ? (reports[1], reports[0]) : (reports[0], reports[1]);

        _traces.Add(first.NodeId, [first.Request]);
        _traces.Add("node-1", Enumerable.Range(0, 1500).Select(number => TestRequests.Put(1) with { Key = $"k{number}" }));
        _traces.Add(second.NodeId, [second.Request]);
        _publisher.PublishAll();

        var merged = Assert.IsType<TraceBatch>(Assert.Single(_clients.ReceivedBy("a"))).Messages[^1];
        Assert.Equal((1, "node-1", "node-2"), (merged.Id, merged.NodeId, merged.CoordinatorId));
    }

    private sealed record TraceBatch(IReadOnlyList<TraceMessage> Messages, int Missed);

    private sealed class FakeHubContext : IHubContext<ClusterHub, IClusterHubClient>, IHubClients<IClusterHubClient>
    {
        private readonly List<(string ConnectionId, object Message)> _received = [];

        internal HashSet<string> Stalled { get; } = [];

        public IClusterHubClient All => throw new NotSupportedException();

        public IGroupManager Groups => throw new NotSupportedException();

        IHubClients<IClusterHubClient> IHubContext<ClusterHub, IClusterHubClient>.Clients => this;

        public IClusterHubClient Client(string connectionId) => new Recorder(this, connectionId);

        public IClusterHubClient AllExcept(IReadOnlyList<string> excludedConnectionIds) => throw new NotSupportedException();

        IClusterHubClient IHubClients<IClusterHubClient>.Clients(IReadOnlyList<string> connectionIds) => throw new NotSupportedException();

        public IClusterHubClient Group(string groupName) => throw new NotSupportedException();

        public IClusterHubClient GroupExcept(string groupName, IReadOnlyList<string> excludedConnectionIds) =>
            throw new NotSupportedException();

        IClusterHubClient IHubClients<IClusterHubClient>.Groups(IReadOnlyList<string> groupNames) => throw new NotSupportedException();

        public IClusterHubClient User(string userId) => throw new NotSupportedException();

        public IClusterHubClient Users(IReadOnlyList<string> userIds) => throw new NotSupportedException();

        internal IReadOnlyList<object> ReceivedBy(string connectionId) =>
            [.. _received.Where(received => received.ConnectionId == connectionId).Select(received => received.Message)];

        private Task Receive(string connectionId, object message)
        {
            _received.Add((connectionId, message));
            return Stalled.Contains(connectionId) ? new TaskCompletionSource().Task : Task.CompletedTask;
        }

        private sealed class Recorder(FakeHubContext clients, string connectionId) : IClusterHubClient
        {
            public Task RingChanged(RingMessage message) => clients.Receive(connectionId, message);

            public Task TracesAdded(IReadOnlyList<TraceMessage> messages, int missed) =>
                clients.Receive(connectionId, new TraceBatch(messages, missed));

            public Task ActivityTold(ActivityMessage message) => clients.Receive(connectionId, message);
        }
    }
}
