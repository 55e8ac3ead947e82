using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Simulation.Network;

/// <summary>Lets monitors and scripted faults recognize a request whether or not it shares its message.</summary>
internal static class PeerRequestExtensions
{
    /// <summary>Returns the requests of a bundle, or else the request itself.</summary>
    internal static IEnumerable<PeerRequest> Unbundle(this PeerRequest request) =>
        request is RequestBundle bundle ? bundle.Requests : [request];

    /// <summary>Returns whether a message commits a proposal, in either form.</summary>
    internal static bool IsCommit(this PeerRequest request) =>
        request.Unbundle().Any(static part => part is CommitRequest or CommitByIdRequest);
}
