using DaprDynamo.Cluster.Messages;

namespace DaprDynamo.Simulation.Network;

/// <summary>Lets monitors and scripted faults recognize a request whether or not it shares its message.</summary>
internal static class PeerRequestExtensions
{
    /// <summary>Returns the requests of a bundle, or else the request itself.</summary>
    internal static IEnumerable<PeerRequest> Unbundle(this PeerRequest request) =>
        request is RequestBundle bundle ? bundle.Requests.Select(part => part with { SenderId = bundle.SenderId }) : [request];

    /// <summary>Returns each request of a message with its response, unless that was omitted.</summary>
    internal static IEnumerable<(PeerRequest Request, PeerResponse Response)> PairWith(this PeerRequest request, PeerResponse response)
    {
        List<PeerRequest> parts = [.. request.Unbundle()];
        return parts.Zip(ResponseBundle.Split(response, parts.Count)).Where(static pair => pair.Second is not null)!;
    }

    /// <summary>Returns whether a message contains a request of some kind.</summary>
    internal static bool Has<TRequest>(this PeerRequest request) => request.Unbundle().Any(static part => part is TRequest);

    /// <summary>Handles the requests of a bundle concurrently and in order, so that an injected bug can alter each.</summary>
    internal static async Task<PeerResponse> HandleEachAsync(this RequestBundle bundle, Func<PeerRequest, Task<PeerResponse>> handle) =>
        ResponseBundle.Of(await Task.WhenAll(bundle.Unbundle().Select(handle)), maxSizeBytes: long.MaxValue);

    /// <summary>Returns whether a message commits a proposal, in either form.</summary>
    internal static bool IsCommit(this PeerRequest request) =>
        request.Unbundle().Any(static part => part is CommitRequest or CommitByIdRequest);
}
