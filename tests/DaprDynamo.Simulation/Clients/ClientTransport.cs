using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Clients;

/// <summary>Carries requests from clients to nodes and responses back, and records both in the history.</summary>
internal sealed class ClientTransport(Simulator simulator, SimulatedCluster cluster, History history, Random random)
{
    // The time that a client allows for the round trip, on top of the node's timeout.
    private static readonly TimeSpan RoundTripAllowance = TimeSpan.FromMilliseconds(100);

    internal History History => history;

    internal Random Random => random;

    /// <summary>The number of operations that are still in flight.</summary>
    internal int OperationsInFlight { get; private set; }

    /// <summary>Sends an operation to a node.</summary>
    /// <param name="client">The client's name.</param>
    /// <param name="node">The node that receives the request.</param>
    /// <param name="operation">The operation to execute.</param>
    /// <param name="timeout">The timeout that the node applies.</param>
    /// <param name="abandonAfter">The time after which the client disconnects; null to wait for the response.</param>
    /// <param name="onCompleted">Called with the history entry when the response arrives or the client stops waiting.</param>
    internal HistoryEntry Send(
        string client, SimulatedNode node, KeyOperation operation, TimeSpan timeout, TimeSpan? abandonAfter,
        Action<HistoryEntry> onCompleted)
    {
        var entry = history.Begin(client, node.NodeId, operation, simulator.Now, timeout);
        Trace(entry, "begins");
        Send(entry, node, abandonAfter, CreateOutcomeRecorder(entry, onCompleted));
        return entry;
    }

    /// <summary>Sends a batch of operations to a node.</summary>
    /// <param name="client">The client's name.</param>
    /// <param name="node">The node that receives the request.</param>
    /// <param name="operations">The operations. Each is recorded in the history before the next is enumerated.</param>
    /// <param name="timeout">The timeout that the node applies.</param>
    /// <param name="onCompleted">Called with each operation's history entry when its response arrives or times out.</param>
    internal void SendBatch(
        string client, SimulatedNode node, IEnumerable<KeyOperation> operations, TimeSpan timeout, Action<HistoryEntry> onCompleted)
    {
        var batch = new List<(HistoryEntry Entry, Action<OperationResult> Answer)>();
        foreach (var operation in operations)
        {
            var entry = history.Begin(client, node.NodeId, operation, simulator.Now, timeout);
            Trace(entry, "begins in a batch");
            batch.Add((entry, BeginWaitForResponse(entry, timeout + RoundTripAllowance, CreateOutcomeRecorder(entry, onCompleted))));
        }

        if (node.Process is { } process)
        {
            simulator.Schedule(random.BetweenMs(0.05, 0.5), process, () => _ = ServeAsync(node, process, batch, timeout));
        }
    }

    /// <summary>Returns a callback that records the outcome of an operation's first attempt in its history entry.</summary>
    private Action<Outcome> CreateOutcomeRecorder(HistoryEntry entry, Action<HistoryEntry> onCompleted) => outcome =>
    {
        if (outcome.Result is not null)
        {
            entry.Result = outcome.Result;
            entry.CompletedAt = simulator.Now;
            entry.IsServedByPrimaries = outcome.IsByPrimaries;
            entry.IsDuringRingChange = outcome.IsDuringChange;
        }

        Trace(entry, "ends");
        onCompleted(entry);
    };

    /// <summary>Retries a request with the same idempotency key, possibly on another node, to learn its outcome.</summary>
    internal void Retry(HistoryEntry entry, SimulatedNode node, Action<HistoryEntry> onCompleted)
    {
        entry.LastSentAt = simulator.Now;
        Trace(entry, "comes again");
        Send(entry, node, abandonAfter: null, outcome =>
        {
            entry.RecordRetry(outcome.Result, simulator.Now);
            entry.IsServedByPrimaries = outcome.IsByPrimaries;
            entry.IsDuringRingChange = outcome.IsDuringChange;
            Trace(entry, "ends");
            onCompleted(entry);
        });
    }

    private void Send(HistoryEntry entry, SimulatedNode node, TimeSpan? abandonAfter, Action<Outcome> onCompleted)
    {
        var respond = BeginWaitForResponse(entry, abandonAfter ?? entry.Timeout + RoundTripAllowance, onCompleted);
        if (node.Process is { } process)
        {
            simulator.Schedule(random.BetweenMs(0.05, 0.5), process, () => _ = ServeAsync(node, process, entry, abandonAfter, respond));
        }
    }

