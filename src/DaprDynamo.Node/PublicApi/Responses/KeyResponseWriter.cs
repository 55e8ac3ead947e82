using System.Globalization;
using System.Text.Json;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.HttpApi.Problems;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.PublicApi.Requests;
using Microsoft.Extensions.ObjectPool;
using OperationStatus = DaprDynamo.Cluster.Messages.OperationStatus;

namespace DaprDynamo.Node.PublicApi.Responses;

/// <summary>Writes the status, headers and body of the response to a single-key request.</summary>
internal sealed class KeyResponseWriter(KeyOutcomeMapper outcomes, LargeResponseSender sender)
{
    /// <summary>A generous estimate of a body's size without its values.</summary>
    private const int MetadataSizeBytes = 16 * 1024;

    private static readonly ObjectPool<PooledJsonBuffer> BodyBufferPool = ObjectPool.Create<PooledJsonBuffer>();

    /// <summary>Returns whether the response contains so many bytes of values that it needs a memory reservation.</summary>
    internal static bool NeedsMemoryReservation(ParsedOperation parsed, OperationResult result)
    {
        if (result.Versions.ValuesSizeBytes <= MemoryPlan.MaxSmallResponseSizeBytes)
        {
            return false;
        }

        return result.Status switch
        {
            // A successful read has a response body unless it gets a 304. It gets a 304 only if If-None-Match fails and If-Match does not.
            OperationStatus.Found => parsed.Conditions.NoneMatch?.IsMetBy(result.Versions) != false
                || parsed.Conditions.Match?.IsMetBy(result.Versions) == false,
            OperationStatus.AlreadyExists or OperationStatus.ConditionFailed or OperationStatus.Deleted => true,
            _ => result.Patch is not null,
        };
    }

    internal Task WriteAsync(HttpContext context, ParsedOperation parsed, OperationResult result)
    {
        var outcome = outcomes.Of(parsed, result, showsPatchedValue: true);
        var response = context.Response;
        response.Headers[KeyApi.CoordinatorHeader] = result.Coordinator;
        response.Headers[KeyApi.ReplicasHeader] = string.Join(',', result.Responders.AsSpan());
        var etag = outcome.ETag;
        if (etag is not null)
        {
            response.Headers.ETag = etag;
        }

        if (outcome.ExpiresInSeconds is { } seconds)
        {
            response.Headers[KeyApi.ExpiresInHeader] = seconds.ToString(CultureInfo.InvariantCulture);
        }

        if (outcome.Problem is { } problem)
        {
            var tagged =
                problem with { WriteExtraJsonProperties = writer => WriteJsonProperties(writer, problem.WriteExtraJsonProperties, etag) };
            return NeedsMemoryReservation(parsed, result)
                ? SendLargeAsync(context, tagged.Status, HttpProblem.ContentType, tagged.BodyFor(context))
                : tagged.WriteAsync(context);
        }

        response.StatusCode = outcome.Status;
        if (outcome.WriteJsonProperties is not { } writeMembers)
        {
            return Task.CompletedTask;
        }

        return NeedsMemoryReservation(parsed, result)
            ? WriteLargeJsonAsync(context, outcome, WriteBody)
            : WriteJsonAsync(context, WriteBody);

        void WriteBody(Utf8JsonWriter writer)
        {
            writer.WriteStartObject();
            WriteJsonProperties(writer, writeMembers, etag);
            writer.WriteEndObject();
        }
    }

    /// <summary>Writes a JSON body through a pooled buffer, so that the response has a <c>Content-Length</c>.</summary>
    internal static async Task WriteJsonAsync(HttpContext context, Action<Utf8JsonWriter> write)
    {
        var body = BodyBufferPool.Get();
        try
        {
            var json = body.Write(write);
            context.Response.ContentType = "application/json";
            context.Response.ContentLength = json.Length;
            await context.Response.Body.WriteAsync(json, context.RequestAborted);
        }
        finally
        {
            BodyBufferPool.Return(body);
        }
    }

    /// <summary>
    /// Writes a large JSON response. The buffer is sized in advance, because growing it would allocate three times the size of the values.
    /// </summary>
    private async Task WriteLargeJsonAsync(HttpContext context, KeyOutcome outcome, Action<Utf8JsonWriter> write)
    {
        using var body = new PooledJsonBuffer();
        body.EnsureCapacity((int)outcome.ValuesSizeBytes + MetadataSizeBytes);
        await SendLargeAsync(context, outcome.Status, "application/json", body.Write(write));
    }

    private Task SendLargeAsync(HttpContext context, int status, string contentType, ReadOnlyMemory<byte> body)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = contentType;
        context.Response.ContentLength = body.Length;
        return sender.SendAsync(context, body);
    }

    /// <summary>
    /// Writes the properties of a response body, including the ETag. The body repeats the ETag because a compressing proxy turns the
    /// <c>ETag</c> header into a weak ETag, which never satisfies <c>If-Match</c>.
    /// </summary>
    private static void WriteJsonProperties(Utf8JsonWriter writer, Action<Utf8JsonWriter>? writeOthers, string? etag)
    {
        writeOthers?.Invoke(writer);
        if (etag is not null)
        {
            writer.WriteString("etag", etag);
        }
    }
}
