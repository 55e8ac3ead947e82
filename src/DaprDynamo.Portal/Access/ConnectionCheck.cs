using System.Collections.Concurrent;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// An endpoint that a page calls to find out why it cannot open its Blazor circuit (the SignalR connection to the server). The page posts
/// the ID of the portal instance that served it. The response is 204 if nothing is wrong, 409 if the request reached another instance, or
/// 403 if <see cref="RequestGuard"/> rejects the page's origin. Each problem is logged for the operator.
/// </summary>
internal sealed class ConnectionCheck(TimeProvider time, ILogger<ConnectionCheck> logger)
{
    internal const string Path = "connection-check";

    /// <summary>
    /// The minimum time between two logged warnings with the same cause. It keeps an anonymous caller from flooding the log.
    /// </summary>
    internal static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly string _instanceId = Guid.NewGuid().ToString("N");
    private readonly ConcurrentDictionary<FailureCause, long> _lastWarningTimestampByCause = new();

    private enum FailureCause
    {
        ChangedHost,
        OtherInstance,
    }

    /// <summary>
    /// The URL that pages served by this portal instance post to in order to check their connection, relative to the portal's base URL.
    /// </summary>
    internal string RelativeUrl => $"{Path}?instance={_instanceId}";

    /// <summary>
    /// Maps the endpoint with which a page checks its connection. It allows anonymous callers, because the request may reach another portal
    /// instance, which would not accept the page's sign-in cookie.
    /// </summary>
    internal void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost($"/{Path}", CheckSamePortalInstance).AllowAnonymous().ExcludeFromDescription();

    /// <summary>Logs a request that was rejected because its <c>Origin</c> does not match its <c>Host</c>.</summary>
    /// <returns>Advice on configuring a reverse proxy, to append to the error response.</returns>
    internal string ReportOriginMismatch(HttpRequest request)
    {
        const string advice =
            "If the request came from one of the portal's own pages, a reverse proxy has changed the Host header "
            + "or removed the port from it. "
            + "Forward the header unchanged; in nginx, 'proxy_set_header Host $http_host;'.";
        var isDue = TryAcquireWarningPermit(FailureCause.ChangedHost);
        if (isDue)
        {
            logger.LogWarning(
                "Rejected a request from a page at {Origin}, because the request's Host header ({Host}) does not match. {Advice}",
                request.Headers.Origin.ToString(),
                request.Host.Value,
                advice);
        }

        return advice;
    }

    private IResult CheckSamePortalInstance(string instance)
    {
        if (instance == _instanceId)
        {
            return Results.NoContent();
        }

        var isDue = TryAcquireWarningPermit(FailureCause.OtherInstance);
        if (isDue)
        {
            logger.LogWarning(
                "A browser cannot connect because it loaded its page from another portal instance. "
                + "This is expected right after a restart. Otherwise, enable sticky sessions at the load balancer, or run a single portal");
        }

        const string detail = "The page was loaded from another portal instance. "
            + "If you run several portals behind a load balancer, enable sticky sessions.";
        return Results.Text(detail, statusCode: StatusCodes.Status409Conflict);
    }

    private bool TryAcquireWarningPermit(FailureCause cause)
    {
        var now = time.GetTimestamp();
        if (!_lastWarningTimestampByCause.TryGetValue(cause, out var last))
        {
            return _lastWarningTimestampByCause.TryAdd(cause, now);
        }

        if (time.GetElapsedTime(last, now) < WarningInterval)
        {
            return false;
        }

        return _lastWarningTimestampByCause.TryUpdate(cause, now, last);
    }
}
