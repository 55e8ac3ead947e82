using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.PublicApi.Problems;
using DaprDynamo.Node.PublicApi.Requests;
using DaprDynamo.Node.PublicApi.Responses;
using OperationStatus = DaprDynamo.Cluster.Messages.OperationStatus;

namespace DaprDynamo.Node.PublicApi.Listing;

/// <summary>Builds the response to a list request: one page of keys, optionally with their values.</summary>
internal sealed class KeyListBuilder(KeyPageReader pages, RunningNode running, KeyStateWriter states)
{
    private const int MaxConcurrentReads = 32;

    /// <summary>
    /// The bytes that a list response reserves for everything except its entries. Most of them are for the <c>next</c> property, which
    /// holds a key, because JSON escaping can make a key six times as long.
    /// </summary>
    private const int EnvelopeSizeBytes = 8 * 1024;

    /// <summary>The estimated size of an entry without its values. It is used to avoid reading more keys than fit in the page.</summary>
    private const int EntryOverheadSizeBytes = 200;

    private static readonly Problem UnreadableKeyProblem = new(
        504,
        ProblemTypes.QuorumNotReached,
        "One of the keys could not be read, because too few of its replicas responded. Try again shortly.");

    private static readonly JsonWriterOptions WriterOptions =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, SkipValidation = true };

    /// <summary>Finds the keys of a page and the sizes of their values.</summary>
    /// <returns>Either the page or the problem.</returns>
    internal async Task<(ScannedPage? Page, Problem? Problem)> ScanAsync(ListRequest request, CancellationToken cancellationToken)
    {
        var deadline = pages.NewDeadline();

        // For the first page of a listing, get the current position in the stream of key changes before reading any keys. A watch that
        // starts from this position reports every write that the listing may miss. A position taken for a later page would skip writes to
        // keys that were already listed.
        var changesFrom = request.After is null && running.Node.Watches.CanWatch
            ? await running.Node.Watches.ReadChangePositionAsync(cancellationToken)
            : null;
        var (keys, next, problem) = await pages.ReadAsync(
            request, request.Limit, request.IncludesValues ? ScanEffort.Candidates : ScanEffort.Thorough, deadline, cancellationToken);
        return problem is null ? (new ScannedPage(keys, next, changesFrom?.ToString(), deadline), null) : (null, problem);
    }

    /// <summary>Builds the response for a page, and reads its values if they are requested.</summary>
    /// <returns>Either the response body or the problem.</returns>
    internal async Task<(ReadOnlyMemory<byte> Body, Problem? Problem)> BuildAsync(
        ListRequest request, ScannedPage page, CancellationToken cancellationToken)
    {
        var (keys, next, changesFrom, deadline) = page;
        var body = new ArrayBufferWriter<byte>(1024);
        using var writer = new Utf8JsonWriter(body, WriterOptions);
        writer.WriteStartObject();
        writer.WriteStartArray("keys");
        if (request.IncludesValues)
        {
            (next, var problem) = await WriteValuesAsync(writer, keys, request.After, next, deadline, cancellationToken);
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

        writer.WriteEndObject();
        writer.Flush();
        return (body.WrittenMemory, null);
    }

    /// <summary>
    /// Reads the values in concurrent groups, and writes an entry for each key that still has a value, until the page is full or time runs
    /// short.
    /// </summary>
    /// <returns>The key after which the next page starts (null after the last page), or the problem.</returns>
    private async Task<(Key? Next, Problem? Problem)> WriteValuesAsync(
        Utf8JsonWriter writer, IReadOnlyList<ListedKey> keys, Key? after, Key? end, Deadline deadline, CancellationToken cancellationToken)
    {
        var entry = new ArrayBufferWriter<byte>(1024);
        using var entryWriter = new Utf8JsonWriter(entry, WriterOptions);
        var written = 0;
        var last = after;
        for (var i = 0; i < keys.Count;)
        {
            var fitting = CountKeysThatFit(keys, i, KeyApi.MaxPageSizeBytes - EnvelopeSizeBytes - SizeOf(writer));
            var results = await Task.WhenAll(keys.Skip(i).Take(fitting)
                .Select(listed => running.Node.Keys.ReadListedAsync(listed.Key, deadline, cancellationToken)));
            foreach (var result in results)
            {
                var key = keys[i++].Key;
                if (result.Status == OperationStatus.Found)
                {
                    Write(key, result);
                    if (written > 0 && SizeOf(writer) + entry.WrittenCount + EnvelopeSizeBytes > KeyApi.MaxPageSizeBytes)
                    {
                        return (last, null);
                    }

                    writer.WriteRawValue(entry.WrittenSpan, skipInputValidation: true);
                    written++;
                }
                else if (result.Status != OperationStatus.NotFound)
                {
                    // Return the entries so far as a short page. If the failure persists, the request for the next page reports it.
                    return written > 0 ? (last, null) : (null, ProblemOf(result));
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
            entryWriter.WriteString("etag", $"\"{RecordTag.Of(found.Versions)}\"");
            entryWriter.WriteEndObject();
            entryWriter.Flush();
        }
    }

    private static Problem ProblemOf(OperationResult failure) => failure switch
    {
        { IsClusterTimeUnknown: true } => Problem.ClusterTimeUnknown,
        { Status: OperationStatus.Overloaded } => Problem.Overloaded,
        _ => UnreadableKeyProblem,
    };

    private static long SizeOf(Utf8JsonWriter writer) => writer.BytesCommitted + writer.BytesPending;

    /// <summary>Returns how many of the next keys to read concurrently: as many as are estimated to fit, and at least one.</summary>
    private static int CountKeysThatFit(IReadOnlyList<ListedKey> keys, int from, long sizeBytes)
    {
        var count = 0;
        for (; count < MaxConcurrentReads && from + count < keys.Count && sizeBytes > 0; count++)
        {
            sizeBytes -= keys[from + count].SizeBytes + EntryOverheadSizeBytes;
        }

        // Return the number of keys to read, without the last one if it did not fit in the page. Always read at least one key, so that the
        // listing makes progress.
        return Math.Max(1, sizeBytes < 0 ? count - 1 : count);
    }
}
