using System.Text.Json;
using DaprDynamo.Backup.Edits;
using DaprDynamo.Backup.Usage;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Proxy;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Reads and writes keys for the portal's pages, through the key API and with the proxy's failover. Every failure, including an invalid
/// key, is thrown as a <see cref="DaprDynamoException"/>.
/// </summary>
/// <param name="nodes">Sends requests to the nodes. It is shared, so this class does not dispose it.</param>
internal sealed class PortalKeys(FailoverHandler nodes)
{
    // Renames and restores copy stored values, which may exceed the default limits. The editor and imports check those limits themselves.
    private readonly DaprDynamoClient _client = new DaprDynamoClient(
        new HttpClient(nodes, disposeHandler: false) { Timeout = Timeout.InfiniteTimeSpan },
        new DaprDynamoClientOptions
        {
            BaseAddress = FailoverHandler.PlaceholderBaseAddress,
            TimeoutMs = (int)nodes.Timeout.TotalMilliseconds,
        }).ExtendLimits();

    /// <summary>The client itself, for imports and exports. Unlike this class, it reports an invalid key as an argument error.</summary>
    public DaprDynamoClient Client => _client;

    public UsageScan CreateUsageScan(UsageOptions options) => new(_client, options);

    /// <summary>Reads a key.</summary>
    public Task<Versioned<JsonElement>> GetAsync(string key, int? quorum, CancellationToken cancellationToken) =>
        WrapArgumentErrorsAsync(() => _client.GetAsync<JsonElement>(key, ReadConsistency.Eventual, quorum, cancellationToken));

    /// <summary>Reads one page of keys with their values.</summary>
    public Task<KeyPageResponse<KeyEntryResponse>> FindAsync(string prefix, ListOptions options, CancellationToken cancellationToken) =>
        WrapArgumentErrorsAsync(() => _client.ReadListResponseAsync(new(prefix), options, cancellationToken));

    /// <summary>Counts the keys whose values match a filter.</summary>
    public Task<long> CountAsync(string prefix, string filter, CancellationToken cancellationToken) =>
        WrapArgumentErrorsAsync(() => _client.CountAsync(new(prefix), new() { Filter = filter }, cancellationToken));

    /// <summary>
    /// Creates a key without using consensus, so concurrent callers may all succeed and create siblings. Returns false if the key already
    /// has a value.
    /// </summary>
    public async Task<bool> CreateAsync(string key, JsonElement value) =>
        (await WrapArgumentErrorsAsync(() => _client.CreateAsync(key, value))).Created;

    /// <summary>Replaces the values that the clock identifies. Concurrently written values remain as siblings.</summary>
    public Task PutAsync(string key, JsonElement value, string clock) =>
        WrapArgumentErrorsAsync(() => _client.PutAsync(key, value, clock, ValueExpiry.Never));

    /// <summary>Starts an action whose writes have no condition.</summary>
    public OperatorWrites BeginWrites() => new(_client);

    /// <summary>Reads a key linearizably.</summary>
    public Task<Versioned<JsonElement>> GetStrongAsync(string key) =>
        WrapArgumentErrorsAsync(() => _client.GetAsync<JsonElement>(key, ReadConsistency.Strong));

    /// <summary>Moves a key's only value and its expiry to a new key, in one transaction.</summary>
    /// <returns>A rejection names the old key if that has changed since it was read, or the new key if that has a value.</returns>
    public Task<TransactionResult> TryMoveAsync(string key, Versioned<JsonElement> read, string newKey) => WrapArgumentErrorsAsync(() =>
    {
        var move = new KeyTransaction();
        move.TryDelete(key, read.ETag!);
        move.Create(newKey, read.Value, ValueExpiry.At(read.ExpiresAt));
        return _client.TransactAsync(move);
    });

    /// <summary>Creates a key atomically: of several concurrent callers, at most one succeeds.</summary>
    public Task<CreateResult<JsonElement>> TryCreateAsync(string key, JsonElement value, ValueExpiry expiry) =>
        WrapArgumentErrorsAsync(() => _client.TryCreateAsync(key, value, expiry));

    /// <summary>Replaces a key's values unless the key has changed since it was read.</summary>
    public Task<ReplaceResult<JsonElement>> TryReplaceAsync(
        string key, JsonElement value, Versioned<JsonElement> read, ValueExpiry expiry) =>
        WrapArgumentErrorsAsync(() => _client.TryReplaceAsync(key, value, read.ETag!, expiry));

    /// <summary>Deletes a key unless it has changed since it was read.</summary>
    public Task<bool> TryDeleteAsync(string key, Versioned<JsonElement> read) =>
        WrapArgumentErrorsAsync(() => _client.TryDeleteAsync(key, read.ETag!));

    private static async Task<T> WrapArgumentErrorsAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (ArgumentException invalid)
        {
            throw new DaprDynamoException(invalid.Message.Split(" (Parameter", 2)[0], cause: invalid);
        }
    }
}
