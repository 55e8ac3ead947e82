using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using DaprDynamo.Cluster.Watches;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Dapr;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.HttpApi.Watches;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.Telemetry;

namespace DaprDynamo.Node.PublicApi.Watches;

/// <summary>Streams changes of keys as server-sent events: <c>GET /v1?prefix=</c> with <c>Accept: text/event-stream</c>.</summary>
internal sealed class ChangeStreamEndpoint(NodeOptions options, RunningNode running, WatchLimiter limiter, RequestBodyReader bodies)
{
    private const string ChangesMissedDetail =
        "The watch cannot resume, because some changes since this event ID are no longer available. "
        + "List the keys again, and watch from the list's 'changesFrom'.";

    private static readonly Problem ChangesMissedProblem = new(410, ProblemTypes.ChangesForgotten, ChangesMissedDetail);

    private static readonly Problem BadEventIdProblem = Problem.BadRequest(
        $"'{KeyApi.LastEventIdHeader}' or '{KeyApi.FromParameter}' must be an unmodified event ID. Omit it to watch from now on.");

    // Use an encoder that escapes U+2028 and U+0085, unlike ApiJson.Encoder. A key may contain these characters, and some clients of
    // server-sent events treat them as line breaks.
    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>
    /// Rejects a watch request with a problem. If the problem is temporary and the client is a browser's <c>EventSource</c>, it is sent as
    /// an event in a 200 response, so that the browser reconnects.
    /// </summary>
    internal static Task RejectAsync(HttpContext context, Problem problem) =>
        EventStream.IsTransientErrorStatus(problem.Status) && EventStream.IsFromEventSource(context.Request)
            ? EventStream.RejectWithErrorEventAsync(context, problem)
            : problem.WriteAsync(context);

    /// <summary>Streams until the client disconnects, changes may have been missed, or this node can no longer serve the watch.</summary>
    internal async Task StreamAsync(HttpContext context)
    {
        var read = await ListRequest.ReadAsync(context.Request, KeyEndpoint.Watch, bodies);
        if (!read.TryGet(out var request, out var invalid))
        {
            await RejectAsync(context, invalid);
            return;
        }

        var isIdValid = TryReadPosition(context.Request, out var from);
        if ((limiter.RejectionProblem ?? (isIdValid ? null : BadEventIdProblem)) is { } problem)
        {
            await RejectAsync(context, problem);
            return;
        }

        using var permit = limiter.TryAcquire(context);
        if (permit is null)
        {
            await RejectAsync(context, Problem.Overloaded);
            return;
        }

        context.OmitFromRequestDuration();
        context.Response.Headers[KeyApi.CoordinatorHeader] = options.NodeId;
        try
        {
            var batches = running.Node.Watches.ReadChangesAsync(request.Range.Prefix, from, permit.Ended);
            var endedWithGap = await WriteBatchesAsync(context, batches, from, permit.Ended);
            if (endedWithGap)
            {
                return;
            }
        }
        catch (OperationCanceledException) when (permit.Ended.IsCancellationRequested)
        {
            // The client has disconnected, its token was revoked, or the node is stopping.
        }

        if (context.Response.HasStarted)
        {
            EventStream.WriteUnavailable(context, limiter.InterruptionProblemOf(context));
        }
        else if (!context.RequestAborted.IsCancellationRequested)
        {
            await RejectAsync(context, limiter.InterruptionProblemOf(context));
        }
    }

    /// <summary>
    /// Reads the change feed position from which the watch resumes. The position is null if the watch starts at the current time.
    /// </summary>
    /// <returns>False if the request has an invalid event ID.</returns>
    private static bool TryReadPosition(HttpRequest request, out ChangePosition? from)
    {
        from = null;

        // Prefer the Last-Event-ID header to the query string, because a browser reconnects to its original URL and sends its latest ID in
        // that header.
        var header = request.Headers[KeyApi.LastEventIdHeader];
        var ids = header.Count > 0 && header != "" ? header : request.Query[KeyApi.FromParameter];
        return ids.Count == 0 || (ids is [{ } id] && ChangePosition.TryParse(id, out from));
    }

