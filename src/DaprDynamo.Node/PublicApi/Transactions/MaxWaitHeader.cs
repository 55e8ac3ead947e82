using System.Globalization;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Node.PublicApi.Transactions;

/// <summary>Parses <see cref="KeyApi.MaxWaitHeader"/>.</summary>
internal static class MaxWaitHeader
{
    /// <returns>When the wait ends; <see cref="Deadline.Never"/> if the header is absent; null if it is malformed or repeated.</returns>
    internal static Deadline? Read(HttpRequest request, TimeProvider time) => request.Headers[KeyApi.MaxWaitHeader] switch
    {
        [] => Deadline.Never,
        [var text] when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var waitMs) =>
            Deadline.After(TimeSpan.FromMilliseconds(waitMs), time),
        _ => null,
    };
}
