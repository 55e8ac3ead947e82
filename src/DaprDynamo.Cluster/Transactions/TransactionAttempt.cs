using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Invariants;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Cluster.Transactions;

/// <summary>The state that all attempts of a transaction share.</summary>
/// <param name="Transaction">The client's request.</param>
/// <param name="Plan">Its operations by key.</param>
/// <param name="Identity">The identity of its receipts; the default if it has no writes.</param>
/// <param name="StartOrder">See <see cref="Intent.StartOrder"/>. Retries keep it, so that every transaction becomes the oldest.</param>
/// <param name="Response">The memory for the values in the result.</param>
/// <param name="Deadline">When the client stops waiting.</param>
internal sealed record TransactionRun(
    Transaction Transaction, TransactionPlan Plan, RequestIdentity Identity, ulong StartOrder, MemoryLease? Response, Deadline Deadline)
{
    /// <summary>Whether more than a majority of each key's replicas must store its write.</summary>
    internal bool ExceedsMajority { get; init; }

    /// <summary>Whether the client may get its response before the commits.</summary>
    internal bool MayRespondEarly { get; init; }
}

/// <summary>Takes one attempt through the steps that <see cref="TransactionCoordinator"/> lists.</summary>
internal sealed class TransactionAttempt(NodeContext node, StepClient steps, BackgroundWork background, TransactionRun run)
{
    /// <summary>How long the keys are committed or unlocked after the response. Recovery then does the rest.</summary>
    internal static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(5);

    private const int MaxDecideRequests = 3;

    /// <summary>
    /// A queued attempt that holds no lock gives up when less time remains. Under overload, the oldest transactions would otherwise take
    /// every lock just before their deadlines, and none would finish.
    /// </summary>
    private static readonly TimeSpan MinTimeToQueueAgain = ProposalQueue.WaitReportInterval * 2;

    private readonly Dictionary<Key, IntentWritten> _intents = [];
    private readonly HashSet<Key> _possiblyLockedKeys = [];
    private readonly TransactionRecords _records = new(node, run);
    private ulong _id;

    // The anchor's proposer, which has begun the attempt.
    private string? _proposerId;

    // The time by which all keys judge expiry; 0 while each uses the time of its proposer.
    private long _momentMs;

    // True from when the decision is sent until the anchor's response proves that it was not stored.
    private bool _mayBeDecided;

    /// <summary>Whether the transaction may have taken effect, although <see cref="RunAsync"/> has not reported success.</summary>
    internal bool MayHaveApplied { get; private set; }

    /// <summary>The last key on which a step was queued behind other transactions; null if there is none.</summary>
    internal Key? QueuedKey { get; private set; }

    private KeyOperations Anchor => run.Plan.Anchor;

    /// <summary>When the evaluations of all intents hold.</summary>
    private EvaluationWindow Window => _intents.Values.Aggregate(default(EvaluationWindow), static (all, one) => all.Intersect(one.Window));

    private ImmutableArray<IntentReference> IntentsToCommit =>
        ImmutableArray.CreateRange(run.Plan.Others, static (key, all) => new IntentReference(key.Key, all[key.Key].IntentId), _intents);

    /// <returns>The result or failure; null if the attempt was aborted, and another one may succeed.</returns>
    internal async Task<TransactionResult?> RunAsync()
    {
        if (run.Plan.Others.IsEmpty)
        {
            return await DecideAsync();
        }

        var begun = await steps.SendAsync(new BeginAttempt(Anchor.Key), run.Deadline);
        if (begun.Step is not AttemptBegun attempt)
        {
            return new(begun);
        }

        _id = attempt.AttemptId;
        _proposerId = begun.Coordinator;
        var obstacle = await WriteIntentsAsync(run.Plan.Others);
        obstacle ??= MayValueExpireBeforeDecision() ? await EvaluateAtOneMomentAsync() : null;
        if (obstacle is null)
        {
            return await DecideAsync();
        }

        await AbortAsync();
        return obstacle.Step switch
        {
            null => new(obstacle),
            TransactionRejected rejected => await StoreRejectionAsync(obstacle, rejected),
            AlreadyApplied => await ConfirmAsync(obstacle),
            _ => null,
        };
    }

