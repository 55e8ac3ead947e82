using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>A round's request to one acceptor.</summary>
internal readonly record struct AcceptorCall(AcceptorRound Round, PeerRequest Request);

/// <summary>
/// Collects one driver's requests to one acceptor, and decides when they leave as a message. As in a group commit, a lone request leaves at
/// once, and those that arrive before its response share the next message. A commit for which no client waits leaves with the next message,
/// and so shares its fsync. No request waits longer than <see cref="MaxDelay"/>.
/// </summary>
internal sealed class AcceptorLane(string nodeId, CapacityLimits limits, TimeProvider time)
{
    /// <summary>Watches see a write this much later at most, and so does a slow acceptor its next message.</summary>
    internal static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(5);

    private readonly List<AcceptorCall> _calls = [];
    private AcceptorCall[]? _unanswered;
    private Deadline _unansweredUntil;
    private Deadline _deferredUntil;
    private bool _isUrgent;

    internal string NodeId => nodeId;

    internal bool IsEmpty => _calls.Count == 0;

    /// <summary>Whether a new request would wait for a response, or share its message.</summary>
    internal bool IsBusy => !IsEmpty || (_unanswered is not null && !_unansweredUntil.HasPassed(time));

    /// <summary>When the next message must leave; never if the lane is empty.</summary>
    internal Deadline DueAt => (IsEmpty, _isUrgent) switch
    {
        (true, _) => Deadline.Never,
        (_, false) => _deferredUntil,
        _ => _unanswered is null ? default : _unansweredUntil.Min(_deferredUntil),
    };

    internal void Add(AcceptorCall call)
    {
        if (IsEmpty)
        {
            _deferredUntil = Deadline.After(MaxDelay, time);
        }

        _calls.Add(call);
        _isUrgent |= !call.Round.IsDeferred;
    }

    /// <summary>Stops the deferred commits from waiting for other requests.</summary>
    internal void Expedite() => _isUrgent = !IsEmpty;

    /// <summary>Removes the requests of the next message. They have one ring, so that the acceptor checks it once.</summary>
    internal AcceptorCall[] TakeMessage()
    {
        var ring = _calls[0].Round.Context.View.RingStep;
        var count = 0;
        var sizeBytes = 0L;
        while (count < Math.Min(_calls.Count, 2 * limits.ConcurrentBatchOperations)
            && sizeBytes < limits.MaxRequestBundleSizeBytes
            && _calls[count].Round.Context.View.RingStep == ring)
        {
            sizeBytes += (_calls[count].Request as AcceptRequest)?.Proposal.SizeBytes ?? 0;
            count++;
        }

        var message = CollectionsMarshal.AsSpan(_calls)[..count].ToArray();
        _calls.RemoveRange(0, count);
        _isUrgent = !IsEmpty;
        _deferredUntil = default;
        _unanswered = message;
        _unansweredUntil = Deadline.After(MaxDelay, time);
        return message;
    }

    /// <summary>Only the latest message holds back the next one, so that a lost message delays a single successor.</summary>
    internal void OnAnswered(AcceptorCall[] message) => _unanswered = message == _unanswered ? null : _unanswered;
}
