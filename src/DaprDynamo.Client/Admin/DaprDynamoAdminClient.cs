using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net.Http.Headers;
using System.Text.Json;
using DaprDynamo.Client.Admin;
using DaprDynamo.Client.Errors;
using DaprDynamo.Client.Http;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Telemetry;

namespace DaprDynamo.Client;

/// <summary>
/// A client of the nodes' admin API, which reads the cluster's state and changes its membership. One instance can call any number of nodes.
/// This class is thread-safe.
/// </summary>
/// <remarks>A failed request throws a <see cref="DaprDynamoException"/> whose message can be shown to an operator.</remarks>
[RequiresUnreferencedCode(ReflectionWarning)]
[RequiresDynamicCode(ReflectionWarning)]
public sealed class DaprDynamoAdminClient : IDisposable
{
    private const string IndexesPath = "/admin/indexes";
    private const string ReflectionWarning = "The admin client deserializes responses with reflection.";

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);

    // A long poll's request timeout is the time that the node may wait for events, plus this margin.
    private static readonly TimeSpan LongPollTimeoutMargin = TimeSpan.FromSeconds(5);

    private readonly HttpClient _http;
    private readonly TimeSpan _timeout;

    /// <summary>Creates a client.</summary>
    /// <param name="handler">The HTTP handler that sends the requests. Disposing the client also disposes the handler.</param>
    /// <param name="clusterToken">The nodes' <c>Dynamo:ClusterToken</c>; null or empty if the nodes have no cluster token.</param>
    /// <param name="timeout">The timeout of each request; null for 5 seconds.</param>
    public DaprDynamoAdminClient(HttpMessageHandler handler, string? clusterToken = null, TimeSpan? timeout = null)
    {
        _http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        _http.DefaultRequestHeaders.Add(ClientVersion.HeaderName, ClientVersion.Current);
        _timeout = timeout ?? DefaultTimeout;
        if (!string.IsNullOrEmpty(clusterToken))
        {
            _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", clusterToken);
        }
    }

    /// <summary>
    /// Gets a node's view of the ring, which assigns the partitions of the key space to nodes. If <paramref name="key"/> is not null, the
    /// response also lists the nodes that store that key.
    /// </summary>
    public Task<RingResponse> ReadRingAsync(NodeAddress node, string? key = null, CancellationToken cancellationToken = default) =>
        GetAsync<RingResponse>(node, key is null ? "/admin/ring" : $"/admin/ring?key={Uri.EscapeDataString(key)}", cancellationToken);

    /// <summary>Gets a node's view of the cluster's members.</summary>
    public Task<MembersResponse> ReadMembersAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        GetAsync<MembersResponse>(node, "/admin/members", cancellationToken);

    /// <summary>
    /// Checks whether it is safe to stop a node now, and whether it is safe to erase its disk. The check takes up to three seconds.
    /// </summary>
    /// <param name="node">The node to check. The result does not say whether other nodes can be stopped.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public Task<OkToStopResponse> CheckOkToStopAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        GetAsync<OkToStopResponse>(node, "/admin/ok-to-stop", cancellationToken);

    /// <summary>
    /// Checks only whether it is safe to stop a node now. The check compares no data and takes up to one second, so it can be polled.
    /// </summary>
    /// <param name="node">The node to check. The result does not say whether other nodes can be stopped.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public async Task<SafetyResponse> CheckStopOnlyAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        (await GetAsync<OkToStopResponse>(node, "/admin/ok-to-stop?check=stop", cancellationToken).ConfigureAwait(false)).Stop;

    /// <summary>Gets a node's statistics since it started.</summary>
    public Task<StatsResponse> ReadStatsAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        GetAsync<StatsResponse>(node, "/admin/stats", cancellationToken);

    /// <summary>Gets the problems of all members through one node, which waits up to three seconds for the others.</summary>
    public Task<ProblemsResponse> ReadProblemsAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        GetAsync<ProblemsResponse>(node, "/admin/problems", cancellationToken);

    /// <summary>Gets the measurements that explain why a node is slow, such as its recent pauses and its disk's latency.</summary>
    public Task<DiagnosticsResponse> ReadDiagnosticsAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        GetAsync<DiagnosticsResponse>(node, "/admin/diagnostics", cancellationToken);

    /// <summary>Lists the tokens that a node accepts, without their values, and when each was last used.</summary>
    public Task<TokensResponse> ReadTokensAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        GetAsync<TokensResponse>(node, "/admin/tokens", cancellationToken);

    /// <summary>Reads a node's lost records: those that were corrupt, and that no replica could restore.</summary>
    public Task<LostRecordsResponse> ReadLostRecordsAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        GetAsync<LostRecordsResponse>(node, "/admin/lost-records", cancellationToken);

    /// <summary>Acknowledges a node's lost records, so that alerts and listings stop reporting them.</summary>
    /// <param name="node">The node.</param>
    /// <param name="total">The <see cref="LostRecordsResponse.Total"/> that you have reviewed. The call fails if it has changed.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public Task<ChangeResponse> AcknowledgeLostRecordsAsync(NodeAddress node, long total, CancellationToken cancellationToken = default) =>
        PostAsync(node, FormattableString.Invariant($"/admin/lost-records/acknowledge?total={total}"), cancellationToken);

    /// <summary>Lists the cluster's indexes, and the members that have not built them yet.</summary>
    public Task<IndexesResponse> ReadIndexesAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        GetAsync<IndexesResponse>(node, IndexesPath, cancellationToken);

    /// <summary>Adds an index to the cluster, unless it exists. The members build it in the background.</summary>
    public Task<ChangeResponse> AddIndexAsync(NodeAddress node, ValueIndex index, CancellationToken cancellationToken = default) =>
        SendAsync<ChangeResponse>(node, HttpMethod.Put, PathOf(index), _timeout, cancellationToken);

    /// <summary>Removes an index from the cluster. The call fails if there is no such index.</summary>
    public Task<ChangeResponse> RemoveIndexAsync(NodeAddress node, ValueIndex index, CancellationToken cancellationToken = default) =>
        SendAsync<ChangeResponse>(node, HttpMethod.Delete, PathOf(index), _timeout, cancellationToken);

    /// <summary>Gets a node's local copy of a key.</summary>
    public Task<ReplicaResponse> ReadReplicaAsync(NodeAddress node, string key, CancellationToken cancellationToken = default) =>
        GetAsync<ReplicaResponse>(node, $"/admin/replica?key={Uri.EscapeDataString(key)}", cancellationToken);

    /// <summary>Gets one page of the cluster's keys.</summary>
    /// <param name="node">The node that receives the request.</param>
    /// <param name="prefix">The prefix of the keys; empty for all keys.</param>
    /// <param name="after">The <see cref="KeysResponse.Next"/> of the previous page; empty for the first page.</param>
    /// <param name="limit">The maximum number of keys, from 1 to 500.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public Task<KeysResponse> ReadKeysAsync(
        NodeAddress node, string prefix, string after, int limit, CancellationToken cancellationToken = default) =>
        GetAsync<KeysResponse>(node, KeysPath(prefix, after, limit), cancellationToken);

    /// <summary>Gets one page of the cluster's keys in descending order, like <see cref="ReadKeysAsync"/>.</summary>
    internal Task<KeysResponse> ReadKeysInReverseAsync(
        NodeAddress node, string prefix, string after, int limit, CancellationToken cancellationToken) =>
        GetAsync<KeysResponse>(node, $"{KeysPath(prefix, after, limit)}&reverse=true", cancellationToken);

    /// <summary>Previews a ring change, such as a join or a leave, without applying it.</summary>
    /// <param name="node">The node that receives the request.</param>
    /// <param name="change">
    /// The change as a query string, such as <c>join=node-6&amp;zone=c</c>, <c>leave=node-2</c>, <c>remove=node-2</c>,
    /// <c>replace=node-2&amp;by=node-6</c> or <c>rebalance=true</c>.
    /// </param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public Task<PlanResponse> ReadPlanAsync(NodeAddress node, string change, CancellationToken cancellationToken = default) =>
        GetAsync<PlanResponse>(node, "/admin/plan?" + change, cancellationToken);

    /// <summary>Makes a node transfer its partitions and leave the cluster. The call returns when the change has started.</summary>
    public Task<ChangeResponse> LeaveAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        LeaveAsync(node, force: false, cancellationToken);

    /// <summary>Makes a node transfer its partitions and leave the cluster. The call returns when the change has started.</summary>
    /// <param name="node">The node that leaves.</param>
    /// <param name="force">True to leave even if the data will not fit on the other members.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public Task<ChangeResponse> LeaveAsync(NodeAddress node, bool force, CancellationToken cancellationToken = default) =>
        PostAsync(node, $"/admin/leave{ForceQuery(force)}", cancellationToken);

    /// <summary>Cancels a node's leave while it waits or copies. The node remains a member.</summary>
    /// <exception cref="DaprDynamoRequestException">The node is not leaving, or its data is already copied (409).</exception>
    public Task<ChangeResponse> CancelLeaveAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        PostAsync(node, "/admin/leave/cancel", cancellationToken);

    /// <summary>Removes a dead member from the cluster. The call returns when the change has started.</summary>
    /// <param name="node">The node that receives the request.</param>
    /// <param name="memberId">The ID of the member to remove.</param>
    /// <param name="force">True to remove the member even if it still responds.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public Task<ChangeResponse> RemoveAsync(
        NodeAddress node, string memberId, bool force = false, CancellationToken cancellationToken = default) =>
        PostAsync(node, $"/admin/members/{Uri.EscapeDataString(memberId)}/remove{ForceQuery(force)}", cancellationToken);

    /// <summary>Starts distributing the partitions evenly among the members.</summary>
    public Task<ChangeResponse> RebalanceAsync(NodeAddress node, CancellationToken cancellationToken = default) =>
        RebalanceAsync(node, force: false, cancellationToken);

    /// <summary>Starts distributing the partitions evenly among the members.</summary>
    /// <param name="node">The node that receives the request.</param>
    /// <param name="force">True to start even if the data will not fit on its new owners.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public Task<ChangeResponse> RebalanceAsync(NodeAddress node, bool force, CancellationToken cancellationToken = default) =>
        PostAsync(node, $"/admin/rebalance{ForceQuery(force)}", cancellationToken);

    /// <summary>
    /// Gets a node's new events by long polling. An event is omitted if this version of the package does not recognize its type.
    /// </summary>
    /// <param name="node">The node.</param>
    /// <param name="after">The <see cref="TelemetryResponse.Next"/> of the previous response; 0 for the first request.</param>
    /// <param name="wait">How long the node may wait for an event if it has no new events yet.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    public Task<TelemetryResponse> ReadEventsAsync(
        NodeAddress node, long after, TimeSpan wait, CancellationToken cancellationToken = default) =>
        PollEventsAsync(node, after, wait, extraQuery: "", cancellationToken);

    /// <summary>
    /// Like <see cref="ReadEventsAsync"/>, but a request event describes a whole HTTP request, such as a listing, a batch or a rejected
    /// request. The two methods have separate sequence numbers.
    /// </summary>
    /// <inheritdoc cref="ReadEventsAsync" path="/param"/>
    public Task<TelemetryResponse> ReadEventsByRequestAsync(
        NodeAddress node, long after, TimeSpan wait, CancellationToken cancellationToken = default) =>
        PollEventsAsync(node, after, wait, "&requests=true", cancellationToken);

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    private static string KeysPath(string prefix, string after, int limit) => string.Create(
        CultureInfo.InvariantCulture,
        $"/admin/keys?prefix={Uri.EscapeDataString(prefix)}&after={Uri.EscapeDataString(after)}&limit={limit}");

    private static string ForceQuery(bool force) => force ? "?force=true" : "";

    private async Task<TelemetryResponse> PollEventsAsync(
        NodeAddress node, long after, TimeSpan wait, string extraQuery, CancellationToken cancellationToken)
    {
        var path = string.Create(CultureInfo.InvariantCulture, $"/telemetry/events?after={after}&wait={wait.TotalSeconds}{extraQuery}");
        var response = await SendAsync<TelemetryResponse>(node, HttpMethod.Get, path, wait + LongPollTimeoutMargin, cancellationToken)
            .ConfigureAwait(false);
        return response with { Events = [.. response.Events.Where(received => received is not UnknownEvent)] };
    }

    private static string PathOf(ValueIndex index)
    {
        ArgumentNullException.ThrowIfNull(index);
        return $"{IndexesPath}?prefix={Uri.EscapeDataString(index.Prefix)}&path={Uri.EscapeDataString(index.Path)}";
    }

    private Task<T> GetAsync<T>(NodeAddress node, string pathAndQuery, CancellationToken cancellationToken) =>
        SendAsync<T>(node, HttpMethod.Get, pathAndQuery, _timeout, cancellationToken);

    private Task<ChangeResponse> PostAsync(NodeAddress node, string pathAndQuery, CancellationToken cancellationToken) =>
        SendAsync<ChangeResponse>(node, HttpMethod.Post, pathAndQuery, _timeout, cancellationToken);

    private async Task<T> SendAsync<T>(
        NodeAddress node, HttpMethod method, string pathAndQuery, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            return await SendAndDeserializeAsync<T>(node, method, pathAndQuery, timeout, cancellationToken).ConfigureAwait(false);
        }
        catch (DaprDynamoException failure) when (method == HttpMethod.Get)
        {
            failure.SetOutcome(OperationOutcome.NotApplied);
            throw;
        }
    }

    private Task<HttpResponseMessage> SendUnbufferedAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);

    private async Task<T> SendAndDeserializeAsync<T>(
        NodeAddress node, HttpMethod method, string pathAndQuery, TimeSpan timeout, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(node);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        try
        {
            using var request = new HttpRequestMessage(method, node.Uri.AppendPath(pathAndQuery))
            {
                Content = method == HttpMethod.Get ? null : NodeRequests.EmptyBody(),
            };
            using var response = await ClusterGuard.SendAsync(node, request, SendUnbufferedAsync, limit.Token).ConfigureAwait(false);
            if (!response.IsSuccessStatusCode)
            {
                var body = ErrorBody.Parse(await response.Content.ReadAsByteArrayAsync(limit.Token).ConfigureAwait(false));

                // Build a fallback exception message from the status code. It is used if the response body has no explanation from the node
                // or from a Dapr sidecar.
                var bare = string.Create(CultureInfo.InvariantCulture, $"{node.Name} responded with {(int)response.StatusCode}.");
                throw ExceptionFactory.From(response, body, body?.Summary.Message is null ? bare : null);
            }

            return await response.Content.ReadFromJsonAsync<T>(AdminJson.Options, limit.Token).ConfigureAwait(false)
                ?? throw new DaprDynamoUnavailableException($"{node.Name} sent an empty response.");
        }
        catch (WrongClusterException foreign)
        {
            throw new DaprDynamoUnavailableException(foreign.Message, cause: foreign) { Outcome = OperationOutcome.NotApplied };
        }
        catch (JsonException invalid)
        {
            throw new DaprDynamoUnavailableException($"{node.Name} sent an invalid response.", cause: invalid);
        }
        catch (OperationCanceledException timedOut) when (!cancellationToken.IsCancellationRequested)
        {
            throw new DaprDynamoUnavailableException($"{node.Name} did not respond in time.", cause: timedOut);
        }
        catch (Exception failure) when (ConnectionFailures.Includes(failure))
        {
            var message = $"{node.Name} cannot be reached. {ConnectionFailures.DescribeTlsFailure(failure)}";
            throw new DaprDynamoUnavailableException(message.TrimEnd(), cause: failure);
        }
    }
}
