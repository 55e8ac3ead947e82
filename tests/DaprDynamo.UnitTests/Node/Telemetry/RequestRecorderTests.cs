using System.Collections.Immutable;
using System.Diagnostics;
using System.Runtime.CompilerServices;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Telemetry;
using DaprDynamo.ServiceDefaults.Logging;
using DaprDynamo.UnitTests.Cluster;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace DaprDynamo.UnitTests.Node.Telemetry;

public sealed class RequestRecorderTests : IDisposable
{
    private readonly ManualTime _time = new();
    private readonly EventViews _events = new(4096);
    private readonly RequestRecorder _recorder;

    public RequestRecorderTests() => _recorder = new RequestRecorder(
        new NodeOptions { NodeId = "node-1" }, _events, new LoggedTraces(), new(_time, NullLogger.Instance), _time,
        NullLogger<RequestRecorder>.Instance);

    [Fact]
    public void Sampling_keeps_failures_and_slow_requests()
    {
        for (var request = 0; request < 1000; request++)
        {
            Run(OperationStatus.Found);
        }

        Run(OperationStatus.QuorumNotReached);
        Run(OperationStatus.Found, tookMs: 300);
        _time.Advance(TimeSpan.FromSeconds(2));
        _recorder.PublishCompletedOperations();

        var kept = RecordedRequests();
        Assert.Equal(1002, kept.Count + _recorder.UnrecordedOperationCount);
        Assert.InRange(kept.Count, 102, 502);
        Assert.Single(kept, request => request.IsFailure);
        Assert.Single(kept, request => request.DurationMs >= 300);
    }

    [Fact]
    public void Cancelled_and_failed_requests_are_recorded()
    {
        Assert.Throws<OperationCanceledException>(() => Run(OperationStatus.Found, call: _ => throw new OperationCanceledException()));
        Assert.Throws<FormatException>(() => Run(OperationStatus.Found, call: _ => throw new FormatException()));
        _time.Advance(TimeSpan.FromSeconds(1));
        _recorder.PublishCompletedOperations();

        Assert.Equal(
            [(RequestStatus.GivenUp, false), (RequestStatus.Failed, true)],
            RecordedRequests().Select(request => (request.Status, request.IsFailure)));
        Assert.Equal("node-1", RecordedRequests()[0].Coordinator);
    }

    [Fact]
    public void Under_load_every_failure_is_recorded_but_some_without_their_replica_calls()
    {
        for (var request = 0; request < 20_000; request++)
        {
            Run(OperationStatus.Found, call: Call);
        }

        for (var request = 0; request < 20; request++)
        {
            Run(OperationStatus.QuorumNotReached, call: Call);
        }

        _time.Advance(TimeSpan.FromSeconds(1));
        _recorder.PublishCompletedOperations();

        var failures = RecordedRequests().Where(request => request.IsFailure).ToList();
        Assert.Equal(20, failures.Count);
        Assert.Contains(failures, request => !request.HasCallsNoted && request.Calls.Count == 0);
        Assert.All(RecordedRequests().Where(request => request.HasCallsNoted), request => Assert.Single(request.Calls));

        static void Call(OperationTrace trace)
        {
            using var call = trace.Calls?.Begin("node-2", CallKind.Read);
            call?.Response = new ReplicaRead(DottedVersionVectorSet.Empty);
        }
    }

    [Fact]
    public void Read_that_is_not_kept_allocates_no_trace()
    {
        using var activity = new Activity("request").SetParentId($"00-{0xab:x32}-{1:x16}-00").Start();
        var read = new ReadKey(Key.FromText("cart"), null);
        var result = new OperationResult(OperationStatus.Found, "node-1", OperationEffect.None);
        TraceMany();
        _time.Advance(TimeSpan.FromSeconds(1));
        TraceMany();
        var before = GC.GetAllocatedBytesForCurrentThread();

        TraceMany();

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 10_000);

