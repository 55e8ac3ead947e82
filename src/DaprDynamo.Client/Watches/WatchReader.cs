using System.Net.ServerSentEvents;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Watches;

/// <summary>
/// Reads a watch's stream of key changes. When the stream ends, this class resumes it at another node, from the last event ID.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="options">The token and the timeout.</param>
/// <param name="time">The clock of the delays between retries.</param>
internal sealed class WatchReader(KeyConnection store, DaprDynamoClientOptions options, TimeProvider time)
{
    /// <summary>
    /// How long a stream may deliver nothing before it counts as disconnected. A node sends a keep-alive every 10 seconds.
    /// </summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(35);

    /// <summary>
    /// How long a stream must stay open to count as a successful connection. If it ends sooner without delivering a change, the delay
    /// before reconnecting grows.
    /// </summary>
    private static readonly TimeSpan MinStreamDurationToResetBackoff = TimeSpan.FromSeconds(5);

    /// <summary>Returns the current position in the stream of changes, by opening a stream and reading its first event ID.</summary>
    /// <exception cref="DaprDynamoException">The request was rejected, or no node sent a position within the timeout.</exception>
    internal async Task<string> ReadPositionAsync(string prefix, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(options.TimeoutMs);
        DaprDynamoException? lastFailure = null;
        try
        {
            for (var tries = 1; ; tries++)
            {
                var events = ReadStreamEventsAsync(prefix, from: null, failure => lastFailure = failure, deadline.Token);
                await foreach (var received in events.ConfigureAwait(false))
                {
                    if (received.EventId is { } id)
                    {
                        return id;
                    }
                }

                await Task.Delay(Backoff.DelayAfterAttempts(tries), time, deadline.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException timeout) when (!cancellationToken.IsCancellationRequested)
        {
            var message = $"No node sent a watch position within {options.TimeoutMs} ms.";
            throw lastFailure ?? new DaprDynamoUnavailableException(message, cause: timeout) { Outcome = OperationOutcome.NotApplied };
        }
    }

    /// <summary>Yields key changes until the caller cancels, and reconnects whenever a stream ends.</summary>
    /// <exception cref="ChangesForgottenException">Changes may have been missed.</exception>
    internal async IAsyncEnumerable<ChangedKey> ReadAsync(
        string prefix, string? from, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var position = from;
        for (var tries = 1; ; tries++)
        {
            var startedAt = time.GetTimestamp();
            await foreach (var received in ReadStreamEventsAsync(prefix, position, store.Log.WarnRetryingWatch, cancellationToken)
                .ConfigureAwait(false))
            {
                position = received.EventId ?? position;
                tries = time.GetElapsedTime(startedAt) >= MinStreamDurationToResetBackoff ? 0 : tries;
                if (Parse(received) is { } change)
                {
                    tries = 0;
                    yield return change with { Position = position };
                }
            }

            // Reconnect after a delay, unless the caller has cancelled. It is normal for the node, a sidecar or a proxy to end a stream
            // eventually.
            cancellationToken.ThrowIfCancellationRequested();
            await Task.Delay(Backoff.DelayAfterAttempts(tries + 1), time, cancellationToken).ConfigureAwait(false);
        }
    }

    private static ChangedKey? Parse(SseItem<string> received)
    {
        if (string.IsNullOrWhiteSpace(received.Data))
        {
            return null;
        }

        return received.EventType switch
        {
            WatchEventNames.Created => Changed(KeyChangeKind.Created),
            WatchEventNames.Updated => Changed(KeyChangeKind.Updated),
            WatchEventNames.Deleted => Changed(KeyChangeKind.Deleted),
            WatchEventNames.Expired => Changed(KeyChangeKind.Expired),
            WatchEventNames.Gap => throw Forgotten(),

            // Any other event is not a key change, so do not parse its data, which need not be JSON. It may be a position update, a notice
            // that the stream ends, or an event type of a later release.
            _ => null,
        };

        ChangedKey Changed(KeyChangeKind kind)
        {
            var data = JsonSerializer.Deserialize(received.Data, ApiJson.Context.KeyChangeEventData)!;
            return new(data.Key, kind, data.ETag);
        }

        ChangesForgottenException Forgotten() =>
            new(JsonSerializer.Deserialize(received.Data, ApiJson.Context.GapEventData)!.Detail)
            {
                ProblemType = ProblemTypes.ChangesForgotten,
                Outcome = OperationOutcome.NotApplied,
            };
    }

    /// <summary>Opens a stream.</summary>
    /// <returns>The response and its node; null after a transient failure, which is passed to <paramref name="onTransient"/>.</returns>
    private async Task<(HttpResponseMessage Response, NodeAddress Node)?> ConnectAsync(
        string prefix, string? from, Action<DaprDynamoException> onTransient, CancellationToken cancellationToken)
    {
        HttpResponseMessage response;
        NodeAddress node;
        try
        {
            (response, node) = await store.Telemetry.ObserveAsync(
                "Watch", prefix, () => store.OpenStreamAsync(address => CreateWatchRequest(address, prefix, from), cancellationToken))
                .ConfigureAwait(false);
        }
        catch (DaprDynamoException failure) when (failure.IsTransient)
        {
            onTransient(failure);
            return null;
        }
        catch (DaprDynamoException failure) when (failure.ProblemType == ProblemTypes.ChangesForgotten)
        {
            throw new ChangesForgottenException(failure.Message)
            {
                ProblemType = failure.ProblemType,
                TraceId = failure.TraceId,
                Outcome = failure.Outcome,
            };
        }

        // Reject a response that is not an event stream. A proxy's sign-in page would otherwise look like a stream that ends immediately,
        // and the watch would reconnect forever.
        if (response.Content.Headers.ContentType?.MediaType is { } type && type != NodeRequests.StreamMediaType)
        {
            response.Dispose();
            throw new DaprDynamoUnavailableException($"Expected a stream of changes, but the response has the content type '{type}'.",
                response.StatusCode)
            {
                Outcome = OperationOutcome.NotApplied,
            };
        }

        return (response, node);
    }

    /// <summary>Returns the events of one stream until it ends or is disconnected.</summary>
    private async IAsyncEnumerable<SseItem<string>> ReadStreamEventsAsync(
        string prefix, string? from, Action<DaprDynamoException> onTransient, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (await ConnectAsync(prefix, from, onTransient, cancellationToken).ConfigureAwait(false) is not { } opened)
        {
            yield break;
        }

        using var response = opened.Response;
        using var idleTimeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);

        // Read lines, because the parser does not report a keep-alive that is only a comment, and the stream would then count as idle.
        using var lines =
            new StreamReader(await response.Content.ReadAsStreamAsync(idleTimeout.Token).ConfigureAwait(false), Encoding.UTF8);
        var fields = new StringBuilder();
        while (await ReadLineAsync(lines, idleTimeout, cancellationToken).ConfigureAwait(false) is { } line)
        {
            if (line.Length > 0)
            {
                fields.Append(line).Append('\n');
                continue;
            }

            using var block = new MemoryStream(Encoding.UTF8.GetBytes($"{fields}\n"));
            foreach (var received in SseParser.Create(block).Enumerate())
            {
                yield return received;
            }

            fields.Clear();
        }

        store.StreamRouting.RecordStreamEnded(opened.Node);
    }

    private HttpRequestMessage CreateWatchRequest(Uri node, string prefix, string? from)
    {
        var query = prefix.Length == 0 ? "" : $"?{KeyApi.PrefixParameter}={Uri.EscapeDataString(prefix)}";
        var request = new HttpRequestMessage(HttpMethod.Get, node.AppendPath(KeyApi.Path + query));
        request.Headers.TryAddWithoutValidation("Accept", NodeRequests.StreamAcceptHeaderValue);
        request.AddClientHeaders(options.BearerToken);
        if (from is not null)
        {
            request.Headers.TryAddWithoutValidation(KeyApi.LastEventIdHeader, from);
        }

        return request;
    }

    /// <summary>Reads a line; null if the stream has ended, was disconnected or timed out.</summary>
    private static async Task<string?> ReadLineAsync(
        StreamReader lines, CancellationTokenSource idleTimeout, CancellationToken cancellationToken)
    {
        idleTimeout.CancelAfter(IdleTimeout);
        try
        {
            return await lines.ReadLineAsync(idleTimeout.Token).ConfigureAwait(false);
        }
        catch (Exception lost)
            when (lost is IOException or HttpRequestException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}
