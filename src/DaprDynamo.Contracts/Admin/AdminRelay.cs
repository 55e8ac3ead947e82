namespace DaprDynamo.Contracts.Admin;

/// <summary>The route through which any member passes an admin request to another.</summary>
internal static class AdminRelay
{
    /// <summary>The member's ID and the request's own path follow, as in <c>/admin/relay/node-3/admin/ok-to-stop</c>.</summary>
    internal const string Path = "/admin/relay";
}
