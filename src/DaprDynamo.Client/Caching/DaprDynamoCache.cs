using System.Buffers;
using System.Net;
using System.Net.Http.Headers;
using DaprDynamo.Client.Http;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;
using Microsoft.Extensions.Caching.Distributed;

namespace DaprDynamo.Client.Caching;

/// <summary>
/// A distributed cache that stores its entries in the cluster. Each call sends one request, which <see cref="KeyConnection"/> retries if
/// its outcome is unknown.
/// </summary>
/// <remarks>
/// Entries are written with linearizable overwrites. An unconditional write would need no majority, but it would either need the clock from
/// a preceding read or add a sibling each time. With three replicas, the cache survives the loss of one node. If two are down, entries can
/// still be read and refreshed, but not written or removed.
/// </remarks>
internal sealed class DaprDynamoCache(DaprDynamoClient client, string keyPrefix, TimeProvider time) : IBufferDistributedCache, IDisposable
{
    private readonly CacheConnection _connection = new(client.KeyConnection, CacheKeys.StoreKeyOf(keyPrefix, "outage-probe"), time);

    public byte[]? Get(string key) => BlockingCall.Run(() => GetAsync(key));

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        await CallAsync("CacheGet", CreateSlidingRead(key), ToData, token).ConfigureAwait(false);

    public bool TryGet(string key, IBufferWriter<byte> destination) => BlockingCall.Run(() => TryGetAsync(key, destination).AsTask());

    public async ValueTask<bool> TryGetAsync(string key, IBufferWriter<byte> destination, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        var data = await GetAsync(key, token).ConfigureAwait(false);
        destination.Write(data);
        return data is not null;
    }

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        BlockingCall.Run(() => SetAsync(key, value, options));

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        return SetAsync(key, new ReadOnlySequence<byte>(value), options, token).AsTask();
    }

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) =>
        BlockingCall.Run(() => SetAsync(key, value, options).AsTask());

    public async ValueTask SetAsync(
        string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (value.Length > KeyApi.MaxValueSizeBytes)
        {
            throw new ArgumentException(
                $"The cache entry has {value.Length} bytes, which exceeds the limit of {KeyApi.MaxValueSizeBytes}.", nameof(value));
        }

        var lifetime = EntryLifetime.Of(options, time.GetUtcNow());
        var overwrite = KeyRequest.Overwrite(
            StoreKeyOf(key), CacheEntryJson.Serialize(value, lifetime), quorum: null, lifetime.TimeToLive);
        await CallAsync("CacheSet", overwrite, ToWasCreated, token).ConfigureAwait(false);
    }

    public void Refresh(string key) => BlockingCall.Run(() => RefreshAsync(key));

    public async Task RefreshAsync(string key, CancellationToken token = default)
    {
        // With If-None-Match: *, the node extends the expiry and responds with 304, so the value is not transferred.
        var refresh = CreateSlidingRead(key) with { IfNoneMatch = EntityTagHeaderValue.Any };
        await CallAsync("CacheRefresh", refresh, ToWasRefreshed, token).ConfigureAwait(false);
    }

    public void Remove(string key) => BlockingCall.Run(() => RemoveAsync(key));

    // Remove the entry with a conditional delete. Like the overwrites that set entries, it is linearizable, so it removes every write that
    // completed earlier, whichever nodes handled that write.
    public async Task RemoveAsync(string key, CancellationToken token = default)
    {
        var delete = KeyRequest.DeleteIfMatch(StoreKeyOf(key), EntityTagHeaderValue.Any, quorum: null);
        await CallAsync("CacheRemove", delete, KeyResults.ToConditionalDeleteResult, token).ConfigureAwait(false);
    }

    public void Dispose() => _connection.Dispose();

    private static bool ToWasCreated(KeyResponse response) => response.Status switch
    {
        HttpStatusCode.Created => true,
        HttpStatusCode.OK => false,
        _ => throw response.ToException(),
    };

    private static bool ToWasRefreshed(KeyResponse response)
    {
        response.ThrowIfTtlRenewalSkipped();
        return response switch
        {
            { Status: HttpStatusCode.NotModified } => true,
            { IsNotFound: true } => false,
            _ => throw response.ToException(),
        };
    }

    private byte[]? ToData(KeyResponse response) => response switch
    {
        { Status: HttpStatusCode.OK } => CacheEntryJson.ReadData(response.ReadRawValues(), time.GetUtcNow()),
        { IsNotFound: true } => null,
        _ => throw response.ToException(),
    };

    private Task<T> CallAsync<T>(string operation, KeyRequest request, Func<KeyResponse, T> toResult, CancellationToken token) =>
        client.KeyConnection.Telemetry.ObserveAsync(operation, request.Key, async () =>
        {
            using var response = await _connection.SendAsync(request, token).ConfigureAwait(false);
            return toResult(response);
        });

    /// <summary>Creates a read that also extends the entry's expiry by the sliding expiration that is stored in the entry.</summary>
    private KeyRequest CreateSlidingRead(string key) =>
        new(HttpMethod.Get, StoreKeyOf(key), Quorum: null) { TimeToLive = CacheEntryJson.SlidingSecondsPointer };

    private string StoreKeyOf(string key) => CacheKeys.StoreKeyOf(keyPrefix, key);
}
