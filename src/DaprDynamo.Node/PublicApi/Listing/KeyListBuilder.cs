using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.HttpApi.Problems;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Admission;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.PublicApi.Responses;
using OperationStatus = DaprDynamo.Cluster.Messages.OperationStatus;

namespace DaprDynamo.Node.PublicApi.Listing;

/// <summary>Builds the response to a list request: one page of keys, optionally with their values or sizes.</summary>
internal sealed class KeyListBuilder(ListPageReader pages, RunningNode running, KeyStateWriter states, AdmissionControl admission)
{
    // Each batch waits for the slowest node, so larger ones spend less time waiting.
    private const int MaxReadsPerBatch = 128;

    /// <summary>
    /// The bytes that a list response reserves beside its entries and bounds. Most of them are for the <c>next</c> property, which
    /// holds a key, because JSON escaping can make a key six times as long.
    /// </summary>
    private const int EnvelopeSizeBytes = 8 * 1024;

    /// <summary>The estimated size of an entry without its values, so that no more keys are read than fit in the page.</summary>
    private const int EntryOverheadSizeBytes = 200;

    private static readonly Problem UnreadableKeyProblem = new(
        504,
        ProblemTypes.QuorumNotReached,
        "One of the keys could not be read, because too few of its replicas responded. Try again shortly.");

    private static readonly JsonWriterOptions WriterOptions =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    /// <summary>Finds the keys of a page and the sizes of their values.</summary>
    internal async Task<OrProblem<ScannedPage>> ScanAsync(ListRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        // For the first page of a listing, get the current position in the stream of key changes before reading any keys. A watch that
        // starts from this position reports every write that the listing may miss. A position taken for a later page would skip writes to
        // keys that were already listed.
        var needsPosition = request is { IncludesChangesFrom: true, Range.After: null };
        var changesFrom = needsPosition ? await running.Node.Watches.ReadChangePositionAsync(cancellationToken) : null;

        // Keys whose values are read need no other check. A folder is never read, so the scan must verify that it has a key with a value.
        var effort = request is { IncludesValues: true, Delimiter: null } ? ScanEffort.Candidates : ScanEffort.Thorough;
        var scanned = request.ReadsAllReplicas
            ? await pages.ReadFromAllReplicasAsync(request, deadline, cancellationToken)
            : await pages.ReadAsync(request, request.Limit, effort, deadline, cancellationToken);
        return scanned is ScannedPage page ? page with { ChangesFrom = changesFrom?.ToString() } : scanned;
    }

    /// <summary>Builds the response for a page, and reads its values if they are requested.</summary>
    /// <returns>Either the response body or the problem.</returns>
    internal async Task<(ReadOnlyMemory<byte> Body, Problem? Problem)> BuildAsync(
        ListRequest request, ScannedPage page, CancellationToken cancellationToken)
    {
        var (keys, next, changesFrom, _) = page;
        var body = new ArrayBufferWriter<byte>(1024);
        using var writer = new Utf8JsonWriter(body, WriterOptions);
        writer.WriteStartObject();
        writer.WriteStartArray("keys");
        if (request.UsesEntries)
        {
            writer.WriteEndArray();
            writer.WriteStartArray("entries");
        }

        if (request.IncludesValues)
        {
            (next, var problem) = await WriteValuesAsync(writer, page, request, cancellationToken);
            if (problem is not null)
            {
                return (default, problem);
            }
        }
        else
        {
            foreach (var listed in keys)
            {
                writer.WriteStringValue(listed.Key.Utf8.Span);
            }
        }

        writer.WriteEndArray();
        if (request.IncludesSizes)
        {
            WriteSizes(writer, keys);
        }

        if (request.Delimiter is not null)
        {
            WriteFolders(writer, page.Folders, next);
        }

        if (next is null)
        {
            writer.WriteNull("next");
        }
        else
        {
            writer.WriteString("next", next.Utf8.Span);
        }

        if (changesFrom is not null)
        {
            writer.WriteString("changesFrom", changesFrom);
        }

        if (request.Filter is not null)
        {
            writer.WriteBoolean("filtered", true);
            writer.WriteBoolean("indexed", page.IsIndexed);
        }

        if (request.Filter?.IndexablePath is { } path)
        {
            writer.WriteString("indexablePath", path.Text);
        }

        if (request.Range is { IsPlainPrefix: false } range)
        {
            writer.WritePropertyName("range");
            var applied = new KeyRangeResponse { Start = range.Start?.ToString(), End = range.End?.ToString(), Reverse = range.IsReversed };
            JsonSerializer.Serialize(writer, applied, ApiJson.Context.KeyRangeResponse);
        }

        if (page.Coverage is { } coverage)
        {
            // Reading the page may itself have revealed a loss, and no later page may follow to report it.
            coverage.AddRecount(await pages.CountHintsAsync(admission.NewDeadline(), cancellationToken));
            writer.WritePropertyName("coverage");
            var response = coverage.ToResponse() with { IsNodeBusy = admission.IsBusy };
            JsonSerializer.Serialize(writer, response, ApiJson.Context.ReplicaCoverageResponse);
        }

        writer.WriteEndObject();
        writer.Flush();
        return (body.WrittenMemory, null);
    }

