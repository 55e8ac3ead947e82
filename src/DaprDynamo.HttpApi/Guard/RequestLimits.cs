using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace DaprDynamo.HttpApi.Guard;

/// <summary>Determines the size limits of a request, which <see cref="KeyApi.LimitsHeader"/> can raise.</summary>
public static class RequestLimits
{
    /// <summary>Returns whether a request asks for the extended limits.</summary>
    public static bool AreExtended(HttpRequest request) => request.Headers[KeyApi.LimitsHeader] == KeyApi.ExtendedLimits;

    /// <summary>Returns whether a request has the header with any other value.</summary>
    public static bool IsHeaderInvalid(HttpRequest request) => !AreExtended(request) && request.Headers.ContainsKey(KeyApi.LimitsHeader);

    /// <summary>Lets the server accept a body of this size, unless it accepts more already. Call it before reading the body.</summary>
    internal static void RaiseBodySizeLimit(HttpRequest request, int sizeBytes)
    {
        var limit = request.HttpContext.Features.Get<IHttpMaxRequestBodySizeFeature>();
        if (limit is { IsReadOnly: false } && limit.MaxRequestBodySize < sizeBytes)
        {
            limit.MaxRequestBodySize = sizeBytes;
        }
    }
}