    private bool MayValueExpireBeforeDecision()
    {
        var window = Window;
        var deadlineMs = window.FromMs + (long)run.Deadline.Remaining(node.Time).TotalMilliseconds;
        return window.HasEndedAt(deadlineMs);
    }

    /// <summary>
    /// Locks do not stop values from expiring, and among many keys, another attempt would meet the next expiry. So the attempt locks the
    /// anchor too, and like an <see cref="AtomicRead"/>, judges expiry by the latest time that a proposer has reported. It replaces the
    /// intents that rely on a value that has expired by then. The decision replaces the anchor's.
    /// </summary>
    /// <inheritdoc cref="WriteIntentsAsync" path="/returns"/>
    private async Task<OperationResult?> EvaluateAtOneMomentAsync()
    {
        var obstacle = await WriteIntentsAsync([new(Anchor.Key, Operations: [])]);
        if (obstacle is not null)
        {
            return obstacle;
        }

        _momentMs = Window.FromMs;
        return await WriteIntentsAsync(run.Plan.Others.Where(key => _intents[key.Key].Window.HasEndedAt(_momentMs)));
    }

    private IntentReplacement? ReplacementFor(Key key) => _intents.TryGetValue(key, out var held) ? new(held.IntentId, _momentMs) : null;

    /// <returns>The result of the first step that prevents the commit; null if all intents are written.</returns>
    private async Task<OperationResult?> WriteIntentsAsync(IEnumerable<KeyOperations> keys)
    {
        var unlocked = new Queue<KeyOperations>(keys);
        for (var isFirstRound = _intents.Count == 0; unlocked.Count > 0; isFirstRound = false)
        {
            // A late attempt cannot be decided, and would only compete with its client's retry for the locks.
            if (LateWrites.RejectionOf(run.Transaction.NotAfterMs, node) is { Status: OperationStatus.TooLate } late)
            {
                return late;
            }

            var obstacle = isFirstRound ? null : await RenewAsync();
            obstacle ??= await WriteNextIntentsAsync(unlocked);
            obstacle ??= await _records.ReserveAsync();
            if (obstacle is not null)
            {
                return obstacle;
            }
        }

        return null;
    }

    /// <summary>Only progress renews the attempt. With a timer, it could wait forever for memory that blocked operations hold.</summary>
    /// <returns>Why the attempt cannot continue; null if it can.</returns>
    private async Task<OperationResult?> RenewAsync()
    {
        var renewed = await steps.SendAsync(new RenewAttempt(Anchor.Key, _id), run.Deadline);

        // After a failover, another proposer responds "aborted" only because it does not know the attempt.
        var isFromOtherProposer = renewed.Step is not null && renewed.Coordinator != _proposerId;
        return isFromOtherProposer || renewed.Step is AttemptReport { Outcome: AttemptOutcome.Running } ? null : renewed;
    }

    /// <summary>Locks as many keys as one renewal covers. Those that are queued behind other transactions return to the queue.</summary>
    private async Task<OperationResult?> WriteNextIntentsAsync(Queue<KeyOperations> unlocked)
    {
        var keys = new KeyOperations[Math.Min(unlocked.Count, steps.KeysPerRenewal)];
        for (var i = 0; i < keys.Length; i++)
        {
            keys[i] = unlocked.Dequeue();
        }

        var writes = keys.Select(key => new WriteIntent(key.Key, _id, run.StartOrder, key.Operations, Anchor.Key)
        {
            Identity = run.Identity,
            MayRespondEarly = run.MayRespondEarly,
            ReportsWaiting = true,
            Replacement = ReplacementFor(key.Key),
        });
        var results = await steps.SendAllAsync(writes, run.Deadline, run.Transaction.MaxReadSizeBytes, run.Response);
        OperationResult? obstacle = null;
        OperationResult? queued = null;
        foreach (var (key, result) in keys.Zip(results))
        {
            if (result.Status == OperationStatus.StillQueued)
            {
                queued = result;
                QueuedKey = key.Key;
                unlocked.Enqueue(key);
                continue;
            }

            var obstacleOfKey = AddIntent(key, result);
            obstacle ??= obstacleOfKey;
        }

        return obstacle ?? (_intents.Count == 0 && run.Deadline.Remaining(node.Time) < MinTimeToQueueAgain ? queued : null);
    }

