using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Operations;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>
/// Recovers the proposals that a failed proposer left in progress, without waiting for the key's next operation. It polls the local
/// registers for proposals that stay accepted but uncommitted, and has the <see cref="Proposer"/> run Paxos for those keys, which
/// completes or supersedes them. The key's first live replica starts after one second. Each further replica waits a second longer, so
/// that they do not preempt each other.
/// </summary>
internal sealed class ProposalRecovery(
    NodeContext node, RegisterStore registers, PendingProposals proposals, Proposer proposer, CoordinatorSelector selector,
    StepClient steps, LocalReplica local, RecordMemory memory)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RecoveryDelayPerReplicaRank = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RecoveryTimeout = TimeSpan.FromSeconds(3);

    /// <summary>If the faulty disk cannot store the result, each retry only preempts a healthy proposer, so retry rarely.</summary>
    private static readonly TimeSpan RetryDelayWithFaultyDisk = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How long a slow but working proposer can leave a register unchanged: one round ends late, and the next arrives late. After its own
    /// attempt, a later replica waits for a longer silence. Otherwise the replicas would preempt each other for as long as rounds are slow.
    /// </summary>
    private static readonly TimeSpan MaxProposerSilence = AcceptorRound.VoteTimeout * 2;

    // Also its own lock, because inquiries add to it concurrently.
    private readonly HashSet<ulong> _endedAttemptIds = [];
    private readonly RecoveryBackoff<ulong> _inquiryBackoff = new(node.Time);
    private readonly RecoveryBackoff<Key> _recoveryBackoff = new(node.Time);
    private Dictionary<Key, PendingProposal> _pending = [];

    internal async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        await using var inquiries = new RecoveryQueue<ulong>(node.Options.Paxos.MaxConcurrentRecoveries);
        await using var recoveries = new RecoveryQueue<Key>(node.Options.Paxos.MaxConcurrentRecoveries);
        while (true)
        {
            await LoadEarlierProposalsAsync(stopping);
            await loop.DelayAsync(PollInterval, stopping);
            var due = FindKeysDueForRecovery();
            ForgetResolvedAttempts();
            _recoveryBackoff.ForgetAllExcept(_pending.Keys);
            foreach (var key in due)
            {
                Schedule(key, inquiries, recoveries);
            }

            await inquiries.FillSlotsAsync();
            await recoveries.FillSlotsAsync();
            loop.CompletePass();
        }
    }

    private List<Key> FindKeysDueForRecovery()
    {
        var inProgress = registers.InProgress.ToArray();
        if (inProgress.Length == 0 && _pending.Count == 0)
        {
            return [];
        }

        var now = node.Time.GetTimestamp();
        var view = node.Members.Current;
        _pending = inProgress
            .Where(pair => pair.Value.Id != ProposalId.None && view.IsReplica(node.SelfId, pair.Key))
            .ToDictionary(static pair => pair.Key, pair => PendingProposalOf(pair.Key, pair.Value, now));
        node.Transactions.SetIntents([.. _pending.Values.Where(static each => each.Progress.Role is not null).Select(LockedAtOf)]);
        var due = _pending.Where(pair => IsDue(pair.Value, CountPrecedingLiveReplicas(view, pair.Key)));
        return [.. due.Select(static pair => pair.Key)];

        static long LockedAtOf(PendingProposal pending) => pending.AttemptSeenAt;
    }

    /// <summary>
    /// An attempt's end is remembered as long as one of its intents remains, because the anchor may have to write to prove it. If the
    /// anchor holds an intent too, that write restarts its delay, so two attempts that lock each other's anchors would otherwise postpone
    /// each other without end.
    /// </summary>
    private void ForgetResolvedAttempts()
    {
        var roles = _pending.Values.Select(static pending => pending.Progress.Role);
        var attemptIds = roles.OfType<Intent>().Select(static intent => intent.AttemptId).ToHashSet();
        _inquiryBackoff.ForgetAllExcept(attemptIds);
        lock (_endedAttemptIds)
        {
            _endedAttemptIds.IntersectWith(attemptIds);
        }
    }

    /// <summary>
    /// An intent is recovered only after its attempt has ended. The anchor is asked once for the whole attempt, because a large transaction
    /// has thousands of intents that are due while it runs.
    /// </summary>
    private void Schedule(Key key, RecoveryQueue<ulong> inquiries, RecoveryQueue<Key> recoveries)
    {
        var pending = _pending[key];
        if (pending.Progress.Role is Intent intent && !IsKnownToHaveEnded(intent))
        {
            if (!_inquiryBackoff.IsPausing(intent.AttemptId))
            {
                _ = inquiries.TryAdd(intent.AttemptId, () => InquireAsync(intent));
            }

            return;
        }

        if (_recoveryBackoff.IsPausing(key))
        {
            return;
        }

        var isQueued = recoveries.TryAdd(key, () => _recoveryBackoff.RunAsync(key, () => RecoverAsync(key, pending.Progress)));
        if (isQueued)
        {
            _pending[key] = pending with { AttemptedAt = node.Time.GetTimestamp() };
        }
    }

    private bool IsKnownToHaveEnded(Intent intent)
    {
        lock (_endedAttemptIds)
        {
            return _endedAttemptIds.Contains(intent.AttemptId);
        }
    }

    /// <returns>Always true, because an attempt that is still running is no reason to delay the next inquiry.</returns>
    private async Task<bool> InquireAsync(Intent intent)
    {
        var hasEnded = await _inquiryBackoff.RunAsync(
            intent.AttemptId, () => steps.HasEndedAsync(intent, Deadline.After(RecoveryTimeout, node.Time)));
        if (hasEnded)
        {
            lock (_endedAttemptIds)
            {
                _endedAttemptIds.Add(intent.AttemptId);
            }
        }

        return true;
    }

    private bool IsDue(PendingProposal pending, int rank)
    {
        if (node.Disk.IsFaulty && pending.AttemptedAt != 0 && node.Time.GetElapsedTime(pending.AttemptedAt) < RetryDelayWithFaultyDisk)
        {
            return false;
        }

        // The wait for a transaction preempts no proposer, so it needs no longer silence.
        var isRetryByLaterReplica = rank > 0 && pending.AttemptedAt != 0 && pending.Progress.Role is null;
        return isRetryByLaterReplica
            ? node.Time.GetElapsedTime(pending.ChangedAt) >= MaxProposerSilence + (RecoveryDelayPerReplicaRank * rank)
            : node.Time.GetElapsedTime(pending.SeenAt) >= RecoveryDelayPerReplicaRank * (1 + rank);
    }

    private PendingProposal PendingProposalOf(Key key, ProposalProgress progress, long now)
    {
        // Restart the delay for each new proposal. A busy key has one in progress at most polls, although its proposer is healthy.
        var previous = _pending.GetValueOrDefault(key);
        return previous with
        {
            Progress = progress,
            SeenAt = previous.Progress.Id == progress.Id ? previous.SeenAt : now,
            AttemptSeenAt = previous.Progress.Role?.AttemptId == progress.Role?.AttemptId ? previous.AttemptSeenAt : now,
            ChangedAt = previous.Progress == progress ? previous.ChangedAt : now,
        };
    }

    private async Task<bool> RecoverAsync(Key key, ProposalProgress progress)
    {
        // Skip the key if its proposal is no longer in progress. Another replica may have recovered it while this node processed earlier
        // keys.
        var hasProposal = await registers.MayHaveProposalAsync(key);
        if (!hasProposal || !registers.InProgress.Contains(key, progress.Id))
        {
            return true;
        }

        // Another proposer has prepared while this recovery was queued. A later poll decides again whether it is due.
        if (progress.Role is null && registers.InProgress.Find(key)?.PromisedBallotNumber > progress.PromisedBallotNumber)
        {
            return true;
        }

        // A large record would hold its memory until each attempt times out, and so crowd out the keys that have a majority.
        var sizeBytes = Math.Max(progress.SizeBytes, await local.ReadSizeAsync(key, isForPaxos: false));
        if (sizeBytes > memory.SmallSizeBytes && !Majority.IsReachedBy(node.Members.Current.WriteGroupsOf(key), selector.IsWorking))
        {
            return false;
        }

        if (progress.Role is not null)
        {
            // Leave the key to its current proposer, because a takeover would make a slow transaction repeat its work.
            var isUnlocked = await steps.UnlockAsync(key, Deadline.After(RecoveryTimeout, node.Time));
            if (!isUnlocked || !registers.InProgress.Contains(key, progress.Id))
            {
                return isUnlocked;
            }
        }

        // Reserve only now, because unlocking has an operation's reservation.
        using var lease = memory.Recoveries.CreateLease();
        var isReserved = await memory.ReserveCopiesAsync(
            lease, sizeBytes, node.Members.Current.Settings.Quorum.Replicas, isForPaxos: true, Deadline.After(RecoveryTimeout, node.Time));
        return isReserved && await proposer.RecoverAsync(key, Deadline.After(RecoveryTimeout, node.Time));
    }

    /// <summary>
    /// Adds the proposals that were accepted before the restart to <see cref="RegisterStore.InProgress"/>, unless that is done.
    /// </summary>
    private async Task LoadEarlierProposalsAsync(CancellationToken stopping)
    {
        for (var partition = 0; partition < node.Space.Count; partition++)
        {
            try
            {
                await proposals.LoadAsync(partition, stopping);
            }
            catch (StoreBusyException)
            {
                // The store is overloaded, which affects all partitions.
                return;
            }
            catch (StoreException)
            {
                // The next poll retries this partition, and the disk monitor reports the fault.
            }
        }
    }

    /// <summary>How many live replicas precede this node as the key's proposer.</summary>
    private int CountPrecedingLiveReplicas(ClusterView view, Key key) =>
        view.ProposerOrderOf(key).TakeWhile(nodeId => nodeId != node.SelfId).Count(selector.IsReachable);

    /// <summary>A key's in-progress proposal.</summary>
    /// <param name="Progress">The proposal's ID and the promised ballot.</param>
    /// <param name="SeenAt">The timestamp of the first poll that found this proposal.</param>
    /// <param name="ChangedAt">The timestamp of the first poll that found this progress.</param>
    /// <param name="AttemptedAt">The timestamp at which a recovery of the key was last queued; 0 for none.</param>
    /// <param name="AttemptSeenAt">The timestamp of the first poll that found its transaction's attempt, under any ballot.</param>
    private readonly record struct PendingProposal(
        ProposalProgress Progress, long SeenAt, long ChangedAt, long AttemptedAt, long AttemptSeenAt);
}