    /// <summary>
    /// Reads the values in batches, and writes an entry for each key that still has a matching value, until the page is full or time
    /// runs short.
    /// </summary>
    /// <returns>The key after which the next page starts (null after the last page), or the problem.</returns>
    private async Task<(Key? Next, Problem? Problem)> WriteValuesAsync(
        Utf8JsonWriter writer, ScannedPage page, ListRequest request, CancellationToken cancellationToken)
    {
        var (keys, end, _, deadline) = page;
        var entry = new ArrayBufferWriter<byte>(1024);
        using var entryWriter = new Utf8JsonWriter(entry, WriterOptions);
        var written = 0;
        var last = request.Range.After;
        Key?[] names = [request.Range.Start, request.Range.End, .. page.Folders];
        var maxSizeBytes = KeyApi.MaxPageSizeBytes - EnvelopeSizeBytes - names.OfType<Key>().Sum(MaxJsonSizeOf);
        for (var i = 0; i < keys.Count;)
        {
            var fitting = CountKeysThatFit(keys, i, maxSizeBytes - SizeOf(writer));
            List<Key> batch = [.. keys.Skip(i).Take(fitting).Select(static listed => listed.Key)];
            foreach (var result in await ReadAsync(page, batch, request, cancellationToken))
            {
                var key = keys[i++].Key;
                if (result.Status == OperationStatus.Found)
                {
                    Write(key, result);
                    if (written > 0 && SizeOf(writer) + entry.WrittenCount > maxSizeBytes)
                    {
                        return (last, null);
                    }

                    writer.WriteRawValue(entry.WrittenSpan, skipInputValidation: true);
                    written++;
                }
                else if (result.Status != OperationStatus.NotFound)
                {
                    // Return the entries so far as a short page. If the failure persists, the request for the next page reports it.
                    return written > 0 ? (last, null) : ReportUnreadKey(page, key, result);
                }

                last = key;
            }

            if (i < keys.Count && written > 0 && pages.IsHalfOfTimeoutUsed(deadline))
            {
                return (last, null);
            }
        }

        return (end, null);

        void Write(Key key, OperationResult found)
        {
            entry.ResetWrittenCount();
            entryWriter.Reset();
            entryWriter.WriteStartObject();
            entryWriter.WriteString("key", key.Utf8.Span);
            states.WriteMembers(entryWriter, key, found.Versions, found.CausalContext);
            WriteExpiries(entryWriter, found.Versions);
            entryWriter.WriteString("etag", $"\"{RecordTag.Of(found.Versions)}\"");
            entryWriter.WriteEndObject();
            entryWriter.Flush();
        }
    }

    /// <summary>
    /// Ends a page whose first key could not be read. A listing of all replicas names the key and continues after it, so that one corrupt
    /// record cannot prevent a backup of all others. Any other listing fails.
    /// </summary>
    private (Key? Next, Problem? Problem) ReportUnreadKey(ScannedPage page, Key key, OperationResult failure)
    {
        var problem = ProblemOf(failure);
        if (page.Coverage is null || problem != UnreadableKeyProblem)
        {
            return (null, problem.WithUnresponsive(running.Node.Keys.FindUnresponsiveReplicas(key, failure)));
        }

        page.Coverage.SkipKey(key, running.Membership.Current.PreferenceListOf(key).ReplicaIds);
        return (key, null);
    }

