using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;

namespace DaprDynamo.Node.PublicApi.Requests;

/// <summary>Parses, validates and authorizes a request to <c>/v1/{key}</c>, and converts it to an operation for the engine.</summary>
internal sealed class KeyRequestParser(OperationRules rules, RequestBodyReader bodies)
{
    /// <summary>Reads a single-key request, including its body, and converts it to an operation.</summary>
    internal async ValueTask<OrProblem<ParsedOperation>> ReadAsync(HttpContext context)
    {
        try
        {
            var result = await ParseAsync(context);
            return result is ParsedOperation parsed && parsed.Authorize(context.GetRights()) is { } denial ? denial : result;
        }
        catch (JsonException malformed)
        {
            return Problem.BadJson(malformed);
        }
    }

    private async ValueTask<OrProblem<ParsedOperation>> ParseAsync(HttpContext context)
    {
        var request = context.Request;
        if (!TryReadKey(context, out var key, out var problem))
        {
            return problem;
        }

        var endpoint = EndpointOf(request.Method);
        problem = endpoint is KeyEndpoint.Get or KeyEndpoint.Delete
            ? await OptionValidator.CheckRequestThatTakesNoBodyAsync(request, endpoint, bodies)
            : OptionValidator.CheckQueryAndHeaders(request, endpoint);
        if (problem is not null
            || !RequestOptions.TryRead(request, endpoint, out var options, out problem)
            || !OperationRules.TryCreateOperation(request.Method, key, options, out var operation, out problem))
        {
            return problem;
        }

        if (operation is not WriteKey write)
        {
            return rules.ApplyTimeToLive(operation, options);
        }

        if (endpoint == KeyEndpoint.Delete)
        {
            var clock = request.QueryString.HasValue ? request.Query[KeyApi.ClockParameter] : default;
            return rules.ApplyBodyAndOptionsToWrite(
                request.Method, write, options, new WriteBody(Value: null, clock.Count == 0 ? null : clock.ToString()));
        }

        if (SiblingsWrites.IsRequested(request))
        {
            return await ReadSiblingsAsync(request, write, options);
        }

        var patchFormat = endpoint == KeyEndpoint.Patch ? BodyReader.PatchFormatOf(request) : null;
        if (endpoint == KeyEndpoint.Patch && patchFormat is null && !BodyReader.IsJson(request))
        {
            context.Response.Headers["Accept-Patch"] = $"{PatchApi.JsonPatchMediaType}, {PatchApi.MergePatchMediaType}";
            return PatchProblems.WrongContentType;
        }

        var ifTooLarge = options.HasExtendedLimits ? Problem.ExtendedLimitsExceeded : Problem.ValueTooLarge;
        var read = await (patchFormat is null
            ? BodyReader.ReadJsonAsync(request, bodies, ifTooLarge)
            : BodyReader.AwaitBodyOrProblemAsync(bodies.ReadAsync(request), ifTooLarge));
        if (!read.TryGet(out var bytes, out problem))
        {
            return problem;
        }

        var body = (endpoint, patchFormat) switch
        {
            (_, { } format) => WriteBody.ParsePatch(bytes, format),
            (KeyEndpoint.Patch, _) => WriteBody.ParseWrappedPatch(bytes),
            _ => WriteBody.Parse(bytes, endpoint),
        };
        return body.Problem is { } notAccepted
            ? notAccepted
            : rules.ApplyBodyAndOptionsToWrite(request.Method, write, options, body);
    }

    private static bool TryReadKey(HttpContext context, [NotNullWhen(true)] out Key? key, [NotNullWhen(false)] out Problem? problem)
    {
        key = null;
        problem = null;
        var description = RequestDescription.Of(context.Request);
        var encoding = description.Query.Base64UrlEncoding;
        if (description.EncodedKey is not { } encodedKey)
        {
            // Respond with 404, because the raw path does not start with exactly /v1/ and so names no key. Such a request can get here
            // because routing ignores case and decodes paths, as with /V1/cart.
            problem = Problem.NoSuchPath;
        }
        else if (encoding == QueryChoice.Invalid)
        {
            problem = Problem.BadEncoding;
        }
        else if (!KeyPath.TryDecode(encodedKey, encoding == QueryChoice.Chosen, out var utf8, out var detail))
        {
            problem = Problem.BadKey(detail);
        }
        else
        {
            key = Key.FromUtf8(utf8);
        }

        return problem is null && key is not null;
    }

    /// <summary>Reads the body of a PUT that sets several siblings. Such a body may be as large as the largest record.</summary>
    private async Task<OrProblem<ParsedOperation>> ReadSiblingsAsync(HttpRequest request, WriteKey write, OperationOptions options)
    {
        if (!write.IsLinearizable)
        {
            return Problem.UnconditionalSiblings;
        }

        if (options.TimeToLive is not null)
        {
            return Problem.BadRequest("'ttl' is not valid as a query parameter here. Set the JSON property 'ttl' on each sibling.");
        }

        SiblingsWrites.RaiseBodySizeLimit(request);
        if (bodies.CanNeverRead(request) && request.ContentLength <= KeyApi.MaxSiblingsBodySizeBytes)
        {
            return Problem.SiblingsExceedMemory;
        }

        return await BodyReader.ReadJsonAsync(request, bodies, Problem.SiblingsTooLarge) switch
        {
            byte[] bytes => rules.ApplySiblingsToWrite(write, options, SiblingsBody.Parse(bytes)),
            Problem problem => problem,
        };
    }

    private static KeyEndpoint EndpointOf(string method) => method switch
    {
        _ when HttpMethods.IsPost(method) => KeyEndpoint.Create,
        _ when HttpMethods.IsPut(method) => KeyEndpoint.Put,
        _ when HttpMethods.IsPatch(method) => KeyEndpoint.Patch,
        _ when HttpMethods.IsDelete(method) => KeyEndpoint.Delete,
        _ => KeyEndpoint.Get,
    };
}
