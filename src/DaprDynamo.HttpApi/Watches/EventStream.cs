using System.Buffers;
using System.Text;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Problems;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace DaprDynamo.HttpApi.Watches;

/// <summary>Helpers for serving a watch as server-sent events (WHATWG HTML, section 9.2). Both the node and the portal use them.</summary>
public static class EventStream
{
    internal const string MediaType = RequestDescription.StreamMediaType;

    /// <summary>
    /// Returns whether a request comes from a browser's <c>EventSource</c>. An <c>EventSource</c> reconnects when a stream ends, but closes
    /// permanently on any status other than 200, so it must get temporary errors as events. Other clients need the error status in order to
    /// fail over.
    /// </summary>
    /// <remarks>
    /// Other clients, such as curl, may send the same <c>Accept</c> header, but not <c>Cache-Control: no-cache</c>.
    /// </remarks>
    public static bool IsFromEventSource(HttpRequest request) =>
        RequestDescription.Of(request).IsStream
        && !RequestDescription.Accepts(request.Headers.Accept, HttpProblem.ContentType)
        && CacheControlHeaderValue.TryParse(request.Headers.CacheControl.ToString(), out var cache)
        && cache.NoCache;

    /// <summary>Returns whether an error with this status may be gone when the client reconnects.</summary>
    public static bool IsTransientErrorStatus(int status) =>
        status is StatusCodes.Status429TooManyRequests or StatusCodes.Status502BadGateway
            or StatusCodes.Status503ServiceUnavailable or StatusCodes.Status504GatewayTimeout;

    /// <summary>Sets the headers of a stream.</summary>
    public static void Begin(HttpContext context)
    {
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();

        // State the charset, because some clients otherwise decode text/* as ISO-8859-1.
        context.Response.ContentType = MediaType + "; charset=utf-8";

        // Disable nginx's default response buffering, which would delay the events.
        context.Response.Headers["X-Accel-Buffering"] = "no";
    }

    /// <summary>Writes one field of an event.</summary>
    /// <param name="output">The response body.</param>
    /// <param name="name">The name of the field.</param>
    /// <param name="value">The value, without line breaks.</param>
    public static void WriteField(IBufferWriter<byte> output, string name, string value) =>
        Encoding.UTF8.GetBytes($"{name}: {value}\n", output);

    /// <summary>
    /// Writes the event <c>unavailable</c>, which says why a stream ends and when to reconnect. The caller then ends the response.
    /// </summary>
    public static void WriteUnavailable(HttpContext context, HttpProblem problem)
    {
        var output = context.Response.BodyWriter;
        WriteField(output, "retry", FormattableString.Invariant($"{(problem.RetryAfterSeconds ?? 1) * 1000L}"));
        WriteField(output, "event", WatchEventNames.Unavailable);
        output.Write("data: "u8);
        output.Write(problem.ToJson(context.TraceIdentifier).Span);
        output.Write("\n\n"u8);
    }

    /// <summary>
    /// Rejects a watch with a 200 stream that reports the problem as an event and then ends. An <c>EventSource</c> reconnects after that,
    /// whereas an error status would close it permanently.
    /// </summary>
    public static async Task RejectWithErrorEventAsync(HttpContext context, HttpProblem problem)
    {
        Begin(context);
        context.Features.Set(new Rejection(problem));

        // Repeat the client's Last-Event-ID. According to the standard, a first event without an ID would clear it, and the client would
        // lose its position.
        if (context.Request.Headers["Last-Event-ID"] is [{ Length: > 0 } id])
        {
            WriteField(context.Response.BodyWriter, "id", id);
        }

        WriteUnavailable(context, problem);
        await context.Response.BodyWriter.FlushAsync();
    }

    /// <summary>
    /// Returns the effective HTTP status of a response. If <see cref="RejectWithErrorEventAsync"/> sent an error as an event inside a 200
    /// response, this is the status of that error.
    /// </summary>
    public static int StatusOf(HttpContext context) => context.Features.Get<Rejection>()?.Problem.Status ?? context.Response.StatusCode;

    private sealed record Rejection(HttpProblem Problem);
}