    /// <summary>Reads a batch of keys. A listing of all replicas records those that did not contribute to a successful read.</summary>
    private async Task<IEnumerable<OperationResult>> ReadAsync(
        ScannedPage page, List<Key> keys, ListRequest request, CancellationToken cancellationToken)
    {
        var service = running.Node.Keys;
        if (page.Coverage is not { } coverage)
        {
            var found = await service.ReadListedAsync(keys, request.Consistency, KeyApi.MaxPageSizeBytes, page.Deadline, cancellationToken);
            return request.Filter is { } filter ? await service.ApplyFilterAsync(found, filter, page.Deadline, cancellationToken) : found;
        }

        var reads = await service.ReadManyFromAllReplicasAsync(
            keys, coverage.UnreadNodeIds, KeyApi.MaxPageSizeBytes, page.Deadline, cancellationToken);
        coverage.AddUnreadNodes(reads
            .Where(static read => read.Result.Status is OperationStatus.Found or OperationStatus.NotFound)
            .SelectMany(static read => read.UnreadReplicaIds));
        return reads.Select(static read => read.Result);
    }

    private static void WriteSizes(Utf8JsonWriter writer, IReadOnlyList<ListedKey> keys)
    {
        writer.WriteStartArray("sizes");
        foreach (var listed in keys)
        {
            writer.WriteNumberValue(listed.SizeBytes);
        }

        writer.WriteEndArray();
    }

    /// <summary>Writes the folders up to the end of the page, which is earlier than that of the scan if the values did not fit.</summary>
    private static void WriteFolders(Utf8JsonWriter writer, IReadOnlyList<Key> folders, Key? next)
    {
        writer.WriteStartArray("prefixes");
        foreach (var folder in folders.TakeWhile(folder => next is null || folder <= next))
        {
            writer.WriteStringValue(folder.Utf8.Span);
        }

        writer.WriteEndArray();
    }

    /// <summary>Writes each value's expiry, unless <c>expiresAt</c> or its absence already applies to every value.</summary>
    private static void WriteExpiries(Utf8JsonWriter writer, DottedVersionVectorSet versions)
    {
        if (versions.Siblings.Length == 1 || versions.EarliestExpiresAtMs == 0)
        {
            return;
        }

        writer.WriteStartArray("expiries");
        foreach (var expiryMs in versions.ValueExpiriesMs)
        {
            if (expiryMs == 0)
            {
                writer.WriteNullValue();
            }
            else
            {
                writer.WriteStringValue(DateTimeOffset.FromUnixTimeMilliseconds(expiryMs).UtcDateTime);
            }
        }

        writer.WriteEndArray();
    }

    private static Problem ProblemOf(OperationResult failure) => failure switch
    {
        { IsClusterTimeUnknown: true } => Problem.ClusterTimeUnknown,
        { Status: OperationStatus.Overloaded } => Problem.Overloaded,
        _ => UnreadableKeyProblem,
    };

    // Escaping can make a name six times as long. Quotation marks and a comma enclose it.
    private static int MaxJsonSizeOf(Key name) => (6 * name.Utf8.Length) + 3;

    private static long SizeOf(Utf8JsonWriter writer) => writer.BytesCommitted + writer.BytesPending;

    /// <summary>Returns how many of the next keys to read concurrently: as many as are estimated to fit, and at least one.</summary>
    private static int CountKeysThatFit(IReadOnlyList<ListedKey> keys, int from, long sizeBytes)
    {
        var count = 0;
        for (; count < MaxReadsPerBatch && from + count < keys.Count && sizeBytes > 0; count++)
        {
            sizeBytes -= keys[from + count].SizeBytes + EntryOverheadSizeBytes;
        }

        // Return the number of keys to read, without the last one if it did not fit in the page. Always read at least one key, so that the
        // listing makes progress.
        return Math.Max(1, sizeBytes < 0 ? count - 1 : count);
    }
}
