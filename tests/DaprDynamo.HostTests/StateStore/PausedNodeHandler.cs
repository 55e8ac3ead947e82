using System.Collections.Concurrent;

namespace DaprDynamo.HostTests.StateStore;

/// <summary>
/// Holds writes as the socket of a paused node does. The real node gets them when it wakes, even if their sender has given up.
/// </summary>
internal sealed class PausedNodeHandler() : DelegatingHandler(new SocketsHttpHandler())
{
    private readonly ConcurrentQueue<(HttpRequestMessage Request, TaskCompletionSource<HttpResponseMessage> Response)> _held = [];
    private volatile bool _holdsWrites;
    private int _passedWriteCount;

    /// <summary>Whether new writes are held. False stands for their going to another node.</summary>
    internal bool HoldsWrites
    {
        get => _holdsWrites;
        set => _holdsWrites = value;
    }

    internal IReadOnlyList<HttpRequestMessage> Held => [.. _held.Select(static each => each.Request)];

    /// <summary>The number of writes that were sent without being held.</summary>
    internal int PassedWriteCount => Volatile.Read(ref _passedWriteCount);

    /// <summary>Delivers the held writes.</summary>
    /// <returns>The bodies of the node's responses.</returns>
    internal async Task<List<string>> WakeAsync()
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
        var isWrite = request.Method != HttpMethod.Get;
        if (!isWrite || !HoldsWrites)
        {
            Interlocked.Add(ref _passedWriteCount, isWrite ? 1 : 0);
            return await base.SendAsync(request, cancellationToken);
        }

        var response = new TaskCompletionSource<HttpResponseMessage>(TaskCreationOptions.RunContinuationsAsynchronously);
        _held.Enqueue((await CopyAsync(request), response));
        return await response.Task.WaitAsync(cancellationToken);
    }

    private static async Task<HttpRequestMessage> CopyAsync(HttpRequestMessage request)
    {
        var copy = new HttpRequestMessage(request.Method, request.RequestUri)
        {
            Content = new ByteArrayContent(await request.Content!.ReadAsByteArrayAsync())
            {
                Headers = { ContentType = request.Content.Headers.ContentType },
            },
        };
        foreach (var (name, values) in request.Headers.NonValidated)
        {
            copy.Headers.TryAddWithoutValidation(name, values);
        }

        return copy;
    }
}
