using DaprDynamo.Core.Ring;
using DaprDynamo.Node.Access;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Holds the caller of a request and what the request has executed, for authorization, admission and reports. It is a single feature,
/// because adding a feature invalidates all those that the request has cached.
/// </summary>
internal sealed class PublicRequest
{
    private PublicRequest(HttpContext context, KeyRights? rights)
    {
        Rights = rights;
        Client = context.Features.Get<NamedClient>();
        CallerLabel = RequestCaller.Describe(context);
    }

    /// <summary>The caller's rights; null if the request has not passed <c>PublicAccess</c>.</summary>
    internal KeyRights? Rights { get; }

    /// <summary>The authenticated client; null if the caller has no name.</summary>
    internal NamedClient? Client { get; }

    /// <summary>The caller's name, as described at <see cref="RequestCaller"/>.</summary>
    internal string CallerLabel { get; }

    /// <summary>The key operations and their outcomes; null if no handler has completed any.</summary>
    internal RequestExecution? Execution { get; set; }

    /// <summary>Null unless the request's body has been read, and is a transaction.</summary>
    internal ReceivedTransaction? Transaction { get; set; }

    /// <summary>The key for which admission has queued or rejected the request; null if there is none.</summary>
    internal Key? BusyKey { get; set; }

    /// <summary>Returns the state of a request. A request that was rejected before or by authentication gets one without rights.</summary>
    internal static PublicRequest Of(HttpContext context) => context.Features.Get<PublicRequest>() ?? Attach(context, rights: null);

    /// <summary>Starts the state of a request. Call it after authentication, because the caller's label includes its name.</summary>
    internal static PublicRequest Attach(HttpContext context, KeyRights? rights)
    {
        var request = new PublicRequest(context, rights);
        context.Features.Set(request);
        return request;
    }
}
