using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <summary>Follows a stream of changes, and opens it again where it was cut.</summary>
/// <param name="store">The store.</param>
/// <param name="options">What a request shows, and how long its answer may take.</param>
/// <param name="time">The clock of the waits between tries.</param>
internal sealed class KeyWatches(KeyConnection store, DaprDynamoClientOptions options, TimeProvider time)
{
    /// <summary>A node says every 10 seconds that it is there.</summary>
    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(35);

    /// <summary>Tells where the store is now: the first id of a stream.</summary>
    /// <exception cref="DaprDynamoException">The request was refused, or no node sent a position within the timeout.</exception>
    internal async Task<string> ReadPositionAsync(CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(options.TimeoutMs);
        DaprDynamoException? lastFailure = null;
        try
        {
            for (var tries = 1; ; tries++)
            {
                var events = OpenAsync("", from: null, failure => lastFailure = failure, deadline.Token);
                await foreach (var told in events.ConfigureAwait(false))
                {
                    if (told.Id is { } id)
                    {
                        return id;
                    }
                }

                await Task.Delay(Backoff.After(tries), time, deadline.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException timeout) when (!cancellationToken.IsCancellationRequested)
        {
            var message = $"No node sent a watch position within {options.TimeoutMs} ms.";
            throw lastFailure ?? new DaprDynamoUnavailableException(message, cause: timeout) { Outcome = OperationOutcome.NotApplied };
        }
    }

    /// <summary>Tells changes for ever.</summary>
    /// <exception cref="ChangesForgottenException">Some may have been missed.</exception>
    internal async IAsyncEnumerable<ChangedKey> ReadAsync(string prefix, string? from, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var position = from;
        for (var tries = 1; ; tries++)
        {
            await foreach (var told in OpenAsync(prefix, position, store.Log.WatchRetries, cancellationToken).ConfigureAwait(false))
            {
                (position, tries) = (told.Id ?? position, 0);
                if (Parse(told) is { } change)
                {
                    yield return change with { Position = position };
                }
            }

            // Ended by the node, by a sidecar or a proxy: sooner or later all streams are.
            cancellationToken.ThrowIfCancellationRequested();
            await Task.Delay(Backoff.After(tries + 1), time, cancellationToken).ConfigureAwait(false);
        }
    }

    private static ChangedKey? Parse(StreamEvent told)
    {
        if (told.Data.Length == 0)
        {
            return null;
        }

        return told.Name switch
        {
            "created" => Changed(KeyChangeKind.Created),
            "updated" => Changed(KeyChangeKind.Updated),
            "deleted" => Changed(KeyChangeKind.Deleted),
            "expired" => Changed(KeyChangeKind.Expired),
            "gap" => throw new ChangesForgottenException(JsonElement.Parse(told.Data).GetProperty("detail").GetString()!)
            {
                ProblemType = ProblemTypes.ChangesForgotten,
                Outcome = OperationOutcome.NotApplied,
            },

            // An event of a later release, whose data need not be JSON.
            _ => null,
        };

        ChangedKey Changed(KeyChangeKind kind)
        {
            var data = JsonElement.Parse(told.Data);
            return new(data.GetProperty("key").GetString()!, kind, Problems.Text(data, "etag"));
        }
    }

    /// <summary>Opens a stream.</summary>
    /// <returns>The response; null after a transient failure, which is passed to <paramref name="onTransient"/>.</returns>
    private async Task<HttpResponseMessage?> ConnectAsync(
        string prefix, string? from, Action<DaprDynamoException> onTransient, CancellationToken cancellationToken)
    {
        HttpResponseMessage response;
        try
        {
            response = await store.OpenStreamAsync(node => RequestTo(node, prefix, from), cancellationToken).ConfigureAwait(false);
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

        // A proxy's sign-in page would otherwise look like a stream that ends at once, and be requested forever.
        if (response.Content.Headers.ContentType?.MediaType is { } type && type != Requests.StreamMediaType)
        {
            response.Dispose();
            throw new DaprDynamoUnavailableException($"Expected a stream of changes, but the response has the content type '{type}'.",
                response.StatusCode)
            {
                Outcome = OperationOutcome.NotApplied,
            };
        }

        return response;
    }

    /// <summary>Returns the events of one stream until it ends or is disconnected.</summary>
    private async IAsyncEnumerable<StreamEvent> OpenAsync(
        string prefix, string? from, Action<DaprDynamoException> onTransient, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var response = await ConnectAsync(prefix, from, onTransient, cancellationToken).ConfigureAwait(false);
        if (response is null)
        {
            yield break;
        }

        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(silence.Token).ConfigureAwait(false), Encoding.UTF8);
        var next = new StreamEvent("", "", null);
        while (await ReadLineAsync(lines, silence, cancellationToken).ConfigureAwait(false) is { } line)
        {
            if (line.Length == 0)
            {
                yield return next;
                next = new StreamEvent("", "", null);
                continue;
            }

            var (name, value) = line.IndexOf(':', StringComparison.Ordinal) is >= 0 and var colon ? (line[..colon], line[(colon + 1)..]) : (line, "");
            value = value.StartsWith(' ') ? value[1..] : value;
            next = name switch
            {
                "event" => next with { Name = value },
                "data" => next with { Data = next.Data.Length == 0 ? value : $"{next.Data}\n{value}" },
                "id" => next with { Id = value },
                _ => next,
            };
        }
    }

    private HttpRequestMessage RequestTo(Uri node, string prefix, string? from)
    {
        var question = prefix.Length == 0 ? "" : $"?{KeyApi.PrefixParameter}={Uri.EscapeDataString(prefix)}";
        var request = new HttpRequestMessage(HttpMethod.Get, node.Below(KeyApi.Path + question));
        request.Headers.TryAddWithoutValidation("Accept", Requests.StreamAccept);
        request.Identify(options.BearerToken);
        if (from is not null)
        {
            request.Headers.TryAddWithoutValidation(KeyApi.LastEventIdHeader, from);
        }

        return request;
    }

    /// <summary>Reads a line; null when there is none any more.</summary>
    private static async Task<string?> ReadLineAsync(StreamReader lines, CancellationTokenSource silence, CancellationToken cancellationToken)
    {
        silence.CancelAfter(MaxSilence);
        try
        {
            return await lines.ReadLineAsync(silence.Token).ConfigureAwait(false);
        }
        catch (Exception cut) when (cut is IOException or HttpRequestException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <param name="Name">What kind of event it is.</param>
    /// <param name="Data">What it says; empty when it only brings an id.</param>
    /// <param name="Id">From where to go on; null when it brings none.</param>
    private sealed record StreamEvent(string Name, string Data, string? Id);
}
