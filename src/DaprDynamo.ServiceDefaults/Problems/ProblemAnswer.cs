using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;

namespace DaprDynamo.ServiceDefaults.Problems;

/// <summary>
/// An error as a client sees it: problem details (RFC 9457) with a stable type, a sentence, and the trace id under which the logs tell
/// more. Each host has problems of its own.
/// </summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="Type">What kind of problem it is, for programs.</param>
/// <param name="Detail">What went wrong and what to do about it.</param>
public abstract record ProblemAnswer(int Status, string Type, string Detail)
{
    /// <summary>The media type.</summary>
    public const string ContentType = "application/problem+json";

    /// <summary>The detail of a request that a sidecar passed on without the application's token.</summary>
    protected const string WrongAppTokenDetail =
        "The request came through a Dapr sidecar, but does not carry this application's APP_API_TOKEN.";

    /// <summary>The detail of a body above the limit.</summary>
    protected const string ValueTooLargeDetail =
        "The value is too large: the limit is 1,048,576 bytes. "
        + "White space between JSON tokens is not counted. For a base64 data URL, the decoded size counts.";

    /// <summary>The detail of a batch above the limit.</summary>
    protected const string BatchTooLargeDetail = "The batch is too large: the limit is 4,194,304 bytes. Split it into smaller batches.";

    /// <summary>The detail of a body that ends too early.</summary>
    protected const string BrokenBodyDetail = "The body is incomplete.";

    /// <summary>The detail of a path that does not exist.</summary>
    protected const string NoSuchPathDetail = "Unknown path. Keys are under /v1/.";

    /// <summary>The detail of a method that a path does not have.</summary>
    protected const string MethodNotAllowedDetail =
        "This path does not support the request's HTTP method. The Allow header lists the supported methods.";

    // The body is JSON and never markup: sentences stay readable.
    private static readonly JsonWriterOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Writes members of the problem's own.</summary>
    public Action<Utf8JsonWriter>? WriteMembers { get; init; }

    /// <summary>When to try again, in seconds; null when that would not help.</summary>
    public int? RetryAfterSeconds { get; init; }

    /// <summary>Answers with the problem.</summary>
    public async Task WriteAsync(HttpContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        var body = ToJson(context.TraceIdentifier);
        var response = context.Response;
        response.StatusCode = Status;
        response.ContentType = ContentType;
        response.ContentLength = body.Length;
        if (Status == StatusCodes.Status405MethodNotAllowed && response.Headers.Allow is [{ } allowed] && allowed.Split(", ").Contains(HttpMethods.Get))
        {
            // Routing does not know that HEAD is carried out as GET.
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

    /// <summary>The body.</summary>
    /// <param name="requestId">Stands for the trace id where there is none.</param>
    protected internal ReadOnlyMemory<byte> ToJson(string? requestId = null)
    {
        var body = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(body, Readable))
        {
            writer.WriteStartObject();
            writer.WriteString("type", Type);
            writer.WriteString("title", ReasonPhrases.GetReasonPhrase(Status));
            writer.WriteNumber("status", Status);
            writer.WriteString("detail", Detail);
            writer.WriteString("traceId", Activity.Current?.TraceId.ToHexString() ?? requestId);
            WriteMembers?.Invoke(writer);
            writer.WriteEndObject();
        }

        return body.WrittenMemory;
    }
}
