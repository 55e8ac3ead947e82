using System.Runtime.CompilerServices;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Client;

/// <summary>
/// A typed client of the key API. Safe to use from many threads. Conditional writes (<see cref="TryCreateAsync"/>, <see cref="TryReplaceAsync"/>,
/// <see cref="TryDeleteAsync"/>, <see cref="OverwriteAsync"/>, <see cref="UpdateAsync"/>) have one winner however many clients compete, whatever
/// nodes fail meanwhile, as long as all writers of the key use them. Locks, counters and unique names need them. Plain writes
/// (<see cref="CreateAsync{T}(string, T, int?, CancellationToken)"/>, <see cref="PutAsync{T}(string, T, string, int?, CancellationToken)"/>, <see cref="DeleteAsync"/>) cost less and work without a majority of the key's replicas;
/// concurrent ones leave several values side by side.
/// </summary>
/// <remarks>
/// With <see cref="DaprDynamoClientOptions.Nodes"/> a request goes to a node that keeps its key, and to the next when that one fails: a read always, a
/// plain write only if the first did certainly nothing. A conditional write whose answer is lost is sent again until its outcome is known or
/// the time is up, and takes effect once. What else fails is told by the exception, and whether to repeat it is its caller's decision.
/// All requests may end with a <see cref="DaprDynamoException"/>, most often <see cref="QuorumNotReachedException"/>,
/// <see cref="DaprDynamoOverloadedException"/> or <see cref="DaprDynamoUnavailableException"/>, and with an
/// <see cref="ArgumentException"/> for a key that no store would take.
/// </remarks>
public sealed partial class DaprDynamoClient
{
    private readonly KeyConnection _store;
    private readonly KeyWatches _watches;
    private readonly TimeProvider _time;
    private readonly UpdateMode _updateMode;

    /// <summary>Makes a client.</summary>
    /// <param name="http">
    /// Carries the requests, those of others too: nothing of it is changed, and its own timeout holds beside that of the options. Through
    /// Dapr it is one that the SDK's <c>DaprClient.CreateInvokeHttpClient</c> has made.
    /// </param>
    /// <param name="options">Where to, and how.</param>
    /// <param name="time">The clock of the waits between tries; null for the system's.</param>
    public DaprDynamoClient(HttpClient http, DaprDynamoClientOptions options, TimeProvider? time = null)
        : this(http, options, time, logger: null)
    {
    }

    /// <summary>Creates a client that logs warnings, such as a refused node discovery or an update that is not atomic.</summary>
    /// <param name="http">
    /// Sends the requests: see <see cref="DaprDynamoClient(HttpClient, DaprDynamoClientOptions, TimeProvider)"/>.
    /// </param>
    /// <param name="options">The nodes, the token and the timeout.</param>
    /// <param name="time">The clock of the delays between tries; null for the system's.</param>
    /// <param name="logger">Receives the warnings; null to discard them.</param>
    public DaprDynamoClient(HttpClient http, DaprDynamoClientOptions options, TimeProvider? time, ILogger? logger)
        : this(http, options, new Cluster(() => http, options, time ?? TimeProvider.System, logger), time ?? TimeProvider.System)
    {
    }

    /// <summary>Makes a client that shares what is known of the nodes with others.</summary>
    internal DaprDynamoClient(HttpClient http, DaprDynamoClientOptions options, Cluster cluster, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(http);
        _time = time;
        _store = new(http, options, cluster, _time);
        _updateMode = options.UpdateMode;
        _watches = new(_store, options, _time);
        Json = options.Json ?? ApiJson.Options;
    }

    /// <summary>How values are written and read, and nothing else of a request. Web defaults: camel case, numbers also from strings.</summary>
    public JsonSerializerOptions Json { get; init; }

    /// <summary>Reads a key. A key without a value is no error: see <see cref="Versioned{T}.Exists"/>.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="quorum">How many replicas must answer, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public Task<Versioned<T>> GetAsync<T>(string key, int? quorum = null, CancellationToken cancellationToken = default) =>
        GetAsync<T>(key, ReadConsistency.Eventual, quorum, cancellationToken);

    /// <summary>Reads a key, and says how recent the answer must be. A key without a value is no error: see <see cref="Versioned{T}.Exists"/>.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="consistency">Whether the read must see every conditional write that was answered before.</param>
    /// <param name="quorum">How many replicas must answer, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    [OverloadResolutionPriority(-1)] // Calls that the other method can take are meant for it, GetAsync(key, default) too.
    public async Task<Versioned<T>> GetAsync<T>(
        string key, ReadConsistency consistency, int? quorum = null, CancellationToken cancellationToken = default)
    {
        using var answer = await _store.SendOnceAsync(KeyRequest.Read(key, consistency, quorum), cancellationToken).ConfigureAwait(false);
        return answer.FoundOrNothing<T>(Json);
    }

