using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Pages.Traces;
using DaprDynamo.Portal.Live;
using Xunit;
using static DaprDynamo.TestKit.Traces.TestRequests;

namespace DaprDynamo.Portal.Tests.Components.Pages.Traces;

public sealed class CriticalPathTests
{
    [Fact]
    public void Critical_path_includes_only_the_parallel_call_that_completed_the_quorum() => AssertPath(
        [0, 2],
        Put(
            6,
            Call("node-1", RequestCallKind.Write, 0, 1),
            Call("node-2", RequestCallKind.Write, 0.01, 5),
            Call("node-3", RequestCallKind.Write, 0.02, 40)) with
        { QuorumMs = 5.01 });

    [Fact]
    public void Calls_that_later_calls_waited_for_are_on_the_critical_path() => AssertPath(
        [0, 1, 3],
        Put(
            9,
            Call("node-1", RequestCallKind.Read, 0, 3),
            Call("node-1", RequestCallKind.Write, 3, 1),
            Call("node-2", RequestCallKind.Write, 3, 5)) with
        { QuorumMs = 8 });

    [Fact]
    public void Phase_of_a_transaction_that_outlasts_the_response_is_not_on_the_critical_path() => AssertPath(
        [0, 1],
        Put(
            5,
            Call("node-1", RequestCallKind.Write, 0, 4) with { Phase = "decide" },
            Call("node-2", RequestCallKind.Write, 4.5, 9) with { Phase = "apply" }) with
        { QuorumMs = null, IsTransaction = true });

    [Fact]
    public void Failed_call_that_precedes_a_retry_is_on_the_critical_path() => AssertPath(
        [0, 1, 2],
        Put(
            9,
            Call("node-3", RequestCallKind.Read, 0, 3, RequestCallOutcome.Unreachable),
            Call("node-2", RequestCallKind.Read, 3, 5)) with
        { QuorumMs = 8 });

    [Fact]
    public void Unanswered_calls_are_on_the_critical_path_if_the_quorum_is_not_reached() => AssertPath(
        [0, 2],
        Put(
            100,
            Call("node-1", RequestCallKind.Write, 0, 1),
            Call("node-2", RequestCallKind.Write, 0, null, null)) with
        { Status = RequestStatus.QuorumNotReached, IsFailure = true });

    [Fact]
    public void Critical_path_of_a_forwarded_request_includes_the_calls_of_the_coordinator() => AssertPath([0, 1, 2, 3, 4], Forwarded());

    private static void AssertPath(int[] rowIndexes, RequestEvent request) => AssertPath(rowIndexes, Trace(("node-1", request)));

    private static void AssertPath(int[] rowIndexes, RequestTrace trace) =>
        Assert.Equal(rowIndexes, TraceWaterfall.Of(trace).Rows.Index().Where(row => row.Item.IsOnCriticalPath).Select(row => row.Index));
}
