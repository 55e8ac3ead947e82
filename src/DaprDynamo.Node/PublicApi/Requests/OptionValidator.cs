using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.PublicApi.Problems;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Net.Http.Headers;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>
/// Rejects every query parameter and body that <see cref="KeyApiOptions"/> does not list for an endpoint. Ignoring one would execute
/// something other than what the client asked for, such as a real delete for a dry run. Proxies and browsers add headers, so only those
/// that name an option are checked.
/// </summary>
internal static class OptionValidator
{
    /// <summary>The query parameter that libraries such as jQuery add to bypass caches. Every route ignores it.</summary>
    internal const string CacheBuster = "_";

    /// <returns>The problem; null if the endpoint takes all query parameters, and all headers that name an option.</returns>
    internal static Problem? CheckQueryAndHeaders(HttpRequest request, KeyEndpoint endpoint)
    {
        if (RequestLimits.IsHeaderInvalid(request))
        {
            return Problem.BadLimits;
        }

        foreach (var (name, _) in request.Headers)
        {
            if (KeyApiOptions.Find(name) is { } option && !IsAcceptedAsHeader(option, name, endpoint))
            {
                return OptionProblems.NotAccepted(name, endpoint, OptionLocation.Header);
            }
        }

        foreach (var parameter in new QueryStringEnumerable(request.QueryString.Value))
        {
            var name = parameter.DecodeName().Span;
            if (!IsAcceptedInQuery(name, endpoint))
            {
                return OptionProblems.NotAccepted(name.ToString(), endpoint, OptionLocation.Query);
            }
        }

        return null;
    }

    /// <summary>Checks a request to an endpoint of the key API that takes no body.</summary>
    /// <returns>The problem; null if the endpoint honors all of the request.</returns>
    internal static ValueTask<Problem?> CheckRequestThatTakesNoBodyAsync(
        HttpRequest request, KeyEndpoint endpoint, RequestBodyReader bodies) =>
        CheckQueryAndHeaders(request, endpoint) is { } problem ? new(problem) : CheckEmptyBodyAsync(request, endpoint, bodies);

    /// <summary>Checks that a request has no body, apart from the <c>{}</c> or <c>null</c> that some HTTP libraries always send.</summary>
    /// <param name="endpoint"><see cref="KeyEndpoint.None"/> for a route outside the key API.</param>
    /// <returns>The problem; null if the body says nothing.</returns>
    internal static async ValueTask<Problem?> CheckEmptyBodyAsync(HttpRequest request, KeyEndpoint endpoint, RequestBodyReader bodies)
    {
        if (request.HttpContext.Features.Get<IHttpRequestBodyDetectionFeature>() is not { CanHaveBody: true })
        {
            return null;
        }

        var reading = bodies.ReadAndReleaseReservationAsync(request);
        var read = await BodyReader.AwaitBodyOrProblemAsync(reading, Problem.ValueTooLarge);
        try
        {
            return read switch
            {
                byte[] body => CheckEmptyJson(JsonInput.ToUtf8(body).Span.Trim(" \t\r\n"u8), endpoint),
                Problem problem => problem,
            };
        }
        catch (JsonException)
        {
            return Problem.UnexpectedBody;
        }
    }

    private static Problem? CheckEmptyJson(ReadOnlySpan<byte> json, KeyEndpoint endpoint)
    {
        if (json.IsEmpty || json.SequenceEqual("null"u8))
        {
            return null;
        }

        var reader = new Utf8JsonReader(json);
        BodyReader.ReadStartObject(ref reader);
        reader.Read();
        if (reader.TokenType == JsonTokenType.PropertyName)
        {
            return OptionProblems.NotAccepted(BodyReader.GetString(ref reader), endpoint, OptionLocation.Property);
        }

        // The reader throws if anything follows the object.
        reader.Read();
        return null;
    }

    /// <summary>Case is ignored, as by <c>HttpRequest.Query</c>. Any other spelling would have no effect.</summary>
    private static bool IsAcceptedInQuery(ReadOnlySpan<char> name, KeyEndpoint endpoint) => KeyApiOptions.Find(name) is { } option
        ? option.IsAccepted(endpoint, OptionLocation.Query) && name.Equals(option.Name, StringComparison.OrdinalIgnoreCase)
        : name is CacheBuster;

    /// <summary>An option takes effect only under its real header name, such as <c>If-Match</c>, and not as <c>IfMatch</c>.</summary>
    private static bool IsAcceptedAsHeader(KeyApiOption option, string name, KeyEndpoint endpoint)
    {
        if (name.Equals(option.HeaderName, StringComparison.OrdinalIgnoreCase))
        {
            return ((option.EndpointsAcceptingInHeader | option.EndpointsSatisfyingHeader) & endpoint) != 0;
        }

        var isUnrelated = option.SharesNameWithUnrelatedHeader && name.Equals(option.Name, StringComparison.OrdinalIgnoreCase);
        return isUnrelated || name.Equals(HeaderNames.ETag, StringComparison.OrdinalIgnoreCase);
    }
}
