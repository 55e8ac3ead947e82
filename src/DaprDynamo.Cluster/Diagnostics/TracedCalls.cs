using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Diagnostics;

/// <summary>
/// The calls that one operation made to members, with their outcomes. It holds no values, because observers retain it for a while after
/// the response. Calls can still end during that time. Thread-safe.
/// </summary>
public sealed class TracedCalls
{
    /// <summary>Limits the trace of a large or often repeated transaction.</summary>
    private const int MaxSteps = 60;

    private readonly TimeProvider _time;
    private readonly long _startedAt;

    // Also the lock. It is null if only the wait for a proposer is recorded.
    private readonly List<TracedCall>? _calls;
    private int _inFlightCallCount;

    internal TracedCalls(TimeProvider time, long startedAt, bool isRecording)
    {
        _time = time;
        _startedAt = startedAt;
        _calls = isRecording ? new(capacity: 4) : null;
    }

    /// <summary>Whether calls are recorded for this operation; see <see cref="IOperationObserver.ShouldRecordCalls"/>.</summary>
    public bool IsRecording => _calls is not null;

    /// <summary>The calls so far, in the order in which they were made.</summary>
    public IReadOnlyList<TracedCall> Current
    {
        get
        {
            if (_calls is null)
            {
                return [];
            }

            lock (_calls)
            {
                return [.. _calls];
            }
        }
    }

    /// <summary>Whether any call is still waiting for its response.</summary>
    public bool HasCallsInFlight => Volatile.Read(ref _inFlightCallCount) > 0;

    /// <summary>How long a linearizable operation waited behind earlier operations on its key; null if it did not wait.</summary>
    public TimeSpan? QueuedFor { get; private set; }

    /// <summary>The number of other operations that shared this operation's Paxos rounds.</summary>
    public int BatchedWith { get; private set; }

    /// <summary>Records that a linearizable operation has left its key's queue, and that its Paxos rounds begin.</summary>
    /// <param name="hasWaited">Whether earlier operations on the key had to finish first.</param>
    /// <param name="batchedWith">See <see cref="BatchedWith"/>.</param>
    internal void NoteDequeued(bool hasWaited, int batchedWith)
    {
        QueuedFor = hasWaited ? _time.GetElapsedTime(_startedAt) : null;
        BatchedWith = batchedWith;
    }

    /// <summary>Records the start of a call to a member.</summary>
    /// <param name="nodeId">The member that is called. For a local write, it is the coordinator itself.</param>
    /// <param name="kind">The purpose of the call.</param>
    /// <param name="fallbackForId">The replica for which the member acts as fallback; null if the member is a replica.</param>
    /// <param name="isHedge">Whether the call is made because another member is slow.</param>
    /// <returns>An object to dispose of when the call ends; null if calls are not recorded.</returns>
    internal OperationTrace.InFlightCall? Begin(
        string nodeId, CallKind kind, string? fallbackForId = null, bool isHedge = false, PaxosPhase? phase = null)
    {
        if (_calls is null)
        {
            return null;
        }

        lock (_calls)
        {
            _calls.Add(new TracedCall(nodeId, kind, fallbackForId, isHedge, _time.GetElapsedTime(_startedAt)) { Phase = phase });
            _inFlightCallCount++;
            return new OperationTrace.InFlightCall(this, _calls.Count - 1);
        }
    }

    /// <summary>Records a step of a transaction after it has ended, because only its result names the proposer.</summary>
    /// <remarks>Requires <see cref="IsRecording"/>.</remarks>
    internal void AddStep(string nodeId, TransactionPhase phase, long startedAt, long endedAt, PeerFailureKind? failure)
    {
        var call = new TracedCall(nodeId, CallKind.Write, FallbackForId: null, IsHedge: false, _time.GetElapsedTime(_startedAt, startedAt))
        {
            Step = phase,
            Duration = _time.GetElapsedTime(startedAt, endedAt),
            HasResponse = true,
            Failure = failure,
        };
        lock (_calls!)
        {
            // The last steps show how the transaction has ended.
            if (_calls.Count == MaxSteps)
            {
                _calls.RemoveAt(MaxSteps / 2);
            }

            _calls.Add(call);
        }
    }