    /// <returns>Why the key prevents the commit; null if it does not.</returns>
    private OperationResult? AddIntent(KeyOperations key, OperationResult result)
    {
        if (result.Step is not (TransactionRejected or AlreadyApplied))
        {
            _possiblyLockedKeys.Add(key.Key);
        }

        // A delayed duplicate of a replacement can still remove the old intent, so the decision must never list that one.
        if (result.Step is not IntentWritten intent || intent.IntentId == _intents.GetValueOrDefault(key.Key)?.IntentId)
        {
            return result;
        }

        _intents[key.Key] = intent;
        return _records.Add(key, result);
    }

    private async Task<TransactionResult?> DecideAsync()
    {
        Invariant.Require(
            _intents.Count == run.Plan.Others.Length + (_intents.ContainsKey(Anchor.Key) ? 1 : 0),
            "A decision must list an intent for every other key.");
        var decided = await SendUntilKnownAsync(new(Anchor.Key, _id, run.StartOrder, Anchor.Operations)
        {
            Identity = run.Identity,
            Intents = IntentsToCommit,
            Window = Window,
            Replacement = ReplacementFor(Anchor.Key),
            ReportsWaiting = _id != 0,
            NotAfterMs = run.Transaction.NotAfterMs,
            MayRespondEarly = run.MayRespondEarly && _intents.Values.All(static intent => intent.NeedsNoCommit),
        });
        return decided.Step switch
        {
            Decided decision when run.Plan.HasWrites => await FinishWriteAsync(decided, decision),
            Decided => FinishRead(decided),
            _ => await EndUndecidedAsync(decided),
        };
    }

    /// <summary>A write's rejection needs a receipt at the anchor, or a delayed duplicate of the request could still succeed.</summary>
    /// <param name="rejection">The result of the intent whose condition has failed.</param>
    private async Task<TransactionResult?> StoreRejectionAsync(OperationResult rejection, TransactionRejected reply)
    {
        if (!run.Plan.HasWrites)
        {
            return TransactionRecords.Reject(rejection, reply);
        }

        var stored = await SendUntilKnownAsync(new(Anchor.Key, AttemptId: 0, run.StartOrder, Operations: [])
        {
            Identity = run.Identity,
            RejectedNumber = reply.OperationNumber,
            RejectedPatch = rejection.Patch,
        });

        // If the anchor has stored the same rejection, return the intent's result, because only that has the record that explains it.
        var isSameRejection = stored.Step == reply && stored.Patch == rejection.Patch;
        return await EndUndecidedAsync(isSameRejection ? rejection with { RetryKind = stored.RetryKind } : stored);
    }

    private async Task<TransactionResult?> EndUndecidedAsync(OperationResult result)
    {
        if (result.Step is null && MayHaveApplied)
        {
            // The intents must stay, because the decision may be chosen.
            return new(result);
        }

        MayHaveApplied |= result.Step is AttemptReport { Outcome: AttemptOutcome.Ended };
        await AbortAsync();
        return result.Step switch
        {
            null => new(result),
            AlreadyApplied => await ConfirmAsync(result),
            TransactionRejected rejected => TransactionRecords.Reject(result, rejected),
            _ => null,
        };
    }