    /// <summary>
    /// Reads a key, and has its values last at least so long from now on, in one request: sliding sessions need it. Values without an end keep having none,
    /// and no other write is disturbed.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="ttl">How long they last at least, in whole seconds, one second to ten years; it is rounded up.</param>
    /// <param name="quorum">How many replicas must answer, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the wait; the end may still be put off.</param>
    /// <exception cref="ArgumentOutOfRangeException">The time is none that a store takes.</exception>
    public async Task<Versioned<T>> RenewAsync<T>(string key, TimeSpan ttl, int? quorum = null, CancellationToken cancellationToken = default)
    {
        using var answer = await _store.SendOnceAsync(new KeyRequest(HttpMethod.Get, key, quorum) { TimeToLive = TimeToLive.Of(ttl) }, cancellationToken).ConfigureAwait(false);
        return answer.FoundOrNothing<T>(Json);
    }

    /// <summary>
    /// Writes the key's first value. Finding one is no error: see <see cref="CreateResult{T}.Created"/>. Of several clients at the same moment more
    /// than one may succeed; their values then stand side by side. See <see cref="TryCreateAsync"/>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="quorum">How many replicas must answer, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the wait; the write may still take effect.</param>
    public Task<CreateResult<T>> CreateAsync<T>(string key, T value, int? quorum = null, CancellationToken cancellationToken = default) =>
        CreateAsync(new KeyRequest(HttpMethod.Post, key, quorum), value, cancellationToken);

    /// <summary>Writes the key's first value, which ends by itself; see <see cref="CreateAsync{T}(string, T, int?, CancellationToken)"/>.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="ttl">How long the value lasts, in whole seconds, one second to ten years; it is rounded up.</param>
    /// <param name="quorum">How many replicas must answer, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the wait; the write may still take effect.</param>
    /// <exception cref="ArgumentOutOfRangeException">The time is none that a store takes.</exception>
    [OverloadResolutionPriority(-1)]
    public Task<CreateResult<T>> CreateAsync<T>(string key, T value, TimeSpan ttl, int? quorum = null, CancellationToken cancellationToken = default) =>
        CreateAsync(new KeyRequest(HttpMethod.Post, key, quorum) { TimeToLive = TimeToLive.Of(ttl) }, value, cancellationToken);

    /// <summary>Writes a value in place of what was read with the clock. What the clock has not seen stays beside it.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="clock">The clock of the read this write follows.</param>
    /// <param name="quorum">How many replicas must answer, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the wait; the write may still take effect.</param>
    /// <returns>The clock after the write.</returns>
    public Task<string> PutAsync<T>(string key, T value, string clock, int? quorum = null, CancellationToken cancellationToken = default) =>
        PutAsync(new KeyRequest(HttpMethod.Put, key, quorum), value, clock, cancellationToken);

    /// <summary>Writes a value that ends by itself; see <see cref="PutAsync{T}(string, T, string, int?, CancellationToken)"/>.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="clock">The clock of the read this write follows.</param>
    /// <param name="ttl">How long the value lasts, in whole seconds, one second to ten years; it is rounded up.</param>
    /// <param name="quorum">How many replicas must answer, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the wait; the write may still take effect.</param>
    /// <returns>The clock after the write.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The time is none that a store takes.</exception>
    [OverloadResolutionPriority(-1)]
    public Task<string> PutAsync<T>(string key, T value, string clock, TimeSpan ttl, int? quorum = null, CancellationToken cancellationToken = default) =>
        PutAsync(new KeyRequest(HttpMethod.Put, key, quorum) { TimeToLive = TimeToLive.Of(ttl) }, value, clock, cancellationToken);

    /// <summary>Deletes what was read with the clock, or whatever is there now.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="clock">The clock of the read; null to delete whatever is there now.</param>
    /// <param name="quorum">How many replicas must answer, 1 or more; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the wait; the delete may still take effect.</param>
    /// <returns>False when the key had no value.</returns>
    public async Task<bool> DeleteAsync(string key, string? clock = null, int? quorum = null, CancellationToken cancellationToken = default)
    {
        using var answer = await _store.SendOnceAsync(new KeyRequest(HttpMethod.Delete, key, quorum) { Clock = clock }, cancellationToken).ConfigureAwait(false);
        return answer.HasDeleted();
    }

