using System.Globalization;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>Parses <see cref="KeyApi.NotAfterHeader"/>.</summary>
internal static class NotAfterHeader
{
    /// <returns>The cluster time in milliseconds since 1970; 0 if the header is absent; null if it is malformed or repeated.</returns>
    internal static long? Read(HttpRequest request) => request.Headers[KeyApi.NotAfterHeader] switch
    {
        [] => 0,

        // The engine takes 0 for no limit, but a client's 0 has passed.
        [var text] when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var timeMs) => Math.Max(1, timeMs),
        _ => null,
    };
}
