using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Dapr;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace DaprDynamo.Node.PublicApi;

/// <summary>
/// Streams the keys that change as server-sent events (WHATWG HTML, section 9.2): <c>GET /v1?prefix=</c> with
/// <c>Accept: text/event-stream</c>.
/// </summary>
internal sealed class ChangeStreamEndpoint(NodeOptions options, RunningNode running, WatchPlaces places)
{
    private const string MediaType = "text/event-stream";

    private static readonly Problem BadId = Problem.BadRequest(
        $"'{KeyApi.LastEventIdHeader}' or '{KeyApi.FromParameter}' must be an unmodified event id. Omit it to watch from now on.");

    private static readonly Problem Gap = new(410, ProblemTypes.ChangesForgotten, GapDetail);

    private const string GapDetail =
        "The watch cannot resume, because some changes since this event id are no longer available. "
        + "List the keys again, and watch from the list's 'changesFrom'.";

    private static readonly JsonWriterOptions Readable = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Whether a client wants a stream, not a list.</summary>
    internal static bool IsAsked(HttpRequest request) =>
        MediaTypeHeaderValue.TryParseList(request.Headers.Accept, out var accepted)
        && accepted.Any(static type => type.MediaType.Equals(MediaType, StringComparison.OrdinalIgnoreCase) && type.Quality != 0);

    /// <summary>Streams until the client goes, the node stops, or changes may have been missed.</summary>
    internal async Task StreamAsync(HttpContext context)
    {
        var (request, problem) = ListRequest.ReadStream(context.Request);
        ChangePosition? from = null;
        problem ??= ProblemOf(context.Request, out from);
        if (problem is not null)
        {
            await problem.WriteAsync(context);
            return;
        }

        using var place = places.TryEnter();
        if (place is null)
        {
            await Problem.Overloaded.WriteAsync(context);
            return;
        }

        using var over = places.EndWith(context.RequestAborted);
        try
        {
            await using var batches = running.Node.ReadChangesAsync(request!.Prefix, from, over.Token).GetAsyncEnumerator(over.Token);
            var isServed = await batches.MoveNextAsync();
            if (!isServed)
            {
                await Problem.NotServing("The node reaches too few members to serve watches.").WriteAsync(context);
                return;
            }

            context.Response.Headers[KeyApi.CoordinatorHeader] = options.NodeId;

            // Sidecars pass on streams only, and make a failure of their own of any refusal: there the stream begins, and says the same.
            if (batches.Current.IsGap && !context.Request.CameThroughSidecar())
            {
                await Gap.WriteAsync(context);
                return;
            }

            Begin(context);
            do
            {
                Write(context.Response.BodyWriter, batches.Current);
                await context.Response.BodyWriter.FlushAsync(over.Token);
            }
            while (await batches.MoveNextAsync());
        }
        catch (OperationCanceledException) when (over.IsCancellationRequested)
        {
            // The client has gone, or goes on at another node. A browser does so only when it was given a stream, if an empty one.
            if (!context.Response.HasStarted)
            {
                Begin(context);
            }
        }
    }

    private Problem? ProblemOf(HttpRequest request, out ChangePosition? from)
    {
        from = null;
        if (running.Node.NotServingReason is { } reason)
        {
            return Problem.NotServing(reason);
        }

        if (!running.Node.CanWatch)
        {
            return WatchPlaces.NotSupportedYet;
        }

        // A browser that connects again sends the header beside the address it began with.
        var (header, parameter) = (request.Headers[KeyApi.LastEventIdHeader], request.Query[KeyApi.FromParameter]);
        var ids = header.Count > 0 && header != "" ? header : parameter;
        return ids.Count == 0 || (ids is [{ } id] && ChangePosition.TryParse(id, out from)) ? null : BadId;
    }

    private static void Begin(HttpContext context)
    {
        var response = context.Response;
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        response.ContentType = MediaType;
        response.Headers.CacheControl = "no-store";

        // nginx gathers an answer otherwise.
        response.Headers["X-Accel-Buffering"] = "no";
    }

    /// <summary>Writes an event for each change. The last has the id: from there all after it is told, and none before is missing.</summary>
    private static void Write(IBufferWriter<byte> to, ChangeBatch batch)
    {
        for (var i = 0; i < batch.Changes.Length; i++)
        {
            var change = batch.Changes[i];
            if (i == batch.Changes.Length - 1 && batch.UpTo is { } upTo)
            {
                WriteLine(to, $"id: {upTo}");
            }

            WriteLine(to, change.Kind switch
            {
                ChangeKind.Created => "event: created",
                ChangeKind.Updated => "event: updated",
                ChangeKind.Expired => "event: expired",
                _ => "event: deleted",
            });
            WriteData(to, change);
            WriteLine(to, "");
        }

        if (batch.IsGap)
        {
            WriteLine(to, "event: gap");
            WriteLine(to, $$"""data: {"type":"{{ProblemTypes.ChangesForgotten}}","detail":"{{GapDetail}}"}""");
            WriteLine(to, "");
        }
        else if (batch.Changes.IsEmpty)
        {
            // Without data it is no event; the client remembers the id all the same.
            WriteLine(to, batch.UpTo is { } upTo ? $"id: {upTo}" : ":");
            WriteLine(to, "");
        }
    }

    private static void WriteData(IBufferWriter<byte> to, KeyChange change)
    {
        to.Write("data: "u8);
        using (var writer = new Utf8JsonWriter(to, Readable))
        {
            writer.WriteStartObject();
            writer.WriteString("key", change.Key.Utf8.Span);
            if (change.Tag is { } tag)
            {
                writer.WriteString("etag", $"\"{tag}\"");
            }

            writer.WriteEndObject();
        }

        to.Write("\n"u8);
    }

    private static void WriteLine(IBufferWriter<byte> to, string line)
    {
        Encoding.UTF8.GetBytes(line, to);
        to.Write("\n"u8);
    }
}
