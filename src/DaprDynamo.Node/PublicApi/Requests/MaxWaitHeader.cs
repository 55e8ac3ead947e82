using System.Globalization;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>Parses <see cref="KeyApi.MaxWaitHeader"/>.</summary>
internal static class MaxWaitHeader
{
    /// <returns>The wait in milliseconds, at least 1; 0 if the header is absent; null if it is malformed or repeated.</returns>
    internal static int? Read(HttpRequest request) => request.Headers[KeyApi.MaxWaitHeader] switch
    {
        [] => 0,
        [var text] when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var waitMs) => Math.Max(1, waitMs),
        _ => null,
    };
}
