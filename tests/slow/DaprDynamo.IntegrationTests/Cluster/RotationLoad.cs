using System.Collections.Concurrent;
using System.Text.Json.Nodes;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Runs callers in loops, and collects their failures. No caller retries, so that no failure is hidden.</summary>
internal sealed class RotationLoad : IAsyncDisposable
{
    private readonly HttpClient _http = new() { Timeout = TestTimeout.Max };
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<string, int> _successes = new();
    private readonly List<Task> _loops = [];

    internal ConcurrentQueue<string> Failures { get; } = new();

    /// <summary>Repeats an action until this object is disposed.</summary>
    internal void Add(string name, Func<Task> action)
    {
        _successes[name] = 0;
        _loops.Add(Task.Run(async () =>
        {
            while (!_stop.IsCancellationRequested && Failures.IsEmpty)
            {
                try
                {
                    await action();
                    _successes[name]++;
                }
                catch (Exception failure)
                {
                    Failures.Enqueue($"{name}: {failure.Message}");
                }
            }
        }));
    }

    /// <summary>Sends a request, and throws unless it succeeds.</summary>
    internal async Task<string> SendAsync(HttpMethod method, Uri url, string token, object? body = null)
    {
        using var request = new HttpRequestMessage(method, url) { Content = body is null ? null : JsonContent.Create(body) };
        request.Headers.Authorization = new("Bearer", token);
        using var response = await _http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? text : throw new HttpRequestException($"{method} {url}: {text}");
    }

    /// <summary>Reads a key at one address, and writes it with that clock at another, which needs all three replicas to respond.</summary>
    internal async Task UpdateAsync(string key, Uri readAt, Uri writeAt, Func<string> readToken)
    {
        await SendAsync(HttpMethod.Put, new(writeAt, $"/v1/{key}?overwrite=true"), readToken(), new { value = 0 });
        var read = JsonNode.Parse(await SendAsync(HttpMethod.Get, new(readAt, $"/v1/{key}?quorum=3"), readToken()))!;
        var clock = (string?)read["clock"];
        await SendAsync(HttpMethod.Put, new(writeAt, $"/v1/{key}?quorum=3"), readToken(), new { value = 1, clock });
    }

    /// <summary>Waits until every caller has completed an action that started after this call, or one has failed.</summary>
    internal Task WaitForProgressAsync()
    {
        var before = _successes.ToDictionary();
        return Poll.UntilAsync(
            () => !Failures.IsEmpty || before.All(caller => _successes[caller.Key] > caller.Value + 1),
            () => string.Join(", ", _successes));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_loops);
        _stop.Dispose();
        _http.Dispose();
    }
}
