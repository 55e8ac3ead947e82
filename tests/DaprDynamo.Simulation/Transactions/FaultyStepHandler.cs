using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Runs;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>Injects an <see cref="InjectedBug"/> by altering how a node handles the steps of its peers' transactions.</summary>
internal sealed class FaultyStepHandler(IPeerRequestHandler node, SimulatedDisk disk, InjectedBug bug) : IPeerRequestHandler
{
    public async Task<PeerResponse> HandleAsync(PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        if (bug == InjectedBug.AbortsAfterRead && request is CoordinateOperation { Operation: AskOutcome ask }
            && RoleAt(ask.Key)?.AttemptId != ask.AttemptId)
        {
            var executed = new OperationResult(OperationStatus.StepExecuted, "anchor", OperationEffect.Applied);
            return new OperationCoordinated(executed with { Step = new AttemptReport(AttemptOutcome.Ended) });
        }

        var altered = request is RequestBundle bundle ? bundle with { Requests = [.. bundle.Requests.Select(Alter)] } : Alter(request);
        var response = await node.HandleAsync(altered, deadline, cancellationToken);
        foreach (var sent in request.Unbundle().OfType<CoordinateOperation>())
        {
            if (bug == InjectedBug.UnlocksChecksEarly && sent.Operation is WriteIntent { Operations: [{ IsWrite: false }] } check)
            {
                var abort = new Resolve(check.Key, check.AttemptId, IntentId: 0, IsCommitted: false);
                var unusedId = sent.Id with { Number = -sent.Id.Number };
                await node.HandleAsync(sent with { Operation = abort, Id = unusedId }, deadline, cancellationToken);
            }
        }

        return bug == InjectedBug.IgnoresChangesBetweenPasses ? WithoutObservedIds(request, response) : response;
    }

    private static PeerResponse WithoutObservedIds(PeerRequest request, PeerResponse response) => (request, response) switch
    {
        (RequestBundle, ResponseBundle bundle) => bundle with
        {
            Responses = [.. request.PairWith(bundle).Select(static pair => WithoutObservedIds(pair.Request, pair.Response))],
        },
        (_, OperationCoordinated { Result: OperationResult { Step: Observed reply } result }) =>
            new OperationCoordinated(result with { Step = reply with { StateId = 0 } }),
        _ => response,
    };

    private TransactionRole? RoleAt(Key key) => StoredPages.RegisterOf(disk.DurableStore, key).Accepted?.Role;

    private PeerRequest Alter(PeerRequest request) =>
        request is CoordinateOperation { Operation: TransactionStep step } sent ? sent with { Operation = Alter(step, sent.Id) } : request;

    private TransactionStep Alter(TransactionStep step, OperationId id) => (bug, step) switch
    {
        (InjectedBug.ForgetsRejectedTransactions, Decide { RejectedNumber: > 0 }) => step with
        {
            Identity = new(id.Session + (ulong)id.Number, Fingerprint: 1),
        },
        (InjectedBug.RepeatsTransactions, Decide { RejectedNumber: 0, Identity.IsIdempotent: true }) => step with
        {
            Identity = new(id.Session + (ulong)id.Number, Fingerprint: 1),
        },
        (InjectedBug.RemovesDecisionEarly, Resolve { IsCommitted: true, IntentId: not 0 } commit) =>
            new RenewAttempt(commit.Key, commit.AttemptId),
        _ => step,
    };
}
