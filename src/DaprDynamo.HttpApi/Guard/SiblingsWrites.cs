using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.Http;

namespace DaprDynamo.HttpApi.Guard;

/// <summary>
/// Recognizes a write that sets several siblings of one key. Its content type identifies it before the body is read, so that only this
/// kind of request gets a larger size limit.
/// </summary>
public static class SiblingsWrites
{
    /// <summary>Returns whether a request is a PUT with the content type <see cref="KeyApi.SiblingsMediaType"/>.</summary>
    public static bool IsRequested(HttpRequest request)
    {
        var contentType = request.ContentType.AsSpan();
        var mediaType = contentType.IndexOf(';') is >= 0 and var end ? contentType[..end] : contentType;
        return HttpMethods.IsPut(request.Method) && mediaType.Trim().Equals(KeyApi.SiblingsMediaType, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Lets the server accept a body of <see cref="KeyApi.MaxSiblingsBodySizeBytes"/>. Call it before reading the body.</summary>
    public static void RaiseBodySizeLimit(HttpRequest request) =>
        RequestLimits.RaiseBodySizeLimit(request, KeyApi.MaxSiblingsBodySizeBytes);
}
