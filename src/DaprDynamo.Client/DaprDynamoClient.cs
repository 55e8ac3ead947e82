using System.Text.Json;
using DaprDynamo.Client.Diagnostics;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Keys;
using DaprDynamo.Client.Routing;
using DaprDynamo.Client.Watches;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Client;

/// <summary>Reads, writes, lists and watches the keys of a DaprDynamo cluster. This class is thread-safe.</summary>
/// <remarks>
/// <para>
/// <c>IncrementAsync</c>, <c>PatchAsync</c>, <c>UpdateAsync</c>, <c>TryCreateAsync</c>, <c>TryReplaceAsync</c>,
/// <see cref="TryDeleteAsync"/>, <c>OverwriteAsync</c> and <c>TransactAsync</c> are linearizable, and need a majority of the key's
/// replicas. While that majority is healthy, <c>RenewAsync</c>, <c>DeleteAllAsync</c> and <see cref="DeleteAsync"/> without a clock are
/// ordered with them. For locks, use <c>AcquireLockAsync</c>.
/// </para>
/// <para>
/// The unconditional writes <c>CreateAsync</c>, <c>PutAsync</c> and <c>MergeAsync</c> are faster and can use fallbacks. If one of them runs
/// concurrently with another write of its key, the key can keep both values. Such values are called siblings, and a read returns all of
/// them.
/// </para>
/// <para>
/// If you set <see cref="DaprDynamoClientOptions.Nodes"/>, the client sends each request to a replica of the key, and tries another node if
/// that replica fails. The client retries a linearizable write until the outcome is known or the timeout elapses. Each retry carries the
/// same idempotency key. The cluster deduplicates retries within its idempotency window (ten minutes by default), so the write is not
/// applied twice. The client retries an unconditional write only if it is sure that the earlier attempt was not applied.
/// </para>
/// <para>
/// Any request can throw a <see cref="DaprDynamoException"/>, most often <see cref="QuorumNotReachedException"/>,
/// <see cref="DaprDynamoOverloadedException"/> or <see cref="DaprDynamoUnavailableException"/>. Check
/// <see cref="DaprDynamoException.Outcome"/> before you retry. An invalid key causes an <see cref="ArgumentException"/>, a value that
/// cannot be stored a <see cref="NotSupportedException"/>, and a stored value of another type a <see cref="JsonException"/>.
/// </para>
/// </remarks>
public sealed partial class DaprDynamoClient : IDaprDynamoClient
{
    /// <summary>The name of the client's activity source and meter, for OpenTelemetry's <c>AddSource</c> and <c>AddMeter</c>.</summary>
    public const string TelemetryName = ClientTelemetry.Name;

    private readonly KeyConnection _keyConnection;
    private readonly WatchReader _watchReader;
    private readonly TimeProvider _time;

    /// <summary>Creates a client.</summary>
    /// <param name="http">
    /// The HTTP client that sends the requests. This class does not modify the HTTP client, so you can share it with other code. The HTTP
    /// client's own timeout applies in addition to <see cref="DaprDynamoClientOptions.TimeoutMs"/>. For Dapr, create the HTTP client with
    /// <c>DaprClient.CreateInvokeHttpClient</c>.
    /// </param>
    /// <param name="options">The nodes, the token and the timeout.</param>
    /// <param name="time">The time provider for retry delays; null for the system clock.</param>
    /// <param name="logger">The logger for warnings; null to discard them.</param>
    /// <exception cref="ArgumentException"><paramref name="options"/> contains no node and no base address.</exception>
    public DaprDynamoClient(HttpClient http, DaprDynamoClientOptions options, TimeProvider? time = null, ILogger? logger = null)
        : this(http, options, new ClusterRouter(() => http, options, time ?? TimeProvider.System, logger), time ?? TimeProvider.System)
    {
    }

    /// <summary>
    /// Creates a client for dependency injection. All clients from one <c>AddDaprDynamoClient</c> registration share
    /// <paramref name="cluster"/>, which holds the discovered nodes and their health.
    /// </summary>
    internal DaprDynamoClient(HttpClient http, DaprDynamoClientOptions options, ClusterRouter cluster, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(http);
        _time = time;
        _keyConnection = new(http, options, cluster, _time);
        ReadablePrefix = cluster.ReadablePrefix;
        _watchReader = new(_keyConnection, options, _time);
        Json = options.Json ?? ApiJson.Options;
    }

    /// <summary>The application's serializer options for values.</summary>
    internal JsonSerializerOptions Json { get; init; }

    internal ReadablePrefix ReadablePrefix { get; }

    /// <summary>
    /// The underlying connection, which sends raw JSON. The distributed cache and the data-protection key repository use it directly,
    /// because their stored format must not depend on the application's <see cref="Json"/> options.
    /// </summary>
    internal KeyConnection KeyConnection => _keyConnection;

    internal TimeProvider Time => _time;

    private ClientTelemetry Telemetry => _keyConnection.Telemetry;

    private ValueJson Values => ValueJson.For(Json);

