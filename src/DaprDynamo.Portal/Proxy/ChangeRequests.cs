using System.Globalization;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.WebUtilities;

namespace DaprDynamo.Portal.Proxy;

/// <summary>Requests that wait for changes: a node takes longer to answer them, and streams do not end by themselves.</summary>
internal static class ChangeRequests
{
    /// <summary>Whether a request may wait.</summary>
    internal static bool MayWait(HttpRequest request) =>
        ProxyAccess.IsRead(request.Method)
        && (WaitOf(request.QueryString.Value) > TimeSpan.Zero
            || request.Headers.Accept.ToString().Contains(Requests.StreamMediaType, StringComparison.OrdinalIgnoreCase));

    /// <summary>How long a node may wait before it answers; zero where it does not, or refuses to.</summary>
    internal static TimeSpan WaitOf(string? query) =>
        QueryHelpers.ParseQuery(query).GetValueOrDefault(KeyApi.WaitParameter) is [{ } text]
        && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) && seconds <= KeyApi.MaxWaitSeconds
            ? TimeSpan.FromSeconds(seconds)
            : TimeSpan.Zero;
}
