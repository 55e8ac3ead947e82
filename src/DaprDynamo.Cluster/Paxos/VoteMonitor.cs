using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Shows that this node's acceptor is at rest during a <see cref="WritePause"/>: each change for which it has voted is in its records and
/// its change log, and it has voted for no further one. Every linearizable write needs votes, whichever node proposes it, so none takes
/// effect while all acceptors are at rest. Thread-safe.
/// </summary>
internal sealed class VoteMonitor(WriteGate gate, RegisterStore registers, TimeProvider time)
{
    /// <summary>Bounds the delay if a message ends between a check and the wait.</summary>
    private static readonly TimeSpan MaxWaitForMessage = TimeSpan.FromMilliseconds(5);

    private readonly Lock _lock = new();
    private readonly List<PeerRequest> _messagesInStore = [];
    private readonly AsyncPulse _messageEnded = new(time);
    private WritePause? _markedPause;
    private long _mark;

    // Messages that began outside a pause are only counted, which needs no lock. A pause waits for all of them.
    private int _unlistedCount;

    /// <summary>Call it before a message changes any register.</summary>
    /// <returns>Whether the message is listed, for <see cref="End"/>.</returns>
    internal bool Begin(PeerRequest message)
    {
        if (gate.Current is null)
        {
            Interlocked.Increment(ref _unlistedCount);
            return false;
        }

        lock (_lock)
        {
            _messagesInStore.Add(message);
            return true;
        }
    }

    /// <summary>Call it after the message's changes are logged, and before its votes are sent.</summary>
    internal void End(PeerRequest message, bool isListed)
    {
        // The mark must change while the message still counts as in the store.
        var pause = gate.Current;
        if (pause is not null && HasPart(message, pause.IsVoteForChange))
        {
            lock (_lock)
            {
                _mark++;
            }
        }

        if (isListed)
        {
            RemoveFromList(message);
        }
        else
        {
            Interlocked.Decrement(ref _unlistedCount);
        }

        if (pause is not null)
        {
            _messageEnded.PulseAll();
        }
    }

    /// <summary>Waits until the acceptor holds no uncommitted change.</summary>
    /// <param name="isReplica">Whether this node replicates a key. A former replica's proposals do not count.</param>
    /// <returns>A mark that two calls share only if there was no vote for a change in between; null if the pause has ended.</returns>
    internal async Task<long?> DrainAsync(WritePause pause, Func<Key, bool> isReplica)
    {
        while (gate.Current == pause)
        {
            // Keep this order: a vote reaches the table before the mark, and a commit may leave the table before it is logged.
            var mark = ReadMark(pause);
            var hasProposal = await HasProposalAsync(pause, isReplica);
            if (!hasProposal && !HasMessageInStore(pause) && gate.Current == pause)
            {
                return mark;
            }

            await _messageEnded.WaitAsync(MaxWaitForMessage, CancellationToken.None);
        }

        return null;
    }

    private static bool HasPart(PeerRequest message, Func<PeerRequest, bool> predicate) =>
        message is RequestBundle bundle ? bundle.Requests.Any(predicate) : predicate(message);

    private void RemoveFromList(PeerRequest message)
    {
        lock (_lock)
        {
            // Requests are records, whose equality would compare their values.
            _messagesInStore.RemoveAt(_messagesInStore.FindIndex(listed => ReferenceEquals(listed, message)));
        }
    }

    /// <summary>Each pause starts with a new mark, because votes between two pauses are not counted.</summary>
    private long ReadMark(WritePause pause)
    {
        lock (_lock)
        {
            _mark += _markedPause == pause ? 0 : 1;
            _markedPause = pause;
            return _mark;
        }
    }

    private async Task<bool> HasProposalAsync(WritePause pause, Func<Key, bool> isReplica)
    {
        foreach (var (key, progress) in registers.InProgress.ToArray())
        {
            // A corrupt register has no ID, and may hold a decision about any key.
            var isRelevant = isReplica(key) && (progress.Id == ProposalId.None || pause.AppliesTo(key, progress.Role));
            if (isRelevant && await registers.MayHaveProposalAsync(key))
            {
                return true;
            }
        }

        return false;
    }

    private bool HasMessageInStore(WritePause pause)
    {
        lock (_lock)
        {
            return Volatile.Read(ref _unlistedCount) > 0 || _messagesInStore.Exists(
                message => HasPart(message, pause.IsVoteForChange) || HasPart(message, pause.IsCommitOfChange));
        }
    }
}