    /// <summary>Reads a key.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="consistency">The consistency level. <see cref="ReadConsistency.Strong"/> makes the read linearizable.</param>
    /// <param name="quorum">The number of replicas that must respond, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <returns>The key's values. If the key has no value, <see cref="Versioned{T}.Exists"/> is false.</returns>
    public async Task<Versioned<T>> GetAsync<T>(
        string key,
        ReadConsistency consistency = ReadConsistency.Eventual,
        int? quorum = null,
        CancellationToken cancellationToken = default)
    {
        var read = KeyRequest.Read(key, consistency, quorum);
        return await CallAsync("Get", read, response => response.ToGetResult<T>(Json), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Reads a key and extends its expiry to at least <paramref name="ttl"/> from now (sliding expiration). Values without an expiry are
    /// unaffected. While a majority of the key's replicas is healthy, the renewal is ordered with the key's linearizable writes, so none of
    /// them undoes it. It also succeeds without a majority, so do not use it for locks.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="ttl">The time to live, from one second to ten years, rounded up to whole seconds.</param>
    /// <param name="quorum">The number of replicas that must respond, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the request. The expiry may still be extended.</param>
    /// <returns>The key's values. If the key has no value, <see cref="Versioned{T}.Exists"/> is false.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="ttl"/> is not positive, or exceeds ten years.</exception>
    /// <exception cref="DaprDynamoRequestException">The client may only read, so the expiry was not extended (status 403).</exception>
    public async Task<Versioned<T>> RenewAsync<T>(
        string key, TimeSpan ttl, int? quorum = null, CancellationToken cancellationToken = default)
    {
        var renew = new KeyRequest(HttpMethod.Get, key, quorum) { TimeToLive = TimeToLive.Of(ttl) };
        return await CallAsync("Renew", renew, ToResult, cancellationToken).ConfigureAwait(false);

        Versioned<T> ToResult(KeyResponse response)
        {
            response.ThrowIfTtlRenewalSkipped();
            return response.ToGetResult<T>(Json);
        }
    }

    /// <summary>
    /// Creates a key unless it already has a value. If several clients create the key concurrently, more than one can succeed, and their
    /// values become siblings. To prevent that, use <c>TryCreateAsync</c>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="ttl">A <see cref="TimeSpan"/> or a <see cref="ValueExpiry"/>; null if the value never expires.</param>
    /// <param name="quorum">The number of replicas that must respond, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the request. The write may still take effect.</param>
    /// <returns>Whether this call created the key, and the key's current values.</returns>
    public async Task<CreateResult<T>> CreateAsync<T>(
        string key, T value, ValueExpiry? ttl = null, int? quorum = null, CancellationToken cancellationToken = default)
    {
        var write = KeyRequest.Create(key, Values.Serialize(value), quorum, ttl);
        return await CallAsync("Create", write, response => response.ToCreateResult(value, Json), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Replaces the values that an earlier read returned. <paramref name="clock"/> identifies that read. Any value that the read did not
    /// return is kept alongside the new value, as a sibling.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="clock">The <see cref="Versioned{T}.Clock"/> of the read that this write is based on.</param>
    /// <param name="ttl">A <see cref="TimeSpan"/> or a <see cref="ValueExpiry"/>; null to keep the key's expiry.</param>
    /// <param name="quorum">The number of replicas that must respond, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the request. The write may still take effect.</param>
    /// <returns>The clock after the write.</returns>
    /// <exception cref="DaprDynamoRequestException">
    /// The expiry is to be kept, but the key has expired or was deleted since the read (status 412).
    /// </exception>
    public async Task<string> PutAsync<T>(
        string key, T value, string clock, ValueExpiry? ttl = null, int? quorum = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(clock);
        var write = KeyRequest.Put(key, Values.Serialize(value), clock, quorum, ttl);
        return await CallAsync("Put", write, response => response.ToPutResult(value), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Deletes a key's values. Without a clock, and while a majority of the key's replicas is healthy, the delete is ordered with the key's
    /// linearizable writes. Otherwise, a value that another client writes concurrently is not deleted.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="clock">
    /// The <see cref="Versioned{T}.Clock"/> of the read that returned the values to delete; null to delete all current values.
    /// </param>
    /// <param name="quorum">The number of replicas that must respond, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the request. The delete may still take effect.</param>
    /// <returns>False if the key had no value.</returns>
    public async Task<bool> DeleteAsync(string key, string? clock = null, int? quorum = null, CancellationToken cancellationToken = default)
    {
        var delete = KeyRequest.Delete(key, clock, quorum);
        return await CallAsync("Delete", delete, KeyResults.ToDeleteResult, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads a key's JSON with a strong read, whatever the application's <see cref="Json"/> options are.</summary>
    internal Task<Versioned<RawJson>> GetRawAsync(string key, CancellationToken cancellationToken) =>
        CallAsync("Get", KeyRequest.Read(key, ReadConsistency.Strong, quorum: null), KeyResults.ToRawRead, cancellationToken);

    /// <summary>Executes a call that consists of one request for one key.</summary>
    private Task<T> CallAsync<T>(
        string operation, KeyRequest request, Func<KeyResponse, T> toResult, CancellationToken cancellationToken) =>
        Telemetry.ObserveAsync(operation, request.Key, async () =>
        {
            using var response = request.IsLinearizableWrite
                ? await _keyConnection.SendIdempotentAsync(request, cancellationToken).ConfigureAwait(false)
                : await _keyConnection.SendAtMostOnceAsync(request, cancellationToken).ConfigureAwait(false);
            return toResult(response);
        });
}
