using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.PublicApi.Problems;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Primitives;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>
/// Rejects a known option that was sent where <see cref="KeyApiOptions"/> does not allow it. Ignoring the option would execute something
/// other than what the client asked for, such as a real delete for a dry run. Unknown names are checked only for patches.
/// </summary>
internal static class OptionValidator
{
    private static readonly JsonReaderOptions ReaderOptions = new() { MaxDepth = KeyApi.MaxAnswerDepth };

    /// <summary>Checks that every known option in the query string and the headers is allowed there for this endpoint.</summary>
    /// <returns>The problem; null if no query parameter or header is misplaced.</returns>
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
                return OptionProblems.Misplaced(option, name, endpoint, OptionLocation.Header);
            }
        }

        foreach (var parameter in new QueryStringEnumerable(request.QueryString.Value))
        {
            if (KeyApiOptions.Find(parameter.DecodeName().Span) is not { } option || option.IsAccepted(endpoint, OptionLocation.Query))
            {
                continue;
            }

            // Use HttpRequest.Query only now, because it copies the whole query into a dictionary.
            var name = parameter.DecodeName().ToString();
            if (!option.IsFlag || !IsFalse(request.Query[name]))
            {
                return OptionProblems.Misplaced(option, name, endpoint, OptionLocation.Query);
            }
        }

        // Reject unknown parameters of a patch, where an ignored "max" or "initial_ttl" would lift a limit. Older endpoints must keep
        // ignoring unknown names.
        return endpoint == KeyEndpoint.Patch && FindUnknownParameter(request.Query.Keys, KeyApiOptions.All) is { } unknown
            ? PatchProblems.UnknownParameter(unknown)
            : null;
    }

    /// <returns>Null if each name is that of a known option.</returns>
    internal static string? FindUnknownParameter(IEnumerable<string> names, IEnumerable<KeyApiOption> known) =>
        names.Except(known.Select(static option => option.Name), StringComparer.OrdinalIgnoreCase).FirstOrDefault();

    /// <summary>Checks one property of a request body.</summary>
    /// <param name="value">The first token of the property's value.</param>
    /// <returns>The problem; null if the property is not a misplaced option.</returns>
    internal static Problem? CheckProperty(string name, JsonTokenType value, KeyEndpoint endpoint) =>
        KeyApiOptions.Find(name) is { } option && !IsUnset(option, value) && !option.IsAccepted(endpoint, OptionLocation.Property)
            ? OptionProblems.Misplaced(option, name, endpoint, OptionLocation.Property)
            : null;

    /// <summary>
    /// Returns whether an option's JSON value means "not set": null, or false for a flag. Serializers write such values for properties that
    /// were never assigned.
    /// </summary>
    internal static bool IsUnset(KeyApiOption option, JsonTokenType value) =>
        value == JsonTokenType.Null || (option.IsFlag && value == JsonTokenType.False);

    /// <summary>
    /// Checks a request to an endpoint that takes no body. A body is tolerated, because some HTTP libraries always send <c>{}</c> or
    /// <c>null</c>. It must be JSON without options, whatever its content type: anything else could hide a condition.
    /// </summary>
    /// <returns>The problem; null if no option is misplaced.</returns>
    internal static async ValueTask<Problem?> CheckRequestThatTakesNoBodyAsync(
        HttpRequest request, KeyEndpoint endpoint, RequestBodyReader bodies)
    {
        if (CheckQueryAndHeaders(request, endpoint) is { } misplaced)
        {
            return misplaced;
        }

        if (request.HttpContext.Features.Get<IHttpRequestBodyDetectionFeature>() is not { CanHaveBody: true })
        {
            return null;
        }

        var (body, problem) = await BodyReader.AwaitBodyOrProblemAsync(bodies.ReadAndReleaseReservationAsync(request));
        if (body is null)
        {
            return problem;
        }

        try
        {
            var json = JsonInput.ToUtf8(body).Span.Trim(" \t\r\n"u8);
            return json.IsEmpty ? null : CheckJsonBodyProperties(json, endpoint);
        }
        catch (JsonException)
        {
            return Problem.UnexpectedBody;
        }
    }

    /// <summary>
    /// Returns whether a query parameter's value is <c>false</c>. Case is ignored, because Python and .NET format it as <c>False</c>.
    /// </summary>
    internal static bool IsFalse(StringValues text) => string.Equals(text, bool.FalseString, StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Returns whether an endpoint accepts a header whose name resembles an option. The option takes effect only under its real header
    /// name, such as <c>If-Match</c>. Another spelling, such as <c>IfMatch</c>, is accepted only where ignoring it is harmless.
    /// </summary>
    private static bool IsAcceptedAsHeader(KeyApiOption option, string name, KeyEndpoint endpoint)
    {
        if (name.Equals(option.HeaderName, StringComparison.OrdinalIgnoreCase))
        {
            return option.IsAccepted(endpoint, OptionLocation.Header);
        }

        var isUnrelated = option.SharesNameWithUnrelatedHeader && name.Equals(option.Name, StringComparison.OrdinalIgnoreCase);
        return isUnrelated || (option.EndpointsIgnoringInHeader & endpoint) != 0;
    }

    private static Problem? CheckJsonBodyProperties(ReadOnlySpan<byte> json, KeyEndpoint endpoint)
    {
        var reader = new Utf8JsonReader(json, ReaderOptions);
        while (reader.Read())
        {
            if (reader is not { TokenType: JsonTokenType.PropertyName, CurrentDepth: 1 })
            {
                continue;
            }

            var name = BodyReader.ReadPropertyName(ref reader);
            if (CheckProperty(name, reader.TokenType, endpoint) is { } misplaced)
            {
                return misplaced;
            }
        }

        return null;
    }
}
