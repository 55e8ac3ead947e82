using DaprDynamo.Portal.Live;
using DaprDynamo.ServiceDefaults.Requests;

namespace DaprDynamo.Portal.Proxy;

/// <summary>Counts every error that a client of the portal's key API gets, whether a guard, the proxy or a node produced it.</summary>
internal sealed class ProxyErrorCounter(ActivityLog activity) : IKeyRequestObserver
{
    public void OnCompleted(in CompletedKeyRequest request)
    {
        if (request.IsError)
        {
            var nodeId = request.Context.Features.Get<RelayedResponse>()?.NodeIdFor(request.Status);
            activity.PortalErrors.Add(nodeId, request.Operation, request.Status);
        }
    }
}