    private async Task<OperationResult> SendUntilKnownAsync(Decide step)
    {
        for (var unknownCount = 0; ;)
        {
            var result = await steps.SendAsync(step, run.Deadline, run.Response);
            var isQueued = result.Status == OperationStatus.StillQueued;
            var isUnknown = result.Effect == OperationEffect.Unknown;
            MayHaveApplied |= isUnknown;
            _mayBeDecided = result.Step is null ? MayHaveApplied : result.Step is Decided;
            unknownCount += isUnknown ? 1 : 0;
            if (!(isUnknown || isQueued) || unknownCount == MaxDecideRequests || run.Deadline.HasPassed(node.Time))
            {
                return result;
            }

            if (isQueued)
            {
                QueuedKey = Anchor.Key;

                // If the renewal fails, so does the next request.
                await RenewAsync();
            }
        }
    }

    private TransactionResult FinishRead(OperationResult decided)
    {
        if (_id != 0)
        {
            // If the task cannot start, recovery unlocks the keys.
            _ = TryFinishInBackground();
        }

        var tooLarge = _records.Add(Anchor, decided);
        return tooLarge is null ? _records.Succeed(decided) : new(tooLarge);
    }

    private async Task<TransactionResult> FinishWriteAsync(OperationResult decided, Decided decision)
    {
        MayHaveApplied = true;
        _records.Add(Anchor, decided);
        if (_id != 0)
        {
            node.Transactions.CountMultiKeyWrite();
        }

        var isFinishing = decision.NeedsNoCommit && TryFinishInBackground();
        if (isFinishing)
        {
            return _records.Succeed(decided);
        }

        var isVisible = _id == 0 || await steps.FinishAsync(Anchor.Key, GetChosenDecision(), run.Deadline);
        if (!isVisible)
        {
            return new(new(OperationStatus.QuorumNotReached, decided.Coordinator, OperationEffect.Unknown));
        }

        return run.ExceedsMajority ? await ConfirmAsync(decided) : _records.Succeed(decided);
    }

    private Decision GetChosenDecision()
    {
        Invariant.Require(_mayBeDecided, "Intents must be committed only after their decision.");
        Invariant.Require(!Window.IsEmpty, "The conditions of a committed transaction must hold at one moment.");
        return new(_id, IntentsToCommit);
    }

    private bool TryFinishInBackground()
    {
        var decision = GetChosenDecision();
        return background.TryStart(() => steps.FinishAsync(Anchor.Key, decision, Deadline.After(CleanupTimeout, node.Time)));
    }

    /// <summary>Stores a committed transaction's writes on its quorum, and gets their versions from the receipts.</summary>
    private async Task<TransactionResult> ConfirmAsync(OperationResult decided)
    {
        MayHaveApplied = true;
        var written = run.Plan.Keys.Where(static key => key.HasWrites).ToList();
        var confirmations = written.Select(key => new ConfirmWrite(key.Key) { Quorum = run.Transaction.Quorum, Identity = run.Identity });
        var results = await steps.SendAllAsync(confirmations, run.Deadline);
        if (results.FirstOrDefault(static result => result.Step is null) is { } failure)
        {
            return new(failure);
        }

        foreach (var (key, result) in written.Zip(results))
        {
            _records.Add(key, result);
        }

        return _records.Succeed(decided);
    }

    /// <summary>Removes the intents of an attempt that can no longer be decided. Those that remain are removed when they are met.</summary>
    private async Task AbortAsync()
    {
        Invariant.Require(!_mayBeDecided, "Intents must stay while their decision may be chosen.");
        List<Resolve> aborts = [.. _possiblyLockedKeys.Select(key => new Resolve(key, _id, IntentId: 0, IsCommitted: false))];
        _possiblyLockedKeys.Clear();
        if (run.Deadline.HasPassed(node.Time))
        {
            _ = background.TryStart(() => steps.SendAllAsync(aborts, Deadline.After(CleanupTimeout, node.Time)));
            return;
        }

        await steps.SendAllAsync(aborts, run.Deadline);
    }
}
