using Microsoft.Extensions.Primitives;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>Reads query parameters of frequent requests, most of which have no query string.</summary>
internal static class QueryExtensions
{
    /// <summary>
    /// Returns the values of a query parameter. It avoids <see cref="HttpRequest.Query"/> if there is no query string, because the first
    /// use of that property adds a feature to the request, which invalidates all features that the request has cached.
    /// </summary>
    internal static StringValues QueryValues(this HttpRequest request, string name) =>
        request.QueryString.HasValue ? request.Query[name] : StringValues.Empty;
}
