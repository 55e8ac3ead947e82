using DaprDynamo.Cluster.Messages;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Faults;

/// <summary>
/// Starts a copy of a node beside it, and fails the run if a peer executes the copy's requests, or any other process yields. A peer that
/// has lost contact with the original cannot tell the copy from a restored node. Such a peer therefore receives nothing from the copy, and
/// no checker needs an excuse. <c>DuplicateProcessTests</c> covers copies that have taken over.
/// </summary>
internal sealed class CloneInjector(Simulator simulator, SimulatedCluster cluster, Random random)
{
    private readonly HashSet<ulong> _cloneProcessIds = [];
    private SimulatedNode? _clone;

    internal void Start()
    {
        cluster.Network.IsDeliverable = (to, request) => !IsFromClone(request) || IsInContact(to, request.SenderId);
        cluster.Network.OnRequestArriving += RequireOnlyClonesYield;
        cluster.Network.OnResponseSending += RequireRejection;
    }

    /// <summary>Replaces the previous clone, if any, with one of the given node.</summary>
    internal void StartCloneOf(SimulatedNode original)
    {
        StopClone();
        _clone = original.Clone($"clone-{_cloneProcessIds.Count + 1}", isDeclaredRestore: random.Chance(0.5));
        _clone.AdvertisedHost = random.Chance(0.5) ? original.Host : null;
        _clone.Start();
        _cloneProcessIds.Add(_clone.Process!.Id);
    }

    internal void StopClone() => _clone?.Retire();

    private bool IsFromClone(PeerRequest request) => _cloneProcessIds.Contains(request.SenderProcessId);

    // A paused peer would handle the request later, when it may have lost contact.
    private bool IsInContact(string peerId, string originalId) =>
        cluster.Find(originalId) is { Process: { } original, Engine.NotReadyReason: null }
        && cluster.Find(peerId) is { Process.IsPaused: false, Engine: { } peer }
        && peer.Processes.IsHeldBy(originalId, original.Id);

    private void RequireOnlyClonesYield(PeerRequest request)
    {
        if (request is ClaimMember { HasYielded: true } claim && claim.SenderId == claim.NodeId && !IsFromClone(claim))
        {
            simulator.Fail($"{claim.NodeId} has yielded to a process that never served.");
        }
    }

    private void RequireRejection(string peerId, PeerRequest request, PeerResponse response)
    {
        if (IsFromClone(request) && request is not (ClaimMember or FindCluster) && response is not PeerFailure)
        {
            simulator.Fail($"{peerId} has executed a {request.GetType().Name} from a clone of {request.SenderId}.");
        }
    }
}
