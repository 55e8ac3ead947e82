using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Portal.Components.Pages.Traces;
using DaprDynamo.Portal.Components.Shared;
using DaprDynamo.Portal.Live;
using Xunit;
using static DaprDynamo.TestKit.Traces.TestRequests;

namespace DaprDynamo.Portal.Tests.Components.Pages.Traces;

public sealed class TraceDiagnosisTests
{
    [Fact]
    public void Diagnosis_of_a_fast_request_reports_nothing_unusual() =>
        AssertDiagnosis(
            "3 ms: nothing unusual",
            Tone.Good,
            Put(3, Call("node-1", RequestCallKind.Write, 0, 1), Call("node-2", RequestCallKind.Write, 0, 2.9)) with { QuorumMs = 2.9 });

    [Theory]
    [InlineData(true, "The write may still take effect")]
    [InlineData(false, "Nothing was changed")]
    public void Diagnosis_has_the_outcome_that_the_client_got_and_not_the_coordinators(bool mayTakeEffect, string effect)
    {
        var failure = Put(3) with { Status = RequestStatus.QuorumNotReached, IsFailure = true, MayTakeEffect = mayTakeEffect };
        var trace = Trace(("node-1", failure with { Unresponsive = ["node-2"] }), ("node-2", Put(1) with { IsForwarded = true }));

        Assert.Equal($"3 ms: the quorum of 2 was not reached; node-2 did not respond. {effect}", TraceDiagnosis.Of(trace).Text);
    }

    [Fact]
    public void Diagnosis_names_the_slow_replica() => AssertDiagnosis(
        "123 ms: node-1 was slow, and its response was needed for the quorum",
        Tone.Warn,
        Put(
            123,
            Call("node-3", RequestCallKind.Write, 0, 2),
            Call("node-1", RequestCallKind.Write, 0, 122),
            Call("node-2", RequestCallKind.Write, 0, 900)) with
        { QuorumMs = 122 });

    [Fact]
    public void Diagnosis_names_a_slow_coordinator() => AssertDiagnosis(
        "75 ms: most of the time was spent inside node-1, not waiting for replicas",
        Tone.Warn, Put(75, Call("node-2", RequestCallKind.Read, 4, 2)) with { QuorumMs = 6 });

    [Fact]
    public void Diagnosis_adds_up_the_phases_of_a_conditional_write() => AssertDiagnosis(
        "31 ms: most of the time was spent waiting for replicas, in 3 consecutive round trips",
        Tone.Warn,
        Put(
            31,
            Call("node-2", RequestCallKind.Write, 7, 12) with { Phase = "prepare" },
            Call("node-3", RequestCallKind.Write, 19, 4) with { Phase = "accept" },
            Call("node-2", RequestCallKind.Write, 23, 7) with { Phase = "commit" }) with
        { QuorumMs = 30 });

    [Fact]
    public void Diagnosis_does_not_blame_the_coordinator_for_slow_forwarding() => AssertDiagnosis(
        "80 ms: most of the time was spent forwarding the request from node-9 to node-2",
        Tone.Warn,
        Trace(
            ("node-9", Put(80, Call("node-2", RequestCallKind.Coordinate, 0, 79)) with { Coordinator = "node-2" }),
            ("node-2", Put(4, Call("node-3", RequestCallKind.Write, 1, 2)) with { Coordinator = "node-2", QuorumMs = 3 })));

    [Fact]
    public void Diagnosis_says_if_the_report_of_the_coordinator_is_missing() => AssertDiagnosis(
        "80 ms: node-1 forwarded the request to node-2, which has not reported its part",
        Tone.Warn, Put(80, Call("node-2", RequestCallKind.Coordinate, 0, 79)) with { Coordinator = "node-2" });

    [Fact]
    public void Diagnosis_explains_that_calls_were_not_recorded_under_load() => AssertDiagnosis(
        "75 ms: slow; details were not recorded because the node was under heavy load", Tone.Warn, Put(75) with { HasCallsNoted = false });