    /// <summary>Writes the key's first value if it has none. Of any number of clients that try, one succeeds: the way to a lock or a unique name.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="quorum">How many replicas must have the value before this returns, if that is more than a majority; null for the cluster's default.</param>
    /// <param name="ttl">How long the value lasts, in whole seconds, one second to ten years; null when it stays. A lock that ends by itself needs it.</param>
    /// <param name="cancellationToken">Cancels the wait; the write may still take effect.</param>
    /// <returns>Whether the key is created by this call, and what it holds now.</returns>
    public async Task<CreateResult<T>> TryCreateAsync<T>(
        string key, T value, int? quorum = null, TimeSpan? ttl = null, CancellationToken cancellationToken = default)
    {
        var create = new KeyRequest(HttpMethod.Post, key, quorum) { Body = KeyRequest.BodyOf(value, Json), IsFirst = true, TimeToLive = TimeToLive.Of(ttl) };
        using var answer = await _store.SendUntilKnownAsync(create, cancellationToken).ConfigureAwait(false);
        return answer.CreatedOrFound(value, Json);
    }

    /// <summary>Writes a value if the key still holds what was read. Of any number of clients that have read the same, one succeeds.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="etag">The <see cref="Versioned{T}.ETag"/> of what was read; <c>*</c> to replace any value, but write none where there is none.</param>
    /// <param name="quorum">How many replicas must have the value before this returns, if that is more than a majority; null for the cluster's default.</param>
    /// <param name="ttl">How long the value lasts, in whole seconds, one second to ten years; null when it ends with what it replaces.</param>
    /// <param name="cancellationToken">Cancels the wait; the write may still take effect.</param>
    /// <returns>Whether the value is written, and what the key holds now.</returns>
    /// <exception cref="ArgumentException">The ETag is none.</exception>
    public async Task<ReplaceResult<T>> TryReplaceAsync<T>(
        string key, T value, string etag, int? quorum = null, TimeSpan? ttl = null, CancellationToken cancellationToken = default)
    {
        var replace = new KeyRequest(HttpMethod.Put, key, quorum) { Body = KeyRequest.BodyOf(value, Json), IfMatch = KeyRequest.TagOf(etag), TimeToLive = TimeToLive.Of(ttl) ?? KeyApi.KeepEnd };
        using var answer = await _store.SendUntilKnownAsync(replace, cancellationToken).ConfigureAwait(false);
        return answer.ReplacedOrFound(value, Json);
    }

    /// <summary>Deletes a key if it still holds what was read.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="etag">The <see cref="Versioned{T}.ETag"/> of what was read; <c>*</c> for any value.</param>
    /// <param name="quorum">How many replicas must know of it before this returns, if that is more than a majority; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the wait; the delete may still take effect.</param>
    /// <returns>False when the key holds something else, or nothing.</returns>
    /// <exception cref="ArgumentException">The ETag is none.</exception>
    public async Task<bool> TryDeleteAsync(string key, string etag, int? quorum = null, CancellationToken cancellationToken = default)
    {
        using var answer = await _store.SendUntilKnownAsync(new KeyRequest(HttpMethod.Delete, key, quorum) { IfMatch = KeyRequest.TagOf(etag) }, cancellationToken).ConfigureAwait(false);
        return answer.HasDeletedIfMet();
    }

    /// <summary>Writes a value in place of whatever is there, several values included, in one order with the key's conditional writes.</summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="quorum">How many replicas must have the value before this returns, if that is more than a majority; null for the cluster's default.</param>
    /// <param name="ttl">How long the value lasts, in whole seconds, one second to ten years; null when it stays.</param>
    /// <param name="cancellationToken">Cancels the wait; the write may still take effect.</param>
    /// <returns>What the key holds now.</returns>
    public async Task<Versioned<T>> OverwriteAsync<T>(
        string key, T value, int? quorum = null, TimeSpan? ttl = null, CancellationToken cancellationToken = default)
    {
        var overwrite = new KeyRequest(HttpMethod.Put, key, quorum) { Body = KeyRequest.BodyOf(value, Json), IsOverwrite = true, TimeToLive = TimeToLive.Of(ttl) };
        using var answer = await _store.SendUntilKnownAsync(overwrite, cancellationToken).ConfigureAwait(false);
        return answer.Overwritten(value);
    }

    private async Task<CreateResult<T>> CreateAsync<T>(KeyRequest create, T value, CancellationToken cancellationToken)
    {
        using var answer = await _store.SendOnceAsync(create with { Body = KeyRequest.BodyOf(value, Json) }, cancellationToken).ConfigureAwait(false);
        return answer.CreatedOrFound(value, Json);
    }

    private async Task<string> PutAsync<T>(KeyRequest put, T value, string clock, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(clock);
        using var answer = await _store.SendOnceAsync(put with { Body = KeyRequest.BodyOf(value, Json, clock) }, cancellationToken).ConfigureAwait(false);
        return answer.ClockAfter(value);
    }
}
