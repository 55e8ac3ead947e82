using System.Text.Json;
using Xunit;

namespace DaprDynamo.HostTests.PublicApi;

/// <summary>Reads a watch stream of server-sent events line by line, as a browser's EventSource does.</summary>
public sealed class ChangeEventReader : IDisposable
{
    /// <summary>
    /// The documented Accept header of a watch request. It includes <c>application/problem+json</c>, because Dapr sidecars would otherwise
    /// not forward error responses.
    /// </summary>
    public const string Accept = "text/event-stream, application/problem+json";

    private readonly HttpResponseMessage _response;
    private readonly StreamReader _lines;

    private ChangeEventReader(HttpResponseMessage response, Stream body)
    {
        _response = response;
        _lines = new StreamReader(body);
    }

    /// <summary>The ID of the last event received; null before the first.</summary>
    public string? LastId { get; private set; }

    /// <summary>Asserts that the response is an event stream, and takes ownership of it.</summary>
    internal static async Task<ChangeEventReader> OpenAsync(HttpResponseMessage response)
    {
        var errorBody = response.IsSuccessStatusCode ? "" : await response.Content.ReadAsStringAsync();
        Assert.True(response.Content.Headers.ContentType?.MediaType == "text/event-stream", $"{response} {errorBody}");
        return new ChangeEventReader(response, await response.Content.ReadAsStreamAsync());
    }

    /// <summary>Waits for the first event ID and returns it. The stream reports every change made after this method returns.</summary>
    public async Task<string> WaitForFirstIdAsync()
    {
        using var timeout = new CancellationTokenSource(TestTimeout.Max);
        while (LastId is null)
        {
            await ReadLineAsync(timeout.Token);
        }

        return LastId;
    }

    /// <summary>
    /// Returns the name, key and ETag of the next change event. Skips <c>position</c> events, which only carry an event ID to resume from.
    /// </summary>
    public async Task<(string Name, string Key, string? Tag)> NextAsync()
    {
        // One timeout covers the whole event. A timeout per line would never elapse, because an idle stream also sends lines.
        using var timeout = new CancellationTokenSource(TestTimeout.Max);
        var name = "";
        var data = "";
        var isComplete = false;
        while (!isComplete)
        {
            var line = await ReadLineAsync(timeout.Token);
            name = line.StartsWith("event: ", StringComparison.Ordinal) ? line["event: ".Length..] : name;
            data = line.StartsWith("data: ", StringComparison.Ordinal) ? line["data: ".Length..] : data;
            isComplete = line.Length == 0 && data.Length > 0 && name != "position";
        }

        var change = JsonElement.Parse(data);
        Assert.True(change.TryGetProperty("key", out _), $"{name}: {data}");
        return (name, change.GetProperty("key").GetString()!, change.TryGetProperty("etag", out var tag) ? tag.GetString() : null);
    }

    /// <summary>Reads events until each of the given keys has appeared, and returns the keys of all events read.</summary>
    public async Task<IReadOnlyList<string>> ReadUntilAsync(params IEnumerable<string> keys)
    {
        var received = new List<string>();
        for (var remaining = keys.ToHashSet(StringComparer.Ordinal); remaining.Count > 0;)
        {
            received.Add((await NextAsync()).Key);
            remaining.Remove(received[^1]);
        }

        return received;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _lines.Dispose();
        _response.Dispose();
    }

    private async Task<string> ReadLineAsync(CancellationToken cancellationToken)
    {
        var line = await _lines.ReadLineAsync(cancellationToken) ?? throw new EndOfStreamException("The stream has ended.");
        LastId = line.StartsWith("id: ", StringComparison.Ordinal) ? line["id: ".Length..] : LastId;
        return line;
    }
}
