using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>
/// Lets a node's transactions on the same keys take turns. An intent on a key that an older transaction still needs gets its attempt
/// aborted, so without turns, most of the work on contended keys is undone again. Safety does not depend on them. Thread-safe.
/// </summary>
internal sealed class TransactionTurns(NodeContext node)
{
    /// <summary>The part of its time that a transaction may wait. With less left, it would risk an unknown outcome.</summary>
    private const double MaxWaitFraction = 0.8;

    /// <summary>A turn ends after this long, because its transaction may be stuck on a key that others do not need.</summary>
    private static readonly TimeSpan MaxTurnTime = ProposalQueue.WaitReportInterval;

    private readonly Lock _lock = new();
    private readonly Dictionary<Key, List<Turn>> _turnsByKey = [];

    /// <summary>Queues a transaction behind the earlier ones on the keys that get an intent.</summary>
    /// <returns>The turn, to dispose of when the transaction ends; null if it needs none.</returns>
    internal Turn? Enqueue(TransactionPlan plan)
    {
        if (!Transaction.TakesTurns(plan.HasWrites, keyCount: plan.Others.Length + 1))
        {
            return null;
        }

        lock (_lock)
        {
            var rivals = plan.Others.SelectMany(key => _turnsByKey.GetValueOrDefault(key.Key) ?? []);
            Task[] earlier = [.. rivals.Distinct().Select(static turn => turn.Task)];
            var own = new Turn(this, [.. plan.Keys.Select(static key => key.Key)], WhenAllEndedAsync(earlier))
            {
                BusiestKey = earlier.Length == 0 ? null : FindBusiestKey(plan),
            };
            foreach (var key in plan.Keys)
            {
                ref var turns = ref CollectionsMarshal.GetValueRefOrAddDefault(_turnsByKey, key.Key, out _);
                turns ??= [];
                turns.Add(own);

                // Report the contention here, because the key's proposer does not see that several transactions wait behind a running one.
                if (turns.Count > 2 && earlier.Length > 0)
                {
                    node.Contention?.OnContended(key.Key);
                }
            }

            return own;
        }
    }

    /// <summary>Waits for the earlier turns, and then starts this one.</summary>
    /// <returns>False if the queue is too long for the deadline. Going ahead would then only slow down the others.</returns>
    internal async ValueTask<bool> WaitAsync(Turn? turn, Deadline deadline, Deadline turnDeadline)
    {
        if (turn is null)
        {
            return true;
        }

        var waitUntil = Deadline.After(deadline.Remaining(node.Time) * MaxWaitFraction, node.Time).Min(turnDeadline);
        await ResponseSignal.WaitForAsync(turn.EarlierTurns, waitUntil, node.TimeoutTimer);
        var isInTime = turn.EarlierTurns.IsCompleted;
        if (isInTime)
        {
            node.TimeoutTimer.CompleteAt(Deadline.After(MaxTurnTime, node.Time), turn);
        }

        return isInTime;
    }

    /// <summary><see cref="Task.WhenAll(Task[])"/> would continue on the thread pool, which the simulator forbids.</summary>
    private static async Task WhenAllEndedAsync(Task[] turns)
    {
        foreach (var turn in turns)
        {
            await turn;
        }
    }

    private Key FindBusiestKey(TransactionPlan plan) => plan.Others.MaxBy(key => _turnsByKey.GetValueOrDefault(key.Key)?.Count ?? 0)!.Key;

    private void Remove(Turn ended, Key[] keys)
    {
        lock (_lock)
        {
            foreach (var key in keys)
            {
                _turnsByKey[key].Remove(ended);
                if (_turnsByKey[key].Count == 0)
                {
                    _turnsByKey.Remove(key);
                }
            }
        }
    }

    internal sealed class Turn(TransactionTurns owner, Key[] keys, Task earlierTurns)
        : TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), IDisposable
    {
        internal Task EarlierTurns => earlierTurns;

        /// <summary>The key that had the most earlier turns; null if none had any.</summary>
        internal Key? BusiestKey { get; init; }

        public void Dispose()
        {
            owner.Remove(this, keys);
            TrySetResult();
        }
    }
}
