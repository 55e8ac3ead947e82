using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Fakes;

namespace DaprDynamo.UnitTests.Client;

/// <summary>Nodes that respond to each key request when the test says so. They report the cluster time at once, and no members.</summary>
internal sealed class HeldRequests : HttpMessageHandler
{
    private readonly ConcurrentQueue<HeldRequest> _received = [];
    private int _probeCount;

    /// <summary>The header of the nodes' responses; null to omit it.</summary>
    internal string? ClusterTime { get; set; } = "1000000";

    /// <summary>The time by which the nodes judge limits while they do not know the cluster time; null to omit it.</summary>
    internal string? NodeTime { get; set; }

    /// <summary>The status with which the nodes, or a proxy, respond to a request for the time.</summary>
    internal int ProbeStatus { get; set; } = 404;

    internal IReadOnlyList<HeldRequest> Received => [.. _received];

    internal int ProbeCount => Volatile.Read(ref _probeCount);

    internal async Task<HeldRequest> WaitForAsync(int number)
    {
        await Poll.UntilAsync(() => _received.Count >= number, () => $"{_received.Count} of {number} requests were sent.");
        return Received[number - 1];
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var response = request.RequestUri!.AbsolutePath == KeyApi.NodesPath
            ? ScriptedNodes.Problem(404, ProblemTypes.NoSuchPath)
            : await RespondAsync(request, cancellationToken).ConfigureAwait(false);
        if (ClusterTime is not null && request.Headers.Contains(KeyApi.ClusterTimeHeader))
        {
            response.Headers.Add(KeyApi.ClusterTimeHeader, ClusterTime);
            response.Headers.Add(KeyApi.NodeTimeHeader, NodeTime is null ? [] : [NodeTime]);
        }

        return response;
    }

    private Task<HttpResponseMessage> RespondAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (ClusterTimeProbe.Matches(request))
        {
            Interlocked.Increment(ref _probeCount);
            return Task.FromResult(ScriptedNodes.Problem(ProbeStatus, ProblemTypes.NotFound));
        }

        var limit = request.Headers.TryGetValues(KeyApi.NotAfterHeader, out var values) ? values.Single() : null;
        var held = new HeldRequest(request.RequestUri!, limit is null ? null : long.Parse(limit, CultureInfo.InvariantCulture))
        {
            MayWait = !request.Headers.Contains(KeyApi.MaxWaitHeader),
        };
        _received.Enqueue(held);
        return held.Response.Task.WaitAsync(cancellationToken);
    }
}

internal sealed record HeldRequest(Uri Uri, long? NotAfterMs)
{
    internal TaskCompletionSource<HttpResponseMessage> Response { get; } = new();

    internal bool MayWait { get; init; }

    internal string Key => Uri.AbsolutePath[KeyApi.Path.Length..].TrimStart('/');

    internal void Succeed(string body = """{"value":[1],"clock":"c"}""") =>
        Response.TrySetResult(ScriptedNodes.CreateResponse(HttpStatusCode.OK, body));

    internal void Fail(int status, string type) => Response.SetResult(ScriptedNodes.Problem(status, type));
}
