using System.Text.Json;
using Xunit;

namespace DaprDynamo.IntegrationTests.PublicApi;

/// <summary>A stream of changes, read as a browser reads server-sent events.</summary>
public sealed class ChangeEvents : IDisposable
{
    /// <summary>The documented Accept header of a watch, which also lets errors through Dapr's sidecars.</summary>
    public const string Accept = "text/event-stream, application/problem+json";

    private readonly HttpResponseMessage _response;
    private readonly StreamReader _lines;

    private ChangeEvents(HttpResponseMessage response, Stream body) => (_response, _lines) = (response, new StreamReader(body));

    /// <summary>The last id; null before the first.</summary>
    public string? LastId { get; private set; }

    /// <summary>Takes an answer, which must be a stream.</summary>
    internal static async Task<ChangeEvents> OpenAsync(HttpResponseMessage response)
    {
        Assert.True(response.Content.Headers.ContentType?.MediaType == "text/event-stream", $"{response} {(response.IsSuccessStatusCode ? "" : await response.Content.ReadAsStringAsync())}");
        return new ChangeEvents(response, await response.Content.ReadAsStreamAsync());
    }

    /// <summary>Reads until there is an id, so that whatever changes from now on comes after it.</summary>
    public async Task<string> BeginAsync()
    {
        using var patience = new CancellationTokenSource(Patience.Max);
        while (LastId is null)
        {
            await ReadLineAsync(patience.Token);
        }

        return LastId;
    }

    /// <summary>The next event other than a position: its name, the key and the ETag.</summary>
    public async Task<(string Name, string Key, string? Tag)> NextAsync()
    {
        // For the whole event: a quiet stream has lines too.
        using var patience = new CancellationTokenSource(Patience.Max);
        var (name, data) = ("", "");
        while (await ReadLineAsync(patience.Token) is var line && (line.Length > 0 || data.Length == 0 || name == "position"))
        {
            name = line.StartsWith("event: ", StringComparison.Ordinal) ? line["event: ".Length..] : name;
            data = line.StartsWith("data: ", StringComparison.Ordinal) ? line["data: ".Length..] : data;
        }

        var change = JsonElement.Parse(data);
        Assert.True(change.TryGetProperty("key", out _), $"{name}: {data}");
        return (name, change.GetProperty("key").GetString()!, change.TryGetProperty("etag", out var tag) ? tag.GetString() : null);
    }

    /// <summary>The keys of the next events, until all of these were among them.</summary>
    public async Task<IReadOnlyList<string>> ReadUntilAsync(params IEnumerable<string> keys)
    {
        var told = new List<string>();
        for (var left = keys.ToHashSet(StringComparer.Ordinal); left.Count > 0;)
        {
            told.Add((await NextAsync()).Key);
            left.Remove(told[^1]);
        }

        return told;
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
