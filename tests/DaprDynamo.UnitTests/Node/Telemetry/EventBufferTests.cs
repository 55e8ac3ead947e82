using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Node.Telemetry;
using Xunit;

namespace DaprDynamo.UnitTests.Node.Telemetry;

public class EventBufferTests
{
    private readonly EventBuffer _events = new(capacity: 4);

    [Fact]
    public void Reader_receives_new_events_and_the_next_cursor()
    {
        Add("a", "b", "c");

        Assert.Equal(("a b c", 3L, 0L), Read(after: 0));
        Assert.Equal(("c", 3L, 0L), Read(after: 2));
        Assert.Equal(("", 3L, 0L), Read(after: 3));
        Assert.Equal(("a b", 2L, 0L), Read(after: 0, limit: 2));
    }

    [Fact]
    public void Late_reader_receives_the_number_of_missed_events()
    {
        Add("a", "b", "c", "d", "e", "f");

        Assert.Equal(("c d e f", 6L, 2L), Read(after: 0));
        Assert.Equal(("c d e f", 6L, 1L), Read(after: 1));
        Assert.Equal(("d e f", 6L, 0L), Read(after: 3));
    }

    [Fact]
    public void Ordinary_requests_are_dropped_before_important_events()
    {
        Add("health");
        AddRequest("failed", isFailure: true);
        for (var number = 1; number <= 9; number++)
        {
            AddRequest($"{number}");
        }

        Assert.Equal(("health failed 8 9", 11L, 7L), ReadAll(after: 0));
        Assert.Equal(("8 9", 11L, 5L), ReadAll(after: 4));

        AddRequest("slow", durationMs: 300);
        Assert.Equal("failed 8 9 slow", ReadAll(after: 0).Names);
        AddRequest("10");
        Assert.Equal("failed 9 slow 10", ReadAll(after: 0).Names);
    }

    [Fact]
    public void Events_of_both_priorities_are_read_in_order_after_many_evictions()
    {
        for (var i = 1; i <= 50; i++)
        {
            AddRequest($"k{i}", isFailure: i % 2 == 0);
        }

        Assert.Equal([47L, 48, 49], _events.Read(after: 0, limit: 3).Events.Select(found => found.Sequence));
        Assert.Equal([49L, 50], _events.Read(after: 48, limit: 3).Events.Select(found => found.Sequence));
    }

    [Fact]
    public void Cursor_from_before_a_restart_reads_from_the_first_event()
    {
        Add("a");

        Assert.Equal(("a", 1L, 0L), Read(after: 1000));
    }

    [Fact]
    public async Task Reader_waits_until_an_event_arrives_or_the_timeout_elapses()
    {
        await _events.WaitAsync(0, TimeSpan.FromMilliseconds(1), TimeProvider.System, CancellationToken.None);
        var waiting = _events.WaitAsync(0, TimeSpan.FromMinutes(5), TimeProvider.System, CancellationToken.None);
        Assert.False(waiting.IsCompleted);

        Add("a");

        await waiting;
        await _events.WaitAsync(0, TimeSpan.FromMinutes(5), TimeProvider.System, CancellationToken.None);
    }

    private void Add(params string[] nodeIds)
    {
        foreach (var nodeId in nodeIds)
        {
            _events.Add(new HealthEvent(nodeId, IsSuspect: true) { At = DateTimeOffset.UnixEpoch });
        }
    }

    private void AddRequest(string key, bool isFailure = false, double durationMs = 1) => _events.Add(new RequestEvent
    {
        At = DateTimeOffset.UnixEpoch,
        Verb = "get",
        Key = key,
        Status = RequestStatus.Found,
        IsFailure = isFailure,
        DurationMs = durationMs,
        Coordinator = "node-1",
        IsForwarded = false,
        Needed = 1,
        Replicas = 3,
        Answered = [],
        Siblings = 1,
        Calls = [],
    });

    private (string Names, long Next, long Dropped) ReadAll(long after)
    {
        var (events, next, dropped) = _events.Read(after, limit: 100);
        var names = events.Select(item => item is RequestEvent request ? request.Key : ((HealthEvent)item).NodeId);
        return (string.Join(' ', names), next, dropped);
    }

    private (string NodeIds, long Next, long Dropped) Read(long after, int limit = 100)
    {
        var (events, next, dropped) = _events.Read(after, limit);
        Assert.Equal(
            events.Select(item => item.Sequence),
            Enumerable.Range(0, events.Count).Select(offset => next - events.Count + 1 + offset));
        return (string.Join(' ', events.Cast<HealthEvent>().Select(item => item.NodeId)), next, dropped);
    }
}
