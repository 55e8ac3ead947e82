using Microsoft.AspNetCore.Http;

namespace DaprDynamo.HttpApi.Requests;

/// <summary>
/// Identifies the portal that forwarded a request to a node. A node's error response to a portal need not reach a client, because the
/// portal may fail over or may have timed out. Nodes therefore count such errors separately for each portal.
/// </summary>
public static class ForwardingPortal
{
    /// <summary>The request header with an ID that the portal chooses at random when it starts.</summary>
    public const string HeaderName = "X-Dynamo-Portal";

    private const int MaxIdLength = 32;

    /// <summary>Returns the ID of the portal that forwarded a request.</summary>
    /// <returns>Null if the request has no such header, or its value is not 1 to 32 visible ASCII characters.</returns>
    public static string? IdOf(HttpRequest request) =>
        request.Headers[HeaderName] is [{ Length: > 0 and <= MaxIdLength } id] && !id.AsSpan().ContainsAnyExceptInRange('!', '~')
            ? id
            : null;
}
