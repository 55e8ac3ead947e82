using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.Telemetry;
using OperationStatus = DaprDynamo.Cluster.Messages.OperationStatus;

namespace DaprDynamo.Node.PublicApi.Responses;

/// <summary>Writes the response to a batch. Each result has the status and body that its operation would get as a single request.</summary>
internal sealed class BatchResponseWriter(NodeOptions options, KeyOutcomeMapper outcomes, LargeResponseSender sender)
{
    private static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    internal static long ValuesSizeBytesOf(IEnumerable<ParsedOperation> parsed, IReadOnlyList<OperationResult> results) =>
        parsed.Zip(results, ReturnedValuesSizeBytes).Sum();

    /// <summary>Writes the response to a batch, with one result for each operation.</summary>
    /// <param name="parts">All operations, including the invalid ones.</param>
    /// <param name="results">The results of the valid operations, in the same order.</param>
    /// <param name="valuesSizeBytes">See <see cref="ValuesSizeBytesOf"/>.</param>
    internal Task WriteAsync(
        HttpContext context, IReadOnlyList<OrProblem<ParsedOperation>> parts, IReadOnlyList<OperationResult> results,
        long valuesSizeBytes) =>
        WriteAsync(context, EntriesOf(parts, results), valuesSizeBytes);

    /// <summary>Writes the response to a transaction that has succeeded. The caller has checked that the values fit.</summary>
    internal Task WriteAsync(HttpContext context, IEnumerable<KeyOutcome> results, long valuesSizeBytes) =>
        WriteAsync(context, results.Select(static outcome => (outcome, true)), valuesSizeBytes);

    private Task WriteAsync(HttpContext context, IEnumerable<(KeyOutcome Outcome, bool WithValues)> entries, long valuesSizeBytes)
    {
        context.Response.Headers[KeyApi.CoordinatorHeader] = options.NodeId;
        if (valuesSizeBytes > MemoryPlan.MaxSmallResponseSizeBytes)
        {
            // Buffering a large response would triple its memory use.
            return StreamAsync(context, entries);
        }

        return KeyResponseWriter.WriteJsonAsync(context, writer =>
        {
            WriteStart(writer);
            foreach (var (outcome, withValues) in entries)
            {
                Write(writer, outcome, withValues);
            }

            WriteEnd(writer);
        });
    }

    private static long ReturnedValuesSizeBytes(ParsedOperation parsed, OperationResult result) =>
        result.Status is OperationStatus.Created or OperationStatus.Written && !parsed.ReturnsValue ? 0 : result.Versions.ValuesSizeBytes;

    private async Task StreamAsync(HttpContext context, IEnumerable<(KeyOutcome Outcome, bool WithValues)> entries)
    {
        context.Response.ContentType = "application/json";
        var buffer = new ArrayBufferWriter<byte>();
        await using var writer = new Utf8JsonWriter(buffer, WriterOptions);
        WriteStart(writer);
        foreach (var (outcome, withValues) in entries)
        {
            Write(writer, outcome, withValues);
            if (buffer.WrittenCount + writer.BytesPending >= MemoryPlan.MaxSmallResponseSizeBytes)
            {
                await SendAsync();
            }
        }

        WriteEnd(writer);
        await SendAsync();

        async Task SendAsync()
        {
            await writer.FlushAsync(context.RequestAborted);
            ClientUsage.AddStreamed(context, buffer.WrittenCount);
            await sender.SendAsync(context, buffer.WrittenMemory);
            buffer.ResetWrittenCount();
        }
    }

    /// <summary>
    /// Returns each operation's outcome, and whether its values fit within the response's size limit. The engine has already applied that
    /// limit, but it is checked again here: a read whose TTL comes from the value is followed by a renewal, and the values may have grown
    /// in between.
    /// </summary>
    private IEnumerable<(KeyOutcome Outcome, bool WithValues)> EntriesOf(
        IReadOnlyList<OrProblem<ParsedOperation>> parts, IReadOnlyList<OperationResult> results)
    {
        var next = 0;
        var sizeBytes = 0L;
        foreach (var part in parts)
        {
            if (!part.TryGet(out var parsed, out var problem))
            {
                yield return (new KeyOutcome(problem.Status) { Problem = problem }, true);
                continue;
            }

            var result = results[next++];
            var hasSpace = sizeBytes + result.Versions.ValuesSizeBytes <= KeyApi.MaxBatchSizeBytes;
            var outcome = outcomes.Of(parsed, result, showsPatchedValue: parsed.ReturnsValue && hasSpace);

            // Always include the first result that has values, however large, so that a client that resends the remaining reads makes
            // progress.
            if (sizeBytes == 0 || outcome.ValuesSizeBytes == 0 || sizeBytes + outcome.ValuesSizeBytes <= KeyApi.MaxBatchSizeBytes)
            {
                sizeBytes += outcome.ValuesSizeBytes;
                yield return (outcome, !result.AreValuesOmitted);
            }
            else
            {
                yield return (WithoutValues(parsed.Operation, outcome), false);
            }
        }
    }

    /// <summary>
    /// Returns the outcome of an operation whose values do not fit in the response. A read fails, so that the client sends it again. A
    /// write keeps its status, and is reported without the key's current values.
    /// </summary>
    private static KeyOutcome WithoutValues(KeyOperation operation, KeyOutcome outcome) =>
        operation is ReadKey ? new(Problem.ResponseSizeLimitReached.Status) { Problem = Problem.ResponseSizeLimitReached } : outcome;

    private static void WriteStart(Utf8JsonWriter writer)
    {
        writer.WriteStartObject();
        writer.WriteStartArray("results");
    }

    private static void WriteEnd(Utf8JsonWriter writer)
    {
        writer.WriteEndArray();
        writer.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter writer, KeyOutcome outcome, bool withValues)
    {
        writer.WriteStartObject();
        writer.WriteNumber("status", outcome.Status);
        if (outcome.Problem is { } problem)
        {
            writer.WriteString("type", problem.Type);
            writer.WriteString("detail", problem.Detail);
        }

        if (withValues)
        {
            outcome.WriteJsonProperties?.Invoke(writer);
            outcome.Problem?.WriteExtensions(writer);
        }

        if (outcome.ETag is { } tag)
        {
            writer.WriteString("etag", tag);
        }

        if (outcome.ExpiresInSeconds is { } seconds)
        {
            writer.WriteNumber("expiresIn", seconds);
        }

        writer.WriteEndObject();
    }
}
