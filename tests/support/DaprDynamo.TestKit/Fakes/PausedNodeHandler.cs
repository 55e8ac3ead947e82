using System.Collections.Concurrent;
using System.Globalization;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.TestKit.Fakes;

/// <summary>
/// Holds writes and renewals as the socket of a paused node does. The real node gets them when it wakes, even if their sender has given up.
/// </summary>
public sealed class PausedNodeHandler() : DelegatingHandler(new SocketsHttpHandler())
{
    private readonly ConcurrentQueue<(HttpRequestMessage Request, TaskCompletionSource<HttpResponseMessage> Response)> _held = [];
    private volatile bool _holdsWrites;
    private int _passedWriteCount;

    /// <summary>Whether new writes are held. False stands for their going to another node.</summary>
    public bool HoldsWrites
    {
        get => _holdsWrites;
        set => _holdsWrites = value;
    }

    /// <summary>Whether a write that is not held keeps its limit, which a busy machine can miss.</summary>
    public bool LimitsPassedWrites { get; set; } = true;

    public IReadOnlyList<HttpRequestMessage> Held => [.. _held.Select(static each => each.Request)];

    /// <summary>The number of writes that were sent without being held.</summary>
    public int PassedWriteCount => Volatile.Read(ref _passedWriteCount);

    /// <summary>Waits until the held writes are too late for a node in this process. One without a limit is left to the test.</summary>
    public Task WaitUntilLimitsHavePassedAsync() => Poll.UntilAsync(
        () => Held.SelectMany(static write => write.Headers.TryGetValues(KeyApi.NotAfterHeader, out var limit) ? limit : [])
            .All(static limit => long.Parse(limit, CultureInfo.InvariantCulture) < DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()),
        () => "The write's limit is too late.");

    /// <summary>Delivers the held writes.</summary>
    /// <returns>The bodies of the node's responses.</returns>
    public async Task<List<string>> WakeAsync()
    {
        using var http = new HttpClient();
        var bodies = new List<string>();
        while (_held.TryDequeue(out var held))
        {
            var response = await http.SendAsync(held.Request);
            bodies.Add(await response.Content.ReadAsStringAsync());
            held.Response.SetResult(response);
        }

        return bodies;
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var isWrite = request.Method != HttpMethod.Get
            || request.RequestUri!.Query.Contains($"{KeyApi.TimeToLiveParameter}=", StringComparison.Ordinal);
        if (!isWrite || !HoldsWrites)
        {
            Interlocked.Add(ref _passedWriteCount, isWrite ? 1 : 0);
            if (!LimitsPassedWrites)
            {
                request.Headers.Remove(KeyApi.NotAfterHeader);
            }

            return await base.SendAsync(request, cancellationToken);
        }

        var response = new TaskCompletionSource<HttpResponseMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        _held.Enqueue((await CopyAsync(request), response));
        return await response.Task.WaitAsync(cancellationToken);
    }

    private static async Task<HttpRequestMessage> CopyAsync(HttpRequestMessage request)
    {
        var copy = new HttpRequestMessage(request.Method, request.RequestUri);
        if (request.Content is { } content)
        {
            copy.Content = new ByteArrayContent(await content.ReadAsByteArrayAsync())
            {
                Headers = { ContentType = content.Headers.ContentType },
            };
        }

        foreach (var (name, values) in request.Headers.NonValidated)
        {
            copy.Headers.TryAddWithoutValidation(name, values);
        }

        return copy;
    }
}
