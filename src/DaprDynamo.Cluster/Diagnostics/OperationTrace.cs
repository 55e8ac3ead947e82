using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Cluster.Diagnostics;

/// <summary>
/// Traces one operation from its start to the response. It is a value, so that an operation whose trace the observer does not keep
/// allocates none. It references the client's value and the key's record. To avoid retaining those, an observer should copy what it needs
/// immediately and keep only <see cref="Calls"/>.
/// </summary>
public readonly record struct OperationTrace
{
    private readonly IOperationObserver _observer;
    private readonly TimeProvider _time;
    private readonly long _startedAt;

    private OperationTrace(IOperationObserver observer, KeyOperation operation, bool recordsCalls, TimeProvider time)
    {
        _observer = observer;
        _time = time;
        _startedAt = time.GetTimestamp();
        Operation = operation;

        // Only an operation that turns out to be slow is kept without its calls, and its wait for a proposer is the usual reason.
        var mayWaitForProposer = operation.Route != OperationRoute.QuorumRead;
        Calls = recordsCalls || mayWaitForProposer ? new TracedCalls(time, _startedAt, recordsCalls) : null;
    }

    /// <summary>The client's operation.</summary>
    public KeyOperation Operation { get; }

    /// <summary>Whether the trace is that of a transaction. <see cref="Operation"/> then only stands for it, on its anchor.</summary>
    public bool IsTransaction { get; internal init; }

    /// <summary>Whether another node forwarded the operation to this one.</summary>
    public bool IsForwarded { get; private init; }

    /// <summary>When the operation started, by the node's wall clock.</summary>
    public DateTimeOffset StartedAt => _time.GetUtcNow() - _time.GetElapsedTime(_startedAt);

    /// <summary>The requests that the operation sent to members, and its wait for a proposer; null if neither is recorded.</summary>
    public TracedCalls? Calls { get; private init; }

    /// <summary>The result; null while the operation is running, or if it ended with a <see cref="Failure"/>.</summary>
    public OperationResult? Result { get; private init; }

    /// <summary>
    /// The exception that ended the operation, such as <see cref="OperationCanceledException"/> if the client cancelled it; otherwise
    /// null.
    /// </summary>
    public Exception? Failure { get; private init; }

    /// <summary>The time from the start of the operation to its result or failure.</summary>
    public TimeSpan Duration { get; private init; }

    /// <summary>Starts to trace an operation.</summary>
    /// <param name="observer">Receives the completed trace; null if tracing is disabled.</param>
    /// <param name="isForwarded">See <see cref="IsForwarded"/>.</param>
    /// <param name="mayRecordCalls">
    /// False to record no calls, because another operation of the same batch records their shared messages.
    /// </param>
    /// <param name="time">The node's clock.</param>
    /// <returns>The trace; null if there is no observer.</returns>
    internal static OperationTrace? Begin(
        IOperationObserver? observer, KeyOperation operation, bool isForwarded, bool mayRecordCalls, TimeProvider time)
    {
        if (observer is null)
        {
            return null;
        }

        var recordsCalls = mayRecordCalls && observer.ShouldRecordCalls();
        return new OperationTrace(observer, operation, recordsCalls, time) { IsForwarded = isForwarded };
    }

    /// <summary>Returns a trace that records the wait for a proposer, for a quorum read that turns out to need one.</summary>
    internal OperationTrace BeforeWaitForProposer() => this with { Calls = Calls ?? new(_time, _startedAt, isRecording: false) };

    /// <summary>Notifies the observer that the operation has a result.</summary>
    internal void Complete(OperationResult result) => End(result, failure: null);

    /// <summary>Notifies the observer that the operation has thrown.</summary>
    internal void Fail(Exception failure) => End(result: null, failure);

    private void End(OperationResult? result, Exception? failure) =>
        _observer.OnCompleted(this with { Result = result, Failure = failure, Duration = _time.GetElapsedTime(_startedAt) });

    /// <summary>A call in flight. Disposing of it records its duration and outcome.</summary>
    internal sealed class InFlightCall(TracedCalls calls, int index) : IDisposable
    {
        /// <summary>The response; null if the caller stopped waiting for it.</summary>
        internal PeerResponse? Response { get; set; }

        /// <summary>Awaits a member's response, records the call's duration and outcome in the trace, and returns the response.</summary>
        internal async Task<PeerResponse> AwaitAndRecordAsync(Task<PeerResponse> response)
        {
            using (this)
            {
                Response = await response;
                return Response;
            }
        }

        public void Dispose() => calls.End(index, Response);
    }
}

/// <summary>Observes every client operation of a node, for metrics and traces.</summary>
public interface IOperationObserver
{
    /// <summary>Called when an operation starts. Must not block.</summary>
    /// <returns>Whether to record the operation's calls to members, which is the most expensive part of a trace.</returns>
    bool ShouldRecordCalls();

    /// <summary>
    /// Called when an operation has a result, fails or is cancelled. Some of its calls may still be in flight, and more may follow. Must
    /// not block.
    /// </summary>
    void OnCompleted(OperationTrace trace);
}