    internal void End(int index, PeerResponse? response)
    {
        lock (_calls!)
        {
            var begun = _calls[index];
            var read = (response as ReplicaRead)?.Versions;
            _calls[index] = begun with
            {
                Duration = _time.GetElapsedTime(_startedAt) - begun.Start,
                HasResponse = response is not null,
                Failure = (response as PeerFailure)?.Kind,
                SiblingCount = read?.Siblings.Length,
                CausalContext = read?.Context,
            };
            _inFlightCallCount--;
        }
    }
}

/// <summary>One call of an operation to a member.</summary>
/// <param name="NodeId">The member; it may be the coordinator itself.</param>
/// <param name="Kind">The purpose of the call.</param>
/// <param name="FallbackForId">The replica for which the member acts as fallback; null if the member is a replica.</param>
/// <param name="IsHedge">Whether the call was made because another member was slow.</param>
/// <param name="Start">When the call began, relative to the start of the operation.</param>
public sealed record TracedCall(string NodeId, CallKind Kind, string? FallbackForId, bool IsHedge, TimeSpan Start)
{
    /// <summary>The Paxos phase; null for a call outside Paxos.</summary>
    public PaxosPhase? Phase { get; init; }

    /// <summary>The phase of a transaction; null for a call of any other operation.</summary>
    public TransactionPhase? Step { get; init; }

    /// <summary>The duration of the call; null while it is in flight.</summary>
    public TimeSpan? Duration { get; init; }

    /// <summary>Whether a response arrived; false while the call is in flight, and if it was abandoned.</summary>
    public bool HasResponse { get; init; }

    /// <summary>Why the call failed; null if no failure was reported.</summary>
    public PeerFailureKind? Failure { get; init; }

    /// <summary>How many siblings the member returned; null unless the call is a successful read.</summary>
    public int? SiblingCount { get; init; }

    /// <summary>The causal context of the member's record; null unless the call is a successful read.</summary>
    public VersionVector? CausalContext { get; init; }
}

/// <summary>The purpose of a call to a member.</summary>
public enum CallKind
{
    /// <summary>Reads the member's record of the key.</summary>
    Read,

    /// <summary>Stores the record on a replica.</summary>
    Write,

    /// <summary>Stores the record as a hint for an unreachable replica.</summary>
    Hint,

    /// <summary>Sends the record to a stale replica.</summary>
    Repair,

    /// <summary>Forwards the whole operation to the member, which coordinates it.</summary>
    Coordinate,
}

/// <summary>The Paxos round to which a call belongs.</summary>
public enum PaxosPhase
{
    /// <summary>Reads the acceptors' state, without a ballot.</summary>
    Read,

    /// <summary>Asks the acceptors to promise a ballot (phase 1).</summary>
    Prepare,

    /// <summary>Proposes the new record (phase 2).</summary>
    Accept,

    /// <summary>Makes the replicas store the chosen record.</summary>
    Commit,

    /// <summary>Stores the result of a linearizable read on the replicas that lack it.</summary>
    WriteBack,
}

/// <summary>The phase of a transaction to which a call to a key's proposer belongs.</summary>
public enum TransactionPhase
{
    /// <summary>Registers an attempt at the anchor.</summary>
    Begin,

    /// <summary>Checks the conditions of the other keys, and locks them.</summary>
    Intent,

    /// <summary>Stores the outcome at the anchor.</summary>
    Decide,

    /// <summary>Makes the writes visible, and unlocks the keys.</summary>
    Apply,

    /// <summary>Unlocks the keys without changing them.</summary>
    Abort,

    /// <summary>Reads the keys without locking them.</summary>
    Observe,
}
