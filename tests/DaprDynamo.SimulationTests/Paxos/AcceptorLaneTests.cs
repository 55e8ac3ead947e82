using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.ScriptedProposer;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>When the requests to one acceptor leave, and which of them share a message.</summary>
public sealed class AcceptorLaneTests : IAsyncLifetime
{
    private readonly FakeTimeProvider _time = new();
    private readonly AcceptorLane _lane;
    private ScriptedProposer _host = null!;

    public AcceptorLaneTests() => _lane = new(B, new CapacityLimits { ConcurrentBatchOperations = 2 }, _time);

    private bool IsDue => _lane.DueAt.HasPassed(_time);

    public async ValueTask InitializeAsync() => _host = await CreateAsync();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public void Lone_request_leaves_at_once_and_later_ones_share_the_next_message()
    {
        Add(isDeferred: false);
        Assert.True(IsDue);
        var first = _lane.TakeMessage();

        Add(isDeferred: false);
        Add(isDeferred: false);
        Assert.False(IsDue);
        _lane.OnAnswered(first);

        Assert.Equal((true, 2, false), (IsDue, _lane.TakeMessage().Length, IsDue));
    }

    [Fact]
    public void Deferred_commit_leaves_with_the_next_request()
    {
        Add(isDeferred: true);
        Assert.False(IsDue);

        Add(isDeferred: false);

        Assert.Equal((true, 2), (IsDue, _lane.TakeMessage().Length));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Nothing_waits_longer_than_the_maximum_delay(bool isDeferred)
    {
        Add(isDeferred: false);
        _lane.TakeMessage();
        Add(isDeferred);

        _time.Advance(AcceptorLane.MaxDelay);

        Assert.True(IsDue);
    }

    [Fact]
    public void Requests_beyond_the_size_of_a_message_follow_at_once()
    {
        for (var count = 0; count < 5; count++)
        {
            Add(isDeferred: false);
        }

        Assert.Equal((4, true, 1), (_lane.TakeMessage().Length, IsDue, _lane.TakeMessage().Length));
    }

    private void Add(bool isDeferred)
    {
        var request = new PrepareRequest(SomeKey, Ballot.None);
        var context = new RoundContext(_host.Node.Members.Current, SomeKey, StartedAt: 0, Deadline.Never, Traces: []);
        _lane.Add(new(new ReadRound(_host, context, request, [B]) { IsDeferred = isDeferred }, request));
    }
}
