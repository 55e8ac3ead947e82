using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>
/// The clients that send transactions. They retry an idempotent request until they know its outcome, and sometimes once more, as a delayed
/// duplicate would.
/// </summary>
internal sealed class TransactionClients(
    Simulator simulator, SimulatedCluster cluster, RunOptions run, IRequestGenerator generator, TransactionOptions options, Random random)
{
    private const int MaxCopies = 6;

    // Most writes are not read back, because such a read also helps to finish their transaction.
    private const double ReadBackChance = 0.25;

    private static readonly TimeSpan RoundTripAllowance = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxWorkTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan AuditTimeout = TimeSpan.FromSeconds(20);

    private readonly List<TransactionEntry> _history = [];
    private bool _isStopped;
    private TimeSpan _startedAt;

    internal IReadOnlyList<TransactionEntry> History => _history;

    /// <summary>The keys that a transaction has asked to delete, each with the time of the request.</summary>
    internal IEnumerable<(Key Key, TimeSpan At)> Deletes =>
        from entry in _history
        from operation in entry.Transaction.Operations
        where operation.Verb == TransactionVerb.Delete
        select (operation.Key, entry.InvokedAt);

    /// <summary>Judges the requests that are quorum operations; null to excuse all of them.</summary>
    internal CalmPeriods? Calm { get; init; }

    internal int RequestsInFlight { get; private set; }

    internal bool HasRequests => options.Requests > 0;

    internal bool IsDone => _history.Count >= options.Requests || simulator.Now - _startedAt > MaxWorkTime;

    /// <summary>The last read of all keys.</summary>
    internal TransactionEntry? Audit { get; private set; }

    internal void Start()
    {
        _startedAt = simulator.Now;
        for (var i = 0; i < options.Clients; i++)
        {
            ScheduleNextRequest();
        }

        // Clients that are done still send requests until they are stopped, and an unsampled fault would make those look unexcused.
        Calm?.SampleWhile(() => !_isStopped || RequestsInFlight > 0);
    }

    internal void Stop() => _isStopped = true;

    /// <summary>Starts a read of all keys, which must succeed, because no fault is left.</summary>
    internal void StartAudit()
    {
        Audit = generator.ReadAll(_history.Count + 1, simulator.Now);
        _history.Add(Audit);
        Send(Audit, AuditTimeout, onEnded: () => { });
    }

    private static async Task<TransactionResult> ExecuteOrdinaryAsync(KeyService keys, TransactionEntry entry, Deadline deadline)
    {
        var transaction = entry.Transaction;
        var (key, verb, _) = transaction.Operations[0];
        var operation = entry.QuorumOperation ?? (verb == TransactionVerb.Get
            ? new ReadKey(key, Quorum: null) { IsLinearizable = true }
            : SingleWrite.ToWrite(transaction.Operations[0], quorum: null, transaction.IdempotencyIdentity));
        var result = await keys.ExecuteAsync(operation, deadline, CancellationToken.None);
        var status = result.Status switch
        {
            OperationStatus.NotFound => OperationStatus.Found,
            OperationStatus.Created or OperationStatus.Deleted => OperationStatus.Written,
            _ => result.Status,
        };
        var response = new TransactionResult(result with { Status = status });
        return status == OperationStatus.ConditionFailed
            ? response with { RejectedNumber = 1 }
            : response with { Records = [new(key, result.Versions)], Patches = result.Patch is { } patch ? [new(key, patch)] : [] };
    }

    private void ScheduleNextRequest() => simulator.Schedule(random.Exponential(options.ThinkTimeMean), null, () =>
    {
        if (_isStopped || _history.Count >= options.Requests)
        {
            return;
        }

        var entry = generator.Next(_history.Count + 1, simulator.Now);
        _history.Add(entry);
        Send(entry, options.Timeout, () => RetryOrContinue(entry));
    });

    private void RetryOrContinue(TransactionEntry entry)
    {
        generator.Learn(entry);
        var delay = random.BetweenMs(0, 300);
        var ageMs = (simulator.Now + delay + options.Timeout - entry.InvokedAt).TotalMilliseconds;
        var mayRepeat = entry.Transaction.IdempotencyIdentity.IsIdempotent && entry.Responses.Count < MaxCopies
            && ageMs < run.Engine.Paxos.ReceiptRetentionMs / 2;
        if (mayRepeat && !_isStopped && (entry.Result is null || random.Chance(0.15)))
        {
            RequestsInFlight++;
            simulator.Schedule(delay, null, () =>
            {
                RequestsInFlight--;
                Send(entry, options.Timeout, () => RetryOrContinue(entry));
            });
            return;
        }

        ScheduleNextRequest();
    }

    private void Send(TransactionEntry entry, TimeSpan timeout, Action onEnded)
    {
        var running = cluster.Nodes.Where(node => node.IsUp).ToList();
        var node = random.Pick(running.Count > 0 ? running : cluster.Nodes);
        var isEnded = false;
        RequestsInFlight++;
        simulator.Trace.Write(simulator.NowTicks, "transactions", $"{entry} is sent to {node.NodeId}");
        simulator.Schedule(timeout + RoundTripAllowance, null, () => End(null));
        if (node.Process is { } process)
        {
            simulator.Schedule(random.BetweenMs(0.05, 0.5), process, () => _ = ServeAsync(node, process, entry, timeout, Respond));
        }

        void Respond(TransactionResult result) => simulator.Schedule(random.BetweenMs(0.05, 0.5), null, () => End(result));

        void End(TransactionResult? result)
        {
            if (isEnded)
            {
                return;
            }

            isEnded = true;
            RequestsInFlight--;
            entry.Responses.Add(result);
            entry.CompletedAt ??= TransactionEntry.IsFinal(result) ? simulator.Now : null;
            entry.HadHealthyMajority =
                entry.QuorumOperation is { Key: var key } && Calm?.HasHealthyMajority(node, key, since: entry.InvokedAt) == true;
            simulator.Digest.Add(simulator.NowTicks);
            simulator.Digest.Add((long)(result?.Outcome.Status ?? 0));
            simulator.Trace.Write(simulator.NowTicks, "transactions", $"{entry} ends at {node.NodeId}");
            if (result is { Outcome.Status: OperationStatus.Written } && random.Chance(ReadBackChance))
            {
                StartReadBack(entry);
            }

            onEnded();
        }
    }

    private void StartReadBack(TransactionEntry entry)
    {
        var keys = entry.PutKeys.Except(Account.GroupKeys).ToList();
        var node = random.Pick(cluster.Nodes);
        if (keys.Count > 0 && node.Process is { } process)
        {
            var key = random.Pick(keys);
            simulator.Schedule(TimeSpan.Zero, process, () => _ = ReadBackAsync(node, process, entry, key));
        }
    }

    private async Task ReadBackAsync(SimulatedNode node, SimulatedProcess process, TransactionEntry entry, Key key)
    {
        if (node.Engine is not { } engine || node.Process != process)
        {
            return;
        }

        using var request = process.BeginRequest();
        var view = engine.Membership.Current;
        var read = new ReadKey(key, Majority.Of(view.Settings.Quorum.Replicas));
        var result = await engine.Keys.ExecuteAsync(read, Deadline.After(options.Timeout, node.Clock!), CancellationToken.None);
        if (result.Status is OperationStatus.Found or OperationStatus.NotFound && result.Responders.All(id => view.IsReplica(id, key)))
        {
            entry.ReadBack = (key, result);
        }
    }

    private async Task ServeAsync(
        SimulatedNode node, SimulatedProcess process, TransactionEntry entry, TimeSpan timeout, Action<TransactionResult> respond)
    {
        if (node.Engine is not { } engine || node.Process != process)
        {
            return;
        }

        using var request = process.BeginRequest();
        try
        {
            var deadline = Deadline.After(timeout, node.Clock!);
            respond(entry.IsOrdinary
                ? await ExecuteOrdinaryAsync(engine.Keys, entry, deadline)
                : await engine.Keys.TransactAsync(entry.Transaction, response: null, deadline));
        }
        catch (Exception failure)
        {
            simulator.Fail($"{node.NodeId} threw while executing {entry}: {failure}");
        }
    }
}