    /// <summary>Starts the client's timeout for an operation.</summary>
    /// <returns>The callback with which the node sends its response.</returns>
    private Action<OperationResult> BeginWaitForResponse(HistoryEntry entry, TimeSpan timeout, Action<Outcome> onCompleted)
    {
        OperationsInFlight++;
        var isCompleted = false;
        var replicas = AgreedReplicas.Of(cluster, entry.Key);
        var viewAtStart = cluster.Find(entry.NodeId)?.Engine?.Membership.Current;
        simulator.Schedule(timeout, null, () => End(null));
        return Answer;

        // Schedule the delivery outside the node's process, so that a sent response still arrives if the node crashes afterwards.
        void Answer(OperationResult result) => simulator.Schedule(random.BetweenMs(0.05, 0.5), null, () => End(result));

        void End(OperationResult? result)
        {
            if (isCompleted)
            {
                return;
            }

            isCompleted = true;
            OperationsInFlight--;
            if (result is null)
            {
                onCompleted(new Outcome(Result: null, IsByPrimaries: false, IsDuringChange: false));
                return;
            }

            replicas = replicas.Intersect(AgreedReplicas.Of(cluster, entry.Key));
            var counting = entry.Operation is ReadKey ? replicas.Reading : replicas.Writing;
            var isByPrimaries = result.Responders.All(counting.Contains) || IsReadOfOwnPrimaries(entry, result, viewAtStart);
            onCompleted(new Outcome(result, isByPrimaries, replicas.IsChanging));
        }
    }

    /// <summary>A quorum read has used no fallback if it asked the replicas of its coordinator's ring, whichever the others use.</summary>
    private bool IsReadOfOwnPrimaries(HistoryEntry entry, OperationResult result, ClusterView? viewAtStart) =>
        entry.Operation is ReadKey { IsLinearizable: false, ExtendExpiryToMs: 0 } && viewAtStart is { ReadPlacement.Members.IsEmpty: false }
        && cluster.Find(entry.NodeId)?.Engine?.Membership.Current.RingStep == viewAtStart.RingStep
        && result.Responders.All(viewAtStart.PreferenceListOf(entry.Key).ReplicaIds.Contains);

    private async Task ServeAsync(
        SimulatedNode node, SimulatedProcess process, HistoryEntry entry, TimeSpan? abandonAfter, Action<OperationResult> respond)
    {
        if (node.Engine is not { } engine || node.Process != process)
        {
            return;
        }

        using var disconnected = new CancellationTokenSource();
        var disconnectEvent = abandonAfter is { } after ? simulator.Schedule(after, process, disconnected.Cancel) : null;
        using var request = process.BeginRequest();
        try
        {
            var result =
                await engine.Keys.ExecuteAsync(
                    node.ApplyInjectedBug(entry.Operation), Deadline.After(entry.Timeout, node.Clock!), disconnected.Token);
            simulator.RequireInsideProcess(process, "the completion of an operation");
            respond(result);
        }
        catch (OperationCanceledException) when (disconnected.IsCancellationRequested)
        {
            // The client has disconnected, so there is no response to send.
        }
        catch (Exception failure)
        {
            simulator.Fail($"{node.NodeId} threw while executing {entry}: {failure}");
        }
        finally
        {
            if (disconnectEvent is not null)
            {
                Simulator.Cancel(disconnectEvent);
            }
        }
    }

    private async Task ServeAsync(
        SimulatedNode node, SimulatedProcess process, List<(HistoryEntry Entry, Action<OperationResult> Answer)> batch, TimeSpan timeout)
    {
        if (node.Engine is not { } engine || node.Process != process)
        {
            return;
        }

        using var request = node.Process!.BeginRequest();
        try
        {
            var results = await engine.Keys.ExecuteAllAsync(
                [.. batch.Select(one => node.ApplyInjectedBug(one.Entry.Operation))],
                long.MaxValue,
                Deadline.After(timeout, node.Clock!),
                CancellationToken.None);
            simulator.RequireInsideProcess(process, "the completion of a batch");
            for (var i = 0; i < results.Count; i++)
            {
                batch[i].Answer(results[i]);
            }
        }
        catch (Exception failure)
        {
            simulator.Fail($"{node.NodeId} threw while executing a batch: {failure}");
        }
    }

    private void Trace(HistoryEntry entry, string what)
    {
        simulator.Digest.Add(simulator.NowTicks);
        simulator.Digest.Add(entry.Number);
        simulator.Digest.Add(what);
        if (entry.Result is { } result)
        {
            simulator.Digest.Add((long)result.Status);
            foreach (var (actor, first, last) in result.CausalContext.Ranges)
            {
                simulator.Digest.Add(actor.NodeId);
                simulator.Digest.Add((long)actor.Generation);
                simulator.Digest.Add((long)actor.Epoch);
                simulator.Digest.Add((long)first);
                simulator.Digest.Add((long)last);
            }
        }

        simulator.Trace.Write(
            simulator.NowTicks,
            entry.Client,
            $"{what} {entry} on {entry.Key} at {entry.NodeId} -> {entry.Result?.Versions} seen {entry.Result?.CausalContext}");
    }

    /// <summary>
    /// The outcome of one attempt to send an operation, before it is copied into the operation's <see cref="HistoryEntry"/>.
    /// </summary>
    private sealed record Outcome(OperationResult? Result, bool IsByPrimaries, bool IsDuringChange);
}
