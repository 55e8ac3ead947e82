using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Client;

/// <summary>
/// A typed client of the nodes' admin API: asks nodes what an operator wants to know, and tells them what to do. One client serves any
/// number of nodes, and many threads.
/// </summary>
/// <remarks>All requests end with the answer or a <see cref="DaprDynamoException"/>, whose message is a sentence for the operator.</remarks>
[RequiresUnreferencedCode(Reflects)]
[RequiresDynamicCode(Reflects)]
public sealed class DaprDynamoAdminClient : IDisposable
{
    private const string Reflects = "The answers of the admin API are read by reflection.";

    private static readonly TimeSpan TimeoutDefault = TimeSpan.FromSeconds(5);

    // Longer than any node waits for something to happen.
    private static readonly TimeSpan PollPatience = TimeSpan.FromSeconds(5);

    private readonly HttpClient _http;
    private readonly TimeSpan _timeout;

    /// <summary>Makes a client.</summary>
    /// <param name="handler">Carries requests to the nodes' addresses. It is disposed of with this.</param>
    /// <param name="clusterToken">The nodes' <c>Dynamo:ClusterToken</c>; null or empty when they have none.</param>
    /// <param name="timeout">How long a node may take to answer; null for 5 seconds.</param>
    public DaprDynamoAdminClient(HttpMessageHandler handler, string? clusterToken = null, TimeSpan? timeout = null)
    {
        _http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        _http.DefaultRequestHeaders.Add(ClientVersion.HeaderName, ClientVersion.Current);
        _timeout = timeout ?? TimeoutDefault;
        if (!string.IsNullOrEmpty(clusterToken))
        {
            _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", clusterToken);
        }
    }

    /// <summary>The ring as a node sees it, and where a key lies in it if one is given.</summary>
    public Task<RingResponse> ReadRingAsync(NodeAddress node, string? key = null, CancellationToken cancellationToken = default) =>
        GetAsync<RingResponse>(node, key is null ? "/admin/ring" : $"/admin/ring?key={Uri.EscapeDataString(key)}", cancellationToken);

    /// <summary>The members as a node sees them.</summary>
    public Task<MembersResponse> ReadMembersAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        GetAsync<MembersResponse>(node, "/admin/members", cancellationToken);

    /// <summary>
    /// Checks whether a node can be stopped, and whether its disk can be lost, right now. The node takes up to three seconds.
    /// </summary>
    /// <param name="node">The node in question. It responds for itself only.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="DaprDynamoRequestException">The node runs a release before 0.3.0, which responds with 404.</exception>
    public Task<OkToStopResponse> CheckOkToStopAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        GetAsync<OkToStopResponse>(node, "/admin/ok-to-stop", cancellationToken);

    /// <summary>What a node has done since it started.</summary>
    public Task<StatsResponse> ReadStatsAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        GetAsync<StatsResponse>(node, "/admin/stats", cancellationToken);

    /// <summary>What a node itself keeps of a key.</summary>
    public Task<ReplicaResponse> ReadReplicaAsync(NodeAddress node, string key, CancellationToken cancellationToken = default) =>
        GetAsync<ReplicaResponse>(node, $"/admin/replica?key={Uri.EscapeDataString(key)}", cancellationToken);

