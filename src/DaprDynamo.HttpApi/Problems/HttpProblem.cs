using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace DaprDynamo.HttpApi.Problems;

/// <summary>
/// An error response in the format of RFC 9457 (problem details), with a trace ID to look up in the logs. The node and the portal each
/// derive a type that lists their errors.
/// </summary>
/// <param name="Type">The stable identifier of the kind of error.</param>
/// <param name="Detail">What went wrong, and what to do about it.</param>
public abstract record HttpProblem(int Status, string Type, string Detail)
{
    /// <summary>The media type.</summary>
    public const string ContentType = "application/problem+json";

    /// <summary>The message for a request that claims to come from a sidecar, but lacks the application's token.</summary>
    protected const string WrongAppTokenDetail =
        "The request came through a Dapr sidecar, but does not carry this application's APP_API_TOKEN.";

    /// <summary>The message for a value that exceeds the size limit.</summary>
    protected const string ValueTooLargeDetail =
        "The value is too large: the limit is 1,048,576 bytes. "
        + "White space between JSON tokens is not counted. For a base64 data URL, the decoded size counts.";

    /// <summary>The message for a batch that exceeds the size limit.</summary>
    protected const string BatchTooLargeDetail = "The batch is too large: the limit is 4,194,304 bytes. Send fewer operations at once.";

    /// <summary>The message for a request with <c>X-Dynamo-Limits: extended</c> that exceeds one of those limits.</summary>
    protected const string ExtendedLimitsExceededDetail =
        "The request is too large even for the extended limits: 4 MiB for a value, and 8 MiB for the body. Nothing was changed.";

    /// <summary>The message for a write of several siblings that exceeds the size limit.</summary>
    protected const string SiblingsTooLargeDetail = "The siblings are too large: the limit of the body is 26,214,400 bytes.";

    /// <summary>The message for a write of siblings that is within the limit, but can never fit in the memory for request bodies.</summary>
    protected const string SiblingsExceedMemoryDetail =
        "The siblings are too large for this server's memory. Give it more memory, or send the request to another node.";

    /// <summary>The message for a truncated request body.</summary>
    protected const string BrokenBodyDetail = "The body is incomplete.";

    /// <summary>The message for an unknown path.</summary>
    protected const string NoSuchPathDetail = "Unknown path. Keys are under /v1/.";

    /// <summary>The message for an HTTP method that the path does not support.</summary>
    protected const string MethodNotAllowedDetail =
        "This path does not support the request's HTTP method. The Allow header lists the supported methods.";

    /// <summary>
    /// The latest problem that this host created for the current request, for the request's trace; null if there is none. Ordinary
    /// results (404, 409 and 412) are not remembered, except failed patches.
    /// </summary>
    public static HttpProblem? Current => Activity.Current?.GetCustomProperty(nameof(HttpProblem)) as HttpProblem;

    /// <summary>Writes additional JSON properties (extension members); null if there are none.</summary>
    public Action<Utf8JsonWriter>? WriteExtraJsonProperties { get; init; }

    /// <summary>The nodes that the request needed, but that were down or silent; null for none. See <see cref="ProblemNodes"/>.</summary>
    public IReadOnlyList<string>? UnresponsiveIds { get; init; }

    /// <summary>The value of the <c>Retry-After</c> header, in seconds; null to omit the header.</summary>
    public int? RetryAfterSeconds { get; init; }

    /// <summary>Writes the status, headers and body of the response.</summary>
    public async Task WriteAsync(HttpContext context)
    {
        var body = ToJson(context.TraceIdentifier);
        var response = context.Response;
        response.StatusCode = Status;
        response.ContentType = ContentType;
        response.ContentLength = body.Length;
        if (Status == StatusCodes.Status405MethodNotAllowed
            && response.Headers.Allow is [{ } allowed]
            && allowed.Split(", ").Contains(HttpMethods.Get))
        {
            // Add HEAD to the Allow header. Routing omits it, because HEAD requests are rewritten to GET before routing.
            response.Headers.Allow = $"{allowed}, {HttpMethods.Head}";
        }

        if (RetryAfterSeconds is { } seconds)
        {
            response.Headers.RetryAfter = seconds.ToString(CultureInfo.InvariantCulture);
        }

        if (Status == StatusCodes.Status401Unauthorized)
        {
            response.Headers.WWWAuthenticate = "Bearer";
        }

        await response.Body.WriteAsync(body, context.RequestAborted);
    }

    /// <summary>Writes all extension members.</summary>
    public void WriteExtensions(Utf8JsonWriter writer)
    {
        WriteExtraJsonProperties?.Invoke(writer);
        if (UnresponsiveIds is null)
        {
            return;
        }

        writer.WriteStartArray("unresponsive");
        foreach (var nodeId in UnresponsiveIds)
        {
            writer.WriteStringValue(nodeId);
        }

        writer.WriteEndArray();
    }

    /// <summary>Serializes the problem as UTF-8 JSON, and remembers it as <see cref="Current"/>.</summary>
    /// <param name="requestId">The value of <c>traceId</c> if there is no current trace.</param>
    protected internal ReadOnlyMemory<byte> ToJson(string? requestId = null)
    {
        var isResult = Status is StatusCodes.Status404NotFound or StatusCodes.Status409Conflict or StatusCodes.Status412PreconditionFailed;
        if (!isResult || Type == ProblemTypes.PatchFailed)
        {
            // The activity outlives the response, and the callback may refer to the request's values.
            Activity.Current?.SetCustomProperty(nameof(HttpProblem), this with { WriteExtraJsonProperties = null });
        }

        // Relaxed escaping keeps messages readable. It is safe, because the body is never embedded in HTML.
        var body = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(body, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
        writer.WriteStartObject();
        writer.WriteString("type", Type);
        writer.WriteString("title", ReasonPhrases.GetReasonPhrase(Status));
        writer.WriteNumber("status", Status);
        writer.WriteString("detail", Detail);
        writer.WriteString("traceId", Activity.Current?.TraceId.ToHexString() ?? requestId);
        WriteExtensions(writer);
        writer.WriteEndObject();
        writer.Flush();
        return body.WrittenMemory;
    }
}
