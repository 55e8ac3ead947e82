using System.Net.ServerSentEvents;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Proxy;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Reads streams of the watch API. The typed client is not used, because it hides outages by retrying, and a page must say when it is
/// not live.
/// </summary>
/// <param name="nodes">Sends requests to the nodes, and ends a stream that has no keep-alives. This class does not dispose it.</param>
/// <param name="cluster">Reports which nodes respond.</param>
internal sealed class KeyEventReader(FailoverHandler nodes, LiveCluster cluster)
{
    // Each stream holds a connection to a node, and one of the node's watches.
    private const int MaxStreamsPerWatch = 16;

    /// <summary>
    /// Reads the changes from now on, until a stream ends or the portal's scope changes. If the portal may read only some of the keys, it
    /// opens a stream for each of its prefixes.
    /// </summary>
    /// <param name="prefix">The prefix of the keys.</param>
    /// <param name="onOpened">Called once the streams cover all later changes.</param>
    /// <param name="onEvent">Called with each changed key, and whether it now has a value.</param>
    /// <param name="cancellationToken">Closes the streams.</param>
    /// <exception cref="DaprDynamoException">The watch was rejected, or its node has stopped responding.</exception>
    internal async Task ReadAsync(string prefix, Action onOpened, Action<string, bool> onEvent, CancellationToken cancellationToken)
    {
        var scope = cluster.Current.Scope;
        var prefixes = scope.Within(prefix);
        if (prefixes.Count is 0 or > MaxStreamsPerWatch)
        {
            throw prefixes.Count == 0 ? KeyScope.CreateDenial() : new($"The list spans more than {MaxStreamsPerWatch} granted prefixes.");
        }

        var unopened = prefixes.Count;
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        List<Task> tasks =
        [
            .. prefixes.Select(each => ReadStreamAsync(each, CountOpened, onEvent, reading.Token)),
            WaitUntilAsync(current => !current.Scope.Equals(scope), reading.Token),
        ];
        var first = await Task.WhenAny(tasks);
        await reading.CancelAsync();
        await Task.WhenAll(tasks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;

        void CountOpened()
        {
            var remaining = Interlocked.Decrement(ref unopened);
            if (remaining == 0)
            {
                onOpened();
            }
        }
    }

    private async Task WaitUntilAsync(Func<ClusterSnapshot, bool> condition, CancellationToken cancellationToken)
    {
        var signal = new ChangeSignal();
        using var subscription = cluster.Subscribe(signal.Set);
        while (!condition(cluster.Current))
        {
            await signal.WaitAsync(cancellationToken);
        }
    }

    private async Task ReadStreamAsync(string prefix, Action onOpened, Action<string, bool> onEvent, CancellationToken cancellationToken)
    {
        var query = prefix.Length == 0 ? "" : $"?{KeyApi.PrefixParameter}={Uri.EscapeDataString(prefix)}";
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(FailoverHandler.PlaceholderBaseAddress, KeyApi.Path + query));
        request.Headers.TryAddWithoutValidation("Accept", NodeRequests.StreamAcceptHeaderValue);
        request.AddClientHeaders(bearerToken: null);
        using var invoker = new HttpMessageInvoker(nodes, disposeHandler: false);
        using var response = await invoker.SendAsync(request, cancellationToken);
        if (!response.IsSuccessStatusCode || response.Content.Headers.ContentType?.MediaType != NodeRequests.StreamMediaType)
        {
            throw new DaprDynamoException(await DescribeRejectionAsync(response, cancellationToken), response.StatusCode);
        }

        // A node sends its response headers only after it has fixed the stream's start position.
        onOpened();
        var nodeId = response.Headers.TryGetValues(KeyApi.CoordinatorHeader, out var values) ? values.First() : "";
        using var reading = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var events = ReadEventsAsync(response.Content, onEvent, reading.Token);
        var first = await Task.WhenAny(events, WaitUntilUnreachableAsync(nodeId, reading.Token));
        await reading.CancelAsync();
        await events.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
        if (first != events)
        {
            throw new DaprDynamoException($"The node {nodeId}, which served the watch, is not responding.");
        }
    }

    private static async Task ReadEventsAsync(HttpContent body, Action<string, bool> onEvent, CancellationToken cancellationToken)
    {
        var parser = SseParser.Create(await body.ReadAsStreamAsync(cancellationToken));
        await foreach (var received in parser.EnumerateAsync(cancellationToken))
        {
            switch (received.EventType)
            {
                case WatchEventNames.Created or WatchEventNames.Updated:
                    onEvent(KeyOf(received.Data), true);
                    break;
                case WatchEventNames.Deleted or WatchEventNames.Expired:
                    onEvent(KeyOf(received.Data), false);
                    break;
                case WatchEventNames.Gap or WatchEventNames.Unavailable:
                    return;
            }
        }

        static string KeyOf(string data) => JsonSerializer.Deserialize(data, ApiJson.Context.KeyChangeEventData)!.Key;
    }

    private static async Task<string> DescribeRejectionAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        var summary = $"The nodes did not open a watch (status {(int)response.StatusCode}).";
        try
        {
            var problem = JsonElement.Parse(await response.Content.ReadAsStringAsync(cancellationToken));
            return problem.ValueKind == JsonValueKind.Object && problem.TryGetProperty("detail", out var detail)
                ? $"{summary} {detail}"
                : summary;
        }
        catch (Exception failure) when (failure is JsonException or HttpRequestException)
        {
            return summary;
        }
    }

    // A frozen node keeps its stream open. The portal's polling notices that long before the missing keep-alives would end the stream.
    private async Task WaitUntilUnreachableAsync(string nodeId, CancellationToken cancellationToken)
    {
        await WaitUntilAsync(IsReachable, cancellationToken);
        await WaitUntilAsync(current => !IsReachable(current), cancellationToken);

        bool IsReachable(ClusterSnapshot current) => current.Nodes.GetValueOrDefault(nodeId) is { Feed: FeedState.Live };
    }
}