    /// <summary>Keys of the whole cluster, a page at a time.</summary>
    /// <param name="node">Whom to ask.</param>
    /// <param name="prefix">What they begin with; empty for all.</param>
    /// <param name="after">The end of the page before; empty for the first.</param>
    /// <param name="limit">At most so many, 1 to 500.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<KeysResponse> ReadKeysAsync(NodeAddress node, string prefix, string after, int limit, CancellationToken cancellationToken = default) => GetAsync<KeysResponse>(
        node, string.Create(CultureInfo.InvariantCulture, $"/admin/keys?prefix={Uri.EscapeDataString(prefix)}&after={Uri.EscapeDataString(after)}&limit={limit}"), cancellationToken);

    /// <summary>What a change of the ring would do.</summary>
    /// <param name="node">Whom to ask.</param>
    /// <param name="change">The change as a query: <c>join=node-6&amp;zone=c</c>, <c>leave=node-2</c>, <c>remove=</c>, <c>replace=…&amp;by=…</c>, <c>rebalance=true</c>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<PlanResponse> ReadPlanAsync(NodeAddress node, string change, CancellationToken cancellationToken = default) =>
        GetAsync<PlanResponse>(node, "/admin/plan?" + change, cancellationToken);

    /// <summary>Has a node hand its partitions over and leave.</summary>
    public Task<ChangeResponse> LeaveAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        PostAsync(node, "/admin/leave", cancellationToken);

    /// <summary>Takes a dead member out.</summary>
    /// <param name="node">Whom to tell.</param>
    /// <param name="memberId">The dead member.</param>
    /// <param name="force">Also when it still answers.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<ChangeResponse> RemoveAsync(NodeAddress node, string memberId, bool force = false, CancellationToken cancellationToken = default) =>
        PostAsync(node, $"/admin/members/{Uri.EscapeDataString(memberId)}/remove{(force ? "?force=true" : "")}", cancellationToken);

    /// <summary>Makes the members' loads even.</summary>
    public Task<ChangeResponse> RebalanceAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        PostAsync(node, "/admin/rebalance", cancellationToken);

    /// <summary>What happened at a node; waits for something to happen. Events of kinds that only newer nodes know are left out.</summary>
    /// <param name="node">The node.</param>
    /// <param name="after">The sequence of the last event known; 0 for none.</param>
    /// <param name="wait">How long the node waits when nothing has happened.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<TelemetryResponse> ReadEventsAsync(NodeAddress node, long after, TimeSpan wait, CancellationToken cancellationToken = default)
    {
        var path = string.Create(CultureInfo.InvariantCulture, $"/telemetry/events?after={after}&wait={wait.TotalSeconds}");
        var told = await SendAsync<TelemetryResponse>(node, HttpMethod.Get, path, wait + PollPatience, cancellationToken).ConfigureAwait(false);
        return told with { Events = [.. told.Events.Where(happened => happened is not UnknownEvent)] };
    }

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private Task<T> GetAsync<T>(NodeAddress node, string pathAndQuery, CancellationToken cancellationToken) =>
        SendAsync<T>(node, HttpMethod.Get, pathAndQuery, _timeout, cancellationToken);

    private Task<ChangeResponse> PostAsync(NodeAddress node, string pathAndQuery, CancellationToken cancellationToken) =>
        SendAsync<ChangeResponse>(node, HttpMethod.Post, pathAndQuery, _timeout, cancellationToken);

    private async Task<T> SendAsync<T>(
        NodeAddress node, HttpMethod method, string pathAndQuery, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            return await ExchangeAsync<T>(node, method, pathAndQuery, timeout, cancellationToken).ConfigureAwait(false);
        }
        catch (DaprDynamoException failure) when (method == HttpMethod.Get)
        {
            failure.Outcome = OperationOutcome.NotApplied;
            throw;
        }
    }

    private async Task<T> ExchangeAsync<T>(
        NodeAddress node, HttpMethod method, string pathAndQuery, TimeSpan timeout, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(node);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        try
        {
            using var request = new HttpRequestMessage(method, node.Uri.Below(pathAndQuery)) { Content = method == HttpMethod.Get ? null : Requests.EmptyBody() };
            using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, limit.Token).ConfigureAwait(false);
            if (!response.IsSuccessStatusCode)
            {
                var body = Problems.Parse(await response.Content.ReadAsByteArrayAsync(limit.Token).ConfigureAwait(false));

                // A sidecar explains its own failure in "message", which is then quoted instead.
                var bare = string.Create(CultureInfo.InvariantCulture, $"{node.Name} answered {(int)response.StatusCode}.");
                throw Problems.From(response, body, Problems.Text(body, "message") is null ? bare : null);
            }

            return await response.Content.ReadFromJsonAsync<T>(AdminJson.Options, limit.Token).ConfigureAwait(false)
                ?? throw new DaprDynamoUnavailableException($"{node.Name} sent an empty response.");
        }
        catch (JsonException nonsense)
        {
            throw new DaprDynamoUnavailableException($"{node.Name} sent an invalid response.", cause: nonsense);
        }
        catch (OperationCanceledException silence) when (!cancellationToken.IsCancellationRequested)
        {
            throw new DaprDynamoUnavailableException($"{node.Name} did not answer in time.", cause: silence);
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            throw new DaprDynamoUnavailableException($"{node.Name} cannot be reached.", cause: failure);
        }
    }
}
