using System.Net.Http.Headers;
using DaprDynamo.Client;
using DaprDynamo.Client.Locks;
using DaprDynamo.Client.Routing;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.UnitTests.Client;

/// <summary>More calls than a node has places for wait in the client. Its clock stands still.</summary>
public sealed class OverloadTests : IDisposable
{
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromMilliseconds(LongTimeouts.ClientTimeoutMs);

    private readonly FakeTimeProvider _time = new();
    private readonly HeldRequests _nodes = new();

    [Fact]
    public async Task Calls_beyond_the_limit_are_sent_in_their_order_as_others_finish()
    {
        var calls = Delete(Connect("a"), NodeQueue.Places + 50);

        for (var i = 0; i < calls.Count; i++)
        {
            await _nodes.WaitForAsync(Math.Min(calls.Count, NodeQueue.Places + i));
            Assert.Equal(Math.Min(calls.Count, NodeQueue.Places + i), _nodes.Received.Count);
            _nodes.Received[i].Succeed();
        }

        await Task.WhenAll(calls).WithTimeoutAsync();
        Assert.Equal(Enumerable.Range(0, calls.Count).Select(static i => $"k{i}"), _nodes.Received.Select(static each => each.Key));
    }

    [Fact]
    public async Task Call_whose_time_runs_out_in_the_queue_is_not_applied()
    {
        var calls = Delete(Connect("a", "b"), NodeQueue.Places + 1);

        _time.Advance(ClientTimeout * 0.95);
        _nodes.Received[0].Succeed();

        var failure = await Assert.ThrowsAsync<DaprDynamoOverloadedException>(() => calls[^1].WithTimeoutAsync());
        Assert.Equal((OperationOutcome.NotApplied, NodeQueue.Places), (failure.Outcome, _nodes.Received.Count));
    }

    [Fact]
    public async Task Time_in_the_queue_causes_no_hedge()
    {
        var client = Connect("a", "b");
        Delete(client, NodeQueue.Places);
        var read = client.GetAsync<int>("read");

        _time.Advance(HedgeDelay.InitialDelay * 10);
        _nodes.Received[0].Succeed();

        var sent = await _nodes.WaitForAsync(NodeQueue.Places + 1);
        sent.Succeed();
        await read.WithTimeoutAsync();
        Assert.Equal(("a", NodeQueue.Places + 1), (sent.Uri.Host, _nodes.Received.Count));
    }

    [Fact]
    public async Task Waiting_calls_go_to_the_next_node_when_theirs_fails()
    {
        var calls = Delete(Connect("a", "b"), NodeQueue.Places + 3);

        _nodes.Received[0].Response.SetException(new HttpRequestException(HttpRequestError.ResponseEnded));

        // The place of the failed request may go to the first of them before the failure is known.
        await _nodes.WaitForAsync(calls.Count);
        Assert.InRange(_nodes.Received.Count(static request => request.Uri.Host == "b"), 2, 3);
    }

    [Fact]
    public async Task Blocked_keys_leave_places_for_others()
    {
        var client = Connect("a");
        var calls = Delete(client, NodeQueue.Places * 4);
        for (var number = 1; number <= calls.Count; number++)
        {
            var request = await _nodes.WaitForAsync(number);
            Assert.Equal(number <= NodeQueue.PlacesThatMayWait, request.MayWait);
            if (!request.MayWait)
            {
                request.Fail(423, ProblemTypes.NotStarted);
            }
        }

        var other = client.DeleteAsync("other");
        (await _nodes.WaitForAsync(calls.Count + 1)).Succeed();
        await other.WithTimeoutAsync();

        // Once the keys are free, each of the rejected calls needs one more request.
        for (var number = 1; number <= (2 * calls.Count) - NodeQueue.PlacesThatMayWait + 1; number++)
        {
            (await _nodes.WaitForAsync(number)).Succeed();
        }

        await Task.WhenAll(calls).WithTimeoutAsync();
    }

    [Fact]
    public void Long_polls_and_the_requests_of_a_held_lock_take_no_place()
    {
        var client = Connect("a");
        var held = new LockKey(client.KeyConnection, "lock", TimeSpan.FromSeconds(30), _time);
        var tag = new EntityTagHeaderValue("\"1\"");
        _ = held.WaitForChangeAsync(tag, seconds: 30, CancellationToken.None);
        Delete(client, NodeQueue.Places * 2);

        _ = held.WaitForChangeAsync(tag, seconds: 30, CancellationToken.None);
        _ = held.RenewAsync(tag, CancellationToken.None);
        _ = held.ReleaseAsync(tag, CancellationToken.None);

        Assert.Equal((NodeQueue.Places + 4, 4), (_nodes.Received.Count, _nodes.Received.Count(static each => each.Key == "lock")));
    }

    [Fact]
    public void Queue_keeps_its_limits_and_gives_every_request_its_turn()
    {
        for (var seed = 0; seed < 40; seed++)
        {
            var random = new Random(seed);
            var queue = new NodeQueue(_time);
            var tickets = new List<Ticket>();
            var released = new HashSet<Ticket>();
            for (var step = 0; step < 600; step++)
            {
                var ticket = new Ticket
                {
                    Lane = random.Next(3) == 0 ? QueueLane.Blocked : QueueLane.Alone,
                    CallNumber = random.Next(step + 1),
                    IsForOneKey = true,
                    OperationCount = 1,
                    CanFailOver = random.Next(2) == 0,
                };
                tickets.Add(ticket);
                queue.Enter(ticket);
                var other = tickets[random.Next(tickets.Count)];
                Action disturb = random.Next(200) switch
                {
                    0 => queue.FailOver,
                    < 60 => () => queue.Withdraw(other),
                    _ => () => Release(other),
                };
                disturb();
            }

            while (InFlight() is [var first, ..])
            {
                Release(first);
            }

            Assert.All(tickets, static ticket => Assert.True(ticket.Task.IsCompleted));
            Assert.True(queue.IsIdle);

            List<Ticket> InFlight() => tickets.FindAll(ticket => ticket.State == TicketState.Alone && !released.Contains(ticket));

            void Release(Ticket ticket)
            {
                var inFlight = InFlight();
                Assert.InRange(inFlight.Count, 0, NodeQueue.Places);
                Assert.InRange(inFlight.Count(static each => each.MayWait), 0, NodeQueue.PlacesThatMayWait);
                Assert.DoesNotContain(inFlight, static each => each is { Lane: QueueLane.Blocked, MayWait: false });
                if (ticket.State == TicketState.Alone && released.Add(ticket))
                {
                    queue.Release(ticket);
                }
            }
        }
    }

    public void Dispose() => _nodes.Dispose();

    private static List<Task<bool>> Delete(DaprDynamoClient client, int count) =>
        [.. Enumerable.Range(0, count).Select(i => client.DeleteAsync($"k{i}"))];

    private DaprDynamoClient Connect(params string[] hosts) => new(
        new HttpClient(_nodes) { Timeout = Timeout.InfiniteTimeSpan },
        LongTimeouts.Client with { Nodes = [.. hosts.Select(static host => $"http://{host}")] },
        _time);

    private sealed class Ticket : QueueTicket
    {
        internal override bool IsTooLate => false;

        internal override void SendCombined(List<QueueTicket> group) => throw new InvalidOperationException("Its lane is not combined.");
    }
}
