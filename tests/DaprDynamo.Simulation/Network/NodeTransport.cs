using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Network;

/// <summary>The transport through which one process sends requests on the simulated network.</summary>
internal sealed class NodeTransport(
    Simulator simulator, SimulatedNetwork network, SimulatedProcess process, TimeProvider clock, string nodeId) : IReplicaTransport
{
    public string? NotReadyReason => null;

    public Task<PeerResponse> SendAsync(MemberRecord target, PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        simulator.RequireInsideProcess(process, "a request to a peer");
        ArgumentNullException.ThrowIfNull(target);
        ArgumentNullException.ThrowIfNull(request);
        // Route the request by host name, because the sender may not know the node ID of a seed.
        var receiver = target.Address.Host;
        network.OnRequestSending?.Invoke(nodeId, receiver, request);
        if (network.Conditions.IsUnreachable(nodeId, receiver, request))
        {
            return Task.FromResult<PeerResponse>(new PeerFailure(PeerFailureKind.Unreachable, $"{nodeId} has no link to {receiver}."));
        }

        if (network.Conditions.RejectedNodeId == nodeId)
        {
            return Task.FromResult<PeerResponse>(new PeerFailure(PeerFailureKind.Refused, $"{receiver} rejected the connection."));
        }

        if (network.Conditions.IsBlocked(nodeId, receiver, request) || network.ShouldRejectAsOverloaded())
        {
            return Task.FromResult<PeerResponse>(
                new PeerFailure(PeerFailureKind.Overloaded, $"Too much waits for {receiver}.") { WasNeverSent = true });
        }

        var sent = request with { SenderProcessId = process.Id };
        return cancellationToken.IsCancellationRequested
            ? Task.FromCanceled<PeerResponse>(cancellationToken)
            : new RequestExchange(simulator, network, process, nodeId, receiver, sent, deadline.Remaining(clock)).SendAsync(
                cancellationToken);
    }
}