    /// <summary>Writes batches of changes as server-sent events. The response headers are sent only when the first batch arrives.</summary>
    /// <returns>True if the client was told that it has missed changes; false if the engine ended the stream.</returns>
    private static async Task<bool> WriteBatchesAsync(
        HttpContext context, IAsyncEnumerable<ChangeBatch> batches, ChangePosition? from, CancellationToken cancellationToken)
    {
        var position = from;
        await foreach (var batch in batches)
        {
            if (!context.Response.HasStarted)
            {
                // If the changes since the client's resume position are no longer available and no event has been sent yet, respond with
                // 410. If the request came through a Dapr sidecar, report the gap as an event instead, because sidecars can turn a stream's
                // error status into 500.
                if (batch.IsGap && !context.Request.CameThroughSidecar())
                {
                    await ChangesMissedProblem.WriteAsync(context);
                    return true;
                }

                EventStream.Begin(context);
            }

            Write(context.Response.BodyWriter, batch, position);
            position = batch.ResumePosition ?? position;
            ClientUsage.AddStreamed(context, context.Response.BodyWriter.UnflushedBytes);
            await context.Response.BodyWriter.FlushAsync(cancellationToken);
            if (batch.IsGap)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Writes one event for each change in a batch. Only the last event has an event ID, so a client that is disconnected partway through
    /// receives the whole batch again.
    /// </summary>
    private static void Write(IBufferWriter<byte> output, ChangeBatch batch, ChangePosition? previous)
    {
        for (var i = 0; i < batch.Changes.Length; i++)
        {
            if (i == batch.Changes.Length - 1 && batch.ResumePosition is { } upTo)
            {
                EventStream.WriteField(output, "id", upTo.ToString());
            }

            WriteChange(output, batch.Changes[i]);
        }

        if (batch.IsGap)
        {
            var gap = new GapEventData { Type = ChangesMissedProblem.Type, Detail = ChangesMissedProblem.Detail };
            WriteEvent(output, WatchEventNames.Gap, gap, ApiJson.Context.GapEventData);
        }
        else if (batch.Changes.IsEmpty)
        {
            WriteKeepAlive(output, batch.ResumePosition ?? previous);
        }
    }

    /// <summary>
    /// Writes a keep-alive to a watch stream. If no resume position is known, it is an empty comment line. Otherwise it is a
    /// <c>position</c> event with both an ID and data, because some clients ignore an ID without data. The event has a name, so that it
    /// does not trigger a web page's <c>onmessage</c> handler.
    /// </summary>
    private static void WriteKeepAlive(IBufferWriter<byte> output, ChangePosition? position)
    {
        if (position?.ToString() is not { } id)
        {
            output.Write(":\n\n"u8);
            return;
        }

        EventStream.WriteField(output, "id", id);
        WriteEvent(output, WatchEventNames.Position, new PositionEventData { Position = id }, ApiJson.Context.PositionEventData);
    }

    private static void WriteEvent<T>(IBufferWriter<byte> output, string name, T data, JsonTypeInfo<T> type)
    {
        EventStream.WriteField(output, "event", name);
        output.Write("data: "u8);
        using (var writer = new Utf8JsonWriter(output, WriterOptions))
        {
            JsonSerializer.Serialize(writer, data, type);
        }

        output.Write("\n\n"u8);
    }

    private static void WriteChange(IBufferWriter<byte> output, KeyChange change)
    {
        var name = change.Kind switch
        {
            ChangeKind.Created => WatchEventNames.Created,
            ChangeKind.Updated => WatchEventNames.Updated,
            ChangeKind.Expired => WatchEventNames.Expired,
            _ => WatchEventNames.Deleted,
        };
        var data = new KeyChangeEventData { Key = change.Key.ToString(), ETag = change.Tag is { } tag ? $"\"{tag}\"" : null };
        WriteEvent(output, name, data, ApiJson.Context.KeyChangeEventData);
    }
}