        void TraceMany()
        {
            for (var count = 0; count < 10_000; count++)
            {
                OperationTrace.Begin(_recorder, read, isForwarded: false, mayRecordCalls: true, _time)?.Complete(result);
            }
        }
    }

    [Fact]
    public void Event_queue_is_bounded_and_reserves_capacity_for_failures()
    {
        for (var second = 0; second < 20; second++)
        {
            for (var request = 0; request < 1000; request++)
            {
                Run(OperationStatus.Found);
            }

            _time.Advance(TimeSpan.FromSeconds(1));
        }

        for (var request = 0; request < 5000; request++)
        {
            Run(OperationStatus.QuorumNotReached);
        }

        _time.Advance(TimeSpan.FromSeconds(2));
        _recorder.PublishCompletedOperations();
        Assert.Equal(4096, RecordedRequests().Count);
        Assert.InRange(RecordedRequests().Count(request => request.IsFailure), 2048, 4096);
        Assert.Equal(25_000, RecordedRequests().Count + _recorder.UnrecordedOperationCount);
    }

    [Fact]
    public void Failed_batch_is_recorded_even_if_failed_operations_fill_the_queue()
    {
        for (var operation = 0; operation < 5000; operation++)
        {
            Run(OperationStatus.QuorumNotReached);
        }

        using var activity = new Activity("request").Start();
        RequestOperations.Attach(isSampled: false);
        Run(OperationStatus.QuorumNotReached);
        new HttpRequestRecorder(new NodeOptions { NodeId = "node-1" }, _recorder, _events, _time)
            .Record(new(new DefaultHttpContext(), KeyOperationNames.Batch, 200, TimeSpan.Zero), invalidOperationCount: 0);
        _time.Advance(TimeSpan.FromSeconds(1));
        _recorder.PublishCompletedOperations();

        var requests = _events.Requests.Read(0, 4096).Events.OfType<RequestEvent>();
        var batch = Assert.Single(requests, request => request.TraceId == activity.TraceId.ToHexString());
        Assert.True(Assert.Single(batch.Rows!).IsFailure);
    }

    [Fact]
    public void Request_is_recorded_only_after_replica_calls_that_outlast_its_response()
    {
        OperationTrace.InFlightCall? late = null;
        Run(OperationStatus.Found, call: trace => late = trace.Calls?.Begin("node-2", CallKind.Read, isHedge: true));
        _time.Advance(TimeSpan.FromMilliseconds(100));
        _recorder.PublishCompletedOperations();
        Assert.Empty(RecordedRequests());

        late!.Response = new ReplicaRead(DottedVersionVectorSet.Empty);
        late.Dispose();
        _recorder.PublishCompletedOperations();
        var call = Assert.Single(Assert.Single(RecordedRequests()).Calls);
        Assert.Equal(
            ("node-2", RequestCallKind.Read, true, RequestCallOutcome.Ok, 0),
            (call.NodeId, call.Kind, call.IsHedge, call.Outcome, call.Siblings));
        Assert.Equal(100, call.DurationMs!.Value, 3);
    }

    [Fact]
    public void Request_is_recorded_even_if_a_replica_call_never_completes()
    {
        Run(OperationStatus.Found, call: trace => trace.Calls?.Begin("node-2", CallKind.Read));
        _time.Advance(TimeSpan.FromSeconds(1));
        _recorder.PublishCompletedOperations();
        var call = Assert.Single(Assert.Single(RecordedRequests()).Calls);
        Assert.Null(call.Outcome);
        Assert.Null(call.DurationMs);
    }

    [Fact]
    public void Queued_requests_do_not_keep_their_values_in_memory()
    {
        var values = RunWithValues();
        GC.Collect();
        Assert.All(values, value => Assert.False(value.IsAlive));

        _time.Advance(TimeSpan.FromSeconds(1));
        _recorder.PublishCompletedOperations();
        Assert.Equal(1, Assert.Single(Assert.Single(RecordedRequests()).Calls).Siblings);
    }

    // A separate method that is never inlined, so that no stack slot of the test keeps the values alive.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference[] RunWithValues()
    {
        var written = new byte[1024];
        var read = new byte[1024];
        var trace = OperationTrace.Begin(
            _recorder, WriteKey.Create(Key.FromText("cart"), null, written), isForwarded: false, mayRecordCalls: true, _time)!.Value;
        var record = DottedVersionVectorSet.Empty.Write(VersionVector.Empty, new Actor("node-1", 1, 1), read, out _);
        using (var call = trace.Calls?.Begin("node-2", CallKind.Read))
        {
            call!.Response = new ReplicaRead(record);
        }

        trace.Complete(
            new OperationResult(OperationStatus.Created, "node-1", OperationEffect.Applied)
            {
                Versions = record,
                Responders = ["node-1"],
                RequiredResponses = 1,
                ReplicaCount = 3,
            });
        return [new WeakReference(written), new WeakReference(read)];
    }

    [Fact]
    public void Recorded_quorum_latency_ends_at_the_response_that_completes_the_quorum()
    {
        Run(OperationStatus.Found, needed: 2, call: trace =>
        {
            foreach (var nodeId in new[] { "node-1", "node-2", "node-3" })
            {
                using var call = trace.Calls?.Begin(nodeId, CallKind.Read);
                _time.Advance(TimeSpan.FromMilliseconds(10));
                call?.Response = new ReplicaRead(DottedVersionVectorSet.Empty);
            }
        });
        _time.Advance(TimeSpan.FromMilliseconds(100));
        _recorder.PublishCompletedOperations();
        Assert.Equal(20, Assert.Single(RecordedRequests()).QuorumMs!.Value, 3);
    }

    [Theory]
    [InlineData(OperationStatus.Written, 0, 20.0)]
    [InlineData(OperationStatus.Written, 1, 20.0)]
    [InlineData(OperationStatus.Written, 2, 50.0)]
    [InlineData(OperationStatus.QuorumNotReached, 1, null)]
    public void Quorum_is_the_commit_only_if_the_response_waited_for_it(OperationStatus status, int commitsInTime, double? quorumMs)
    {
        List<OperationTrace.InFlightCall> commits = [];
        Run(status, needed: 2, call: trace =>
        {
            Begin(trace, PaxosPhase.Accept).ForEach(Respond);
            commits = Begin(trace, PaxosPhase.Commit);
            commits[..commitsInTime].ForEach(Respond);
        });
        commits[commitsInTime..].ForEach(Respond);

        _time.Advance(TimeSpan.FromMilliseconds(100));
        _recorder.PublishCompletedOperations();

        Assert.Equal(quorumMs, Assert.Single(RecordedRequests()).QuorumMs);

        static List<OperationTrace.InFlightCall> Begin(OperationTrace trace, PaxosPhase phase) =>
            [.. Enumerable.Range(1, 3).Select(n => trace.Calls!.Begin($"node-{n}", CallKind.Write, null, isHedge: false, phase)!)];

        void Respond(OperationTrace.InFlightCall call)
        {
            _time.Advance(TimeSpan.FromMilliseconds(10));
            call.Response = new AcceptorResponse(IsGranted: true, Ballot.None);
            call.Dispose();
        }
    }

    public void Dispose() => _recorder.Dispose();

    private void Run(OperationStatus status, int tookMs = 0, int needed = 1, Action<OperationTrace>? call = null)
    {
        var trace = OperationTrace.Begin(
            _recorder, new ReadKey(Key.FromText("cart"), null), isForwarded: false, mayRecordCalls: true, _time)!.Value;
        try
        {
            call?.Invoke(trace);
            _time.Advance(TimeSpan.FromMilliseconds(tookMs));
            trace.Complete(
                new OperationResult(status, "node-1", OperationResult.EffectOf(status))
                {
                    Responders = ImmutableArray.Create("node-1"),
                    RequiredResponses = needed,
                    ReplicaCount = 3,
                });
        }
        catch (Exception failure)
        {
            trace.Fail(failure);
            throw;
        }
    }

    private List<RequestEvent> RecordedRequests() => [.. _events.Operations.Read(0, 4096).Events.OfType<RequestEvent>()];
}