    [Fact]
    public void Diagnosis_explains_a_hedged_request() => AssertDiagnosis(
        "30 ms: node-3 was slow, so the request was also sent to node-4",
        Tone.Warn,
        Put(
            30,
            Call("node-2", RequestCallKind.Read, 0, 1),
            Call("node-3", RequestCallKind.Read, 0, null, null),
            Call("node-4", RequestCallKind.Read, 25, 4) with { IsHedge = true }) with
        { QuorumMs = 29 });

    [Fact]
    public void Diagnosis_explains_a_hinted_write() => AssertDiagnosis(
        "5 ms: node-3 was unreachable, so node-4 stored the write (a hint) to deliver later",
        Tone.Warn,
        Put(
            5,
            Call("node-3", RequestCallKind.Write, 0, 1, RequestCallOutcome.Unreachable),
            Call("node-4", RequestCallKind.Hint, 1, 2) with { ServesId = "node-3" }));

    [Fact]
    public void Diagnosis_explains_a_forwarded_request() => AssertDiagnosis(
        "10 ms: node-9 is not a replica of the key, so it forwarded the request to node-2", Tone.Good, Forwarded());

    [Fact]
    public void Diagnosis_reports_siblings_if_nothing_else_is_unusual() => AssertDiagnosis(
        "3 ms: the key has 2 values from concurrent writes", Tone.Warn, Put(3) with { Siblings = 2 });

    [Fact]
    public void Diagnosis_of_a_failed_quorum_names_the_missing_replicas() => AssertDiagnosis(
        "5,000 ms: the quorum of 2 was not reached; node-2 (no response), node-3 (unreachable)",
        Tone.Bad,
        Put(
            5000,
            Call("node-1", RequestCallKind.Write, 0, 1),
            Call("node-2", RequestCallKind.Write, 0, 4999, RequestCallOutcome.NoAnswer),
            Call("node-3", RequestCallKind.Write, 0, 1, RequestCallOutcome.Unreachable))
            with
        { Status = RequestStatus.QuorumNotReached, IsFailure = true, Answered = ["node-1"] });

    [Fact]
    public void Cancelled_request_is_not_a_failure() => AssertDiagnosis(
        "120 ms: the client cancelled the request; node-2 had not responded",
        Tone.Unknown,
        Put(120, Call("node-1", RequestCallKind.Read, 0, 1), Call("node-2", RequestCallKind.Read, 0, null, null)) with
        {
            Verb = "get",
            Status = RequestStatus.GivenUp,
            Answered = [],
            Needed = 0,
        });

    [Theory]
    [InlineData(RequestStatus.Overloaded, true, "node-1 was overloaded")]
    [InlineData(RequestStatus.StoreFull, true, "the disk is full on node-2")]
    [InlineData(RequestStatus.NotServing, false, "node-1 is not ready yet")]
    [InlineData(RequestStatus.TooManySiblings, false, "the key has 9 siblings; merge them before writing again")]
    [InlineData(RequestStatus.Failed, true, "internal error on node-1; see its log")]
    public void Diagnosis_gives_the_reason_for_each_rejection(RequestStatus status, bool isFailure, string reason) => AssertDiagnosis(
        $"1 ms: {reason}",
        isFailure ? Tone.Bad : Tone.Warn,
        Put(1, Call("node-2", RequestCallKind.Write, 0, 1, RequestCallOutcome.StoreFull)) with
        {
            Status = status,
            IsFailure = isFailure,
            Siblings = 9,
        });

    private static void AssertDiagnosis(string text, Tone tone, RequestEvent request) =>
        AssertDiagnosis(text, tone, Trace(("node-1", request)));

    private static void AssertDiagnosis(string text, Tone tone, RequestTrace trace) =>
        Assert.Equal(new TraceDiagnosis(tone, text), TraceDiagnosis.Of(trace));
}
