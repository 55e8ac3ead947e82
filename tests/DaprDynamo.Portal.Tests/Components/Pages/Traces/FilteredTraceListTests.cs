using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Pages.Traces;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Tests.Live;
using DaprDynamo.TestKit.Traces;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Traces;

public sealed class FilteredTraceListTests
{
    [Fact]
    public void Incrementally_filtered_list_equals_a_full_scan_after_every_change()
    {
        var random = new Random(7);
        var log = new TraceLog();
        FilteredTraceList[] selections = [new(new TraceFilter()), new(new TraceFilter { Key = "cart", MinDurationMs = 5 })];
        for (var round = 0; round < 300; round++)
        {
            for (var count = random.Next(12); count > 0; count--)
            {
                Add(log, random, round);
            }

            foreach (var selection in selections)
            {
                selection.Update(log.Current);
                Assert.Equal(log.Read(selection.Filter.Accepts), selection.Read());
            }
        }
    }

    [Fact]
    public void Match_stays_in_the_list_after_the_log_has_evicted_it()
    {
        var log = new TraceLog(capacity: 2);
        var list = new FilteredTraceList(new TraceFilter { FailuresOnly = true });
        list.AddFromHistory([], isComplete: true);
        foreach (var status in new[] { 504, 200, 200, 200 })
        {
            log.Add("node-1", [WholeRequests.Of("list", status)]);
            list.Update(log.Current);
        }

        Assert.Equal(504, Assert.Single(list.Read()).Request.HttpStatus);
        Assert.False(list.MayLackTraces);

        log.Add("node-1", Enumerable.Repeat(WholeRequests.Of("list"), 3));
        list.Update(log.Current);
        Assert.True(list.MayLackTraces);
    }

    [Fact]
    public void Trace_from_history_is_not_added_if_the_list_has_it_under_another_ID()
    {
        var live = TestRequests.Trace(("node-1", TestRequests.Put(1) with { Sequence = 2 }));
        var older = TestRequests.Trace(("node-1", TestRequests.Put(1) with { Sequence = 1, At = live.At.AddHours(-9) })) with { Id = -1 };
        var list = new FilteredTraceList(new TraceFilter());
        list.Update([live]);

        list.AddFromHistory([older, live with { Id = -2 }], isComplete: true);

        Assert.Equal([live, older], list.Read());
    }

    [Fact]
    public void Live_trace_replaces_its_copy_from_history()
    {
        var live = TestRequests.Trace(("node-1", TestRequests.Put(1)));
        var list = new FilteredTraceList(new TraceFilter());
        list.AddFromHistory([live with { Id = -1 }], isComplete: true);

        list.Update([live]);

        Assert.Equal([live], list.Read());
    }

    [Fact]
    public void Rows_count_towards_the_capacity_of_the_list()
    {
        var log = new TraceLog();
        log.Add("node-1", Enumerable.Repeat(WholeRequests.Batch(), 5));
        var list = new FilteredTraceList(new TraceFilter(), capacity: 10);

        list.Update(log.Current);

        Assert.Equal(2, list.Read().Count);
    }

    /// <summary>
    /// Adds a request with a random start time, so that requests arrive out of order. About a third also get the coordinator's part of a
    /// forwarded request, which must be merged into the same trace.
    /// </summary>
    private static void Add(TraceLog log, Random random, int round)
    {
        var number = random.Next(1_000_000);
        var request = TestRequests.Put(random.Next(10), TestRequests.Call("node-2", RequestCallKind.Coordinate, 0, 1)) with
        {
            At = TestRequests.Start.AddMilliseconds((round * 100) + random.Next(500) + (number / 1e6)),
            Key = random.Next(2) == 0 ? "Cart/7" : "user/1",
            TraceId = $"{number:x32}",
        };
        log.Add("node-1", [request]);
        if (random.Next(3) == 0)
        {
            log.Add(
                "node-2",
                [request with { IsForwarded = true, At = request.At.AddMilliseconds(random.Next(3)), DurationMs = random.Next(10) }]);
        }
    }
}
