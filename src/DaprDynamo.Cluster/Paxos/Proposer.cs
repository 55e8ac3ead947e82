using System.Threading.Channels;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Replication;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Runs linearizable operations with per-key Paxos; the key's replicas are the acceptors (<see cref="Acceptor"/>). Each key has a
/// <see cref="KeyProposer"/>, which holds the protocol. The keys are divided among a few <see cref="ProposerDriver"/>s, which step them in
/// batches. Only the client's request has a task.
/// <para>
/// <b>If the proposer dies</b>, nothing is lost with it, because acceptors persist every promise and proposal before they respond. Another
/// replica takes over with a higher ballot: for the key's next linearizable operation, or unprompted, after a second. What it finds in
/// phase 1 depends on how far the write had come:
/// </para>
/// <list type="bullet">
/// <item>Accepted by a majority: the write is chosen. Any two majorities intersect, so the new proposer finds it, proposes it again
/// unchanged, and commits it before anything else.</item>
/// <item>Accepted by a minority: if the new proposer finds it and cannot rule out a majority, it completes it likewise
/// (<see cref="Core.Paxos.InProgressProposal"/>). Otherwise it commits a newer proposal, and the write never takes effect.</item>
/// <item>Committed on some replicas: the new proposer finds it either in progress, as above, or in a record. Its own proposal or write-back
/// then carries that record, and the receipts, to a majority.</item>
/// </list>
/// In each case the client gets an unknown outcome, and may retry with the same idempotency key. A receipt is chosen together with its
/// write, so while receipts are retained, the retry either finds one and returns the original result, or is the only attempt to be applied.
/// </summary>
internal sealed class Proposer(ProposerServices services, Random random)
{
    private readonly ProposerDriver[] _drivers =
    [
        .. Enumerable.Range(1, services.Node.Options.ProposerDriverCount)
            .Select(number => new ProposerDriver(services, number, new(random.Next()))),
    ];

    internal WriteChains Chains { get; } = new(services.Node);

    /// <summary>The inquiries about transactions that block operations. Answer each with <see cref="EndInquiry"/>.</summary>
    internal ChannelReader<Inquiry> Inquiries => services.Inquiries.Reader;

    /// <summary>Executes an operation. Completes by its deadline, however long the queue is.</summary>
    internal Task<AttemptResult> ExecuteAsync(RunningOperation operation) => operation.Operation is WriteKey { Link: { } link }
        ? ExecuteInChainAsync(operation, link)
        : Enqueue(new(operation, services.Node));

    /// <summary>
    /// Resolves a proposal that was accepted but never committed, by either completing it or replacing it with a newer one.
    /// </summary>
    /// <returns>False if that failed and must be retried.</returns>
    internal async Task<bool> RecoverAsync(Key key, Deadline deadline)
    {
        var node = services.Node;
        var read = new RunningOperation(node.Members.Current, new ReadKey(key, null) { IsLinearizable = true }, deadline, Calls: null);
        return await Enqueue(new(read, node, isRecovery: true)) is OperationResult { IsFinal: true };
    }

    /// <param name="inquiry">The inquiry, with the intents that are still uncommitted.</param>
    internal void EndInquiry(Inquiry inquiry) => DriverOf(inquiry.Key).EndInquiry(inquiry);

    /// <inheritdoc cref="ProposerDriver.StopSweeping"/>
    internal void StopSweeping()
    {
        foreach (var driver in _drivers)
        {
            driver.StopSweeping();
        }
    }

    /// <inheritdoc cref="ProposerDriver.WhenIdleAsync"/>
    internal async Task WhenIdleAsync()
    {
        foreach (var driver in _drivers)
        {
            await driver.WhenIdleAsync();
        }
    }

    private Task<AttemptResult> ExecuteInChainAsync(RunningOperation operation, WriteLink link) =>
        Chains.EnqueueInOrderAsync(link, chained => Enqueue(new(operation, services.Node) { Chained = chained }));

    private Task<AttemptResult> Enqueue(QueuedOperation queued)
    {
        DriverOf(queued.Operation.Key).Enqueue(queued);
        return queued.Task;
    }

    private ProposerDriver DriverOf(Key key) => _drivers[(int)(key.RingPosition % (ulong)_drivers.Length)];
}
