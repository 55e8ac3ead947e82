using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Pages.Traces;
using DaprDynamo.Portal.Tests.Live;
using DaprDynamo.TestKit.Traces;
using Xunit;

namespace DaprDynamo.Portal.Tests.Components.Pages.Traces;

public sealed class TraceFilterTests
{
    [Theory]
    [InlineData("verb=put", true)]
    [InlineData("verb=get", false)]
    [InlineData("key=cart", true)]
    [InlineData("key=T/7", true)]
    [InlineData("key=cart/8", false)]
    [InlineData("key=Cart/7&match=exact", true)]
    [InlineData("key=Cart/&match=exact", false)]
    [InlineData("key=Cart/&match=prefix", true)]
    [InlineData("key=art/&match=prefix", false)]
    [InlineData("source=node-9", true)]
    [InlineData("source=node-2", false)]
    [InlineData("counted=all", false)]
    [InlineData("status=Written", true)]
    [InlineData("status=Created", false)]
    [InlineData("failures=1", false)]
    [InlineData("minMs=10", true)]
    [InlineData("minMs=10.5", false)]
    [InlineData("node=node-9", true)]
    [InlineData("node=node-2", true)]
    [InlineData("node=node-3", true)]
    [InlineData("node=node-4", false)]
    [InlineData("verb=put&key=cart&minMs=5", true)]
    [InlineData("verb=put&key=cart&minMs=50", false)]
    [InlineData("conflicts=1", false)]
    [InlineData("hedged=1", false)]
    [InlineData("from=1767323045", true)]
    [InlineData("from=1767323045001", false)]
    [InlineData("to=2026-01-02T03:04:05Z", true)]
    [InlineData("to=2026-01-02T03:04:04Z", false)]
    [InlineData("", true)]
    public void Filter_accepts_a_trace_only_if_it_matches_every_condition(string query, bool shown) =>
        Assert.Equal(shown, Parse(query).Accepts(TestRequests.Forwarded()));

    [Fact]
    public void Node_filter_matches_a_trace_in_which_a_fallback_stored_a_hint_for_that_node()
    {
        var hinted = TestRequests.Trace(
            ("node-1", TestRequests.Put(1, TestRequests.Call("node-4", RequestCallKind.Hint, 0, 1) with { ServesId = "node-3" })));
        Assert.True(Parse("node=node-3").Accepts(hinted));
    }

    [Theory]
    [InlineData("minMs=nonsense")]
    [InlineData("minMs=-3")]
    [InlineData("minMs=NaN")]
    [InlineData("verb=%20")]
    [InlineData("key=")]
    [InlineData("failures=no")]
    [InlineData("from=yesterday")]
    [InlineData("to=9223372036854775807")]
    public void Invalid_parameters_are_ignored(string query) => Assert.True(Parse(query).IsEmpty);

    [Theory]
    [InlineData("key=B", "committed retried rejected")]
    [InlineData("key=a", "committed retried rejected old")]
    [InlineData("key=d", "")]
    [InlineData("operation=transaction", "committed retried rejected old")]
    [InlineData("operation=batch", "")]
    [InlineData("aborted=1", "retried rejected")]
    public void Transactions_are_found_by_any_listed_key_and_by_their_aborts(string query, string found)
    {
        var abort = TestRequests.Call("node-2", RequestCallKind.Write, 0, 1) with { Phase = "abort" };
        (string Name, RequestEvent Request)[] transactions =
        [
            ("committed", WholeRequests.Transaction()),
            ("retried", WholeRequests.Transaction() with { Calls = [abort] }),
            ("rejected", WholeRequests.RejectedTransaction()),
            ("old", WholeRequests.Transaction() with { Transaction = null }),
        ];

        var accepted = transactions.Where(each => Parse(query).Accepts(TestRequests.Trace(("node-1", each.Request))));

        Assert.Equal(found, string.Join(' ', accepted.Select(each => each.Name)));
    }

    [Fact]
    public void Filter_survives_a_round_trip_through_the_query()
    {
        var filter = new TraceFilter
        {
            Operation = "strongGet",
            Caller = "curl/8 at ::1",
            Verb = "get",
            Key = " a&b=c ",
            NodeId = "node-1",
            Status = RequestStatus.Found,
            FailuresOnly = true,
            ConflictsOnly = true,
            HedgedOnly = true,
            AbortedOnly = true,
            MinDurationMs = 1.5,
            From = TestRequests.Start,
            To = TestRequests.Start.AddMilliseconds(1),
        };
        var query = filter.ToQuery();
        Assert.Equal(filter, TraceFilter.Of(query.GetValueOrDefault));
        Assert.All(new TraceFilter().ToQuery().Values, Assert.Null);
    }

    [Fact]
    public void Hedged_request_with_siblings_matches_the_hedged_and_conflicts_filters_together()
    {
        var hedge = TestRequests.Call("node-4", RequestCallKind.Read, 0, 1) with { IsHedge = true };
        var hedged = TestRequests.Trace(("node-1", TestRequests.Put(1, hedge) with { Siblings = 2 }));
        Assert.True(Parse("hedged=1&conflicts=1").Accepts(hedged));
    }

    private static TraceFilter Parse(string query)
    {
        var values = query.Split('&').Select(pair => pair.Split('=')).ToLookup(pair => pair[0], pair => Uri.UnescapeDataString(pair[^1]));
        return TraceFilter.Of(name => values[name].FirstOrDefault());
    }
}
