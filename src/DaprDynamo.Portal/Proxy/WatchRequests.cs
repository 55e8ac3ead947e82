using System.Globalization;
using System.Net.Http.Headers;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Watches;
using Microsoft.AspNetCore.WebUtilities;

namespace DaprDynamo.Portal.Proxy;

/// <summary>Recognizes the requests that wait for changes: long polls and streams.</summary>
internal static class WatchRequests
{
    /// <summary>Returns whether a request is a long poll or a stream.</summary>
    internal static bool IsLongPollOrStream(HttpRequest request) =>
        RequestEffects.IsSafeMethod(request.Method)
        && (ParseLongPollWait(request.QueryString.Value) > TimeSpan.Zero || EventStream.IsRequested(request));

    /// <summary>Returns whether a forwarded request asks for a stream.</summary>
    internal static bool IsStream(HttpRequestHeaders headers) =>
        headers.NonValidated.TryGetValues("Accept", out var accept)
        && Microsoft.Net.Http.Headers.MediaTypeHeaderValue.TryParseList([.. accept], out var types)
        && types.Any(static type => type.Quality != 0
            && type.MediaType.Equals(NodeRequests.StreamMediaType, StringComparison.OrdinalIgnoreCase));

    /// <summary>
    /// Returns how long a long poll asks the node to wait for a change; zero if the query string has no valid wait parameter.
    /// </summary>
    internal static TimeSpan ParseLongPollWait(string? query) =>
        QueryHelpers.ParseQuery(query).GetValueOrDefault(KeyApi.WaitParameter) is [{ } text]
        && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds) && seconds <= KeyApi.MaxWaitSeconds
            ? TimeSpan.FromSeconds(seconds)
            : TimeSpan.Zero;

    /// <summary>Reduces a long poll's wait parameter by the time already spent on failed attempts, before the request is retried.</summary>
    internal static KeyTarget WithRemainingWait(this KeyTarget target, TimeSpan wait, TimeSpan elapsed)
    {
        var seconds = (int)wait.TotalSeconds;
        var remaining = LongPoll.RemainingSeconds(seconds, elapsed);
        if (remaining >= seconds || target.PathAndQuery.Split('?', 2) is not [var path, var query])
        {
            return target;
        }

        var shortened = string.Create(CultureInfo.InvariantCulture, $"{KeyApi.WaitParameter}={remaining}");
        var parameters = query.Split('&').Select(parameter => ParseLongPollWait(parameter) > TimeSpan.Zero ? shortened : parameter);
        return target with { PathAndQuery = $"{path}?{string.Join('&', parameters)}" };
    }
}
