using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <content>Listing and deleting by prefix or range.</content>
public sealed partial class DaprDynamoClient
{
    /// <summary>
    /// Lists the keys that have a value, in the order of their UTF-8 bytes. Pages are fetched as you enumerate. The list is not a snapshot:
    /// keys that are created or deleted concurrently may or may not appear. All other keys appear exactly once.
    /// </summary>
    /// <example>
    /// <code>
    /// await foreach (var key in client.ListAsync("orders/"))
    /// {
    ///     Console.WriteLine(key);
    /// }
    /// </code>
    /// </example>
    /// <param name="prefix">The prefix of the keys; empty for all keys.</param>
    /// <param name="after">The key after which the list starts; empty to start with the first key.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    public IAsyncEnumerable<string> ListAsync(string prefix = "", string after = "", CancellationToken cancellationToken = default)
    {
        KeyAddress.ValidateAndCountUtf8Bytes(prefix);
        KeyAddress.ValidateAndCountUtf8Bytes(after);
        return ListRangeAsync(new(prefix), new() { After = after }, cancellationToken);
    }

    /// <summary>
    /// Lists keys with their values, like <see cref="ListAsync(string, string, CancellationToken)"/>. Each key is read independently, with
    /// eventual consistency.
    /// </summary>
    /// <example>
    /// <code>
    /// await foreach (var (key, cart) in client.ListAsync&lt;Cart&gt;("carts/"))
    /// {
    ///     Console.WriteLine($"{key} has {cart.Value.Items} items");
    /// }
    /// </code>
    /// </example>
    /// <param name="prefix">The prefix of the keys; empty for all keys.</param>
    /// <param name="after">The key after which the list starts; empty to start with the first key.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    public IAsyncEnumerable<KeyValuePair<string, Versioned<T>>> ListAsync<T>(
        string prefix = "", string after = "", CancellationToken cancellationToken = default)
    {
        KeyAddress.ValidateAndCountUtf8Bytes(prefix);
        KeyAddress.ValidateAndCountUtf8Bytes(after);
        return ListRangeAsync<T>(new(prefix), new() { After = after }, cancellationToken);
    }

    /// <summary>
    /// Lists the keys of a range that have a value, in either direction. Pages are fetched as you enumerate. The list is not a snapshot:
    /// keys that are created or deleted concurrently may or may not appear. All other keys appear exactly once.
    /// </summary>
    /// <param name="range">The keys to list.</param>
    /// <param name="options">The direction, limit, position and consistency; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    /// <exception cref="ArgumentException">A bound is empty, the bounds are inverted, or the limit is below 1.</exception>
    /// <exception cref="DaprDynamoException">A request failed.</exception>
    public IAsyncEnumerable<string> ListRangeAsync(
        KeyRange range, ListOptions? options = null, CancellationToken cancellationToken = default) =>
        new RangeReader(_keyConnection, range, options).ReadKeysAsync(cancellationToken);

    /// <summary>
    /// Lists keys with their values, ETags and expiries, like <see cref="ListRangeAsync(KeyRange, ListOptions, CancellationToken)"/>.
    /// </summary>
    /// <example>
    /// <code>
    /// var newest = new ListOptions { IsReversed = true, Limit = 20 };
    /// await foreach (var (key, order) in client.ListRangeAsync&lt;Order&gt;(new KeyRange("orders/ann/"), newest))
    /// {
    ///     Console.WriteLine($"{key}: {order.Value.Total}");
    /// }
    /// </code>
    /// </example>
    /// <param name="range">The keys to list.</param>
    /// <param name="options">The direction, limit, position and consistency; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    /// <exception cref="ArgumentException">A bound is empty, the bounds are inverted, or the limit is below 1.</exception>
    /// <exception cref="DaprDynamoException">A request failed.</exception>
    public IAsyncEnumerable<KeyValuePair<string, Versioned<T>>> ListRangeAsync<T>(
        KeyRange range, ListOptions? options = null, CancellationToken cancellationToken = default) =>
        new RangeReader(_keyConnection, range, options).ReadValuesAsync<T>(Json, cancellationToken);

    /// <summary>
    /// Reads one page of a range's keys. For the next page, set <see cref="ListOptions.After"/> to <see cref="RangePage{T}.Next"/>.
    /// </summary>
    /// <param name="range">The keys to list.</param>
    /// <param name="options">The direction, limit, position and consistency; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    /// <exception cref="ArgumentException">A bound is empty, the bounds are inverted, or the limit is below 1.</exception>
    /// <exception cref="DaprDynamoException">A request failed.</exception>
    public Task<RangePage<string>> ListRangePageAsync(
        KeyRange range, ListOptions? options = null, CancellationToken cancellationToken = default) =>
        new RangeReader(_keyConnection, range, options).ReadKeyPageAsync(cancellationToken);

    /// <summary>
    /// Reads one page of keys with their values, ETags and expiries, like
    /// <see cref="ListRangePageAsync(KeyRange, ListOptions, CancellationToken)"/>.
    /// </summary>
    /// <param name="range">The keys to list.</param>
    /// <param name="options">The direction, limit, position and consistency; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    /// <exception cref="ArgumentException">A bound is empty, the bounds are inverted, or the limit is below 1.</exception>
    /// <exception cref="DaprDynamoException">A request failed.</exception>
    public Task<RangePage<KeyValuePair<string, Versioned<T>>>> ListRangePageAsync<T>(
        KeyRange range, ListOptions? options = null, CancellationToken cancellationToken = default) =>
        new RangeReader(_keyConnection, range, options).ReadValuePageAsync<T>(Json, cancellationToken);

    /// <summary>
    /// Lists a folder's keys and subfolders, in the order of their UTF-8 bytes. Keys that contain the delimiter after the prefix are
    /// grouped into subfolders. The cost depends on the number of entries, and not on the number of keys in the subfolders.
    /// </summary>
    /// <example>
    /// <code>
    /// await foreach (var entry in client.ListFolderAsync("orders/", "/"))
    /// {
    ///     Console.WriteLine(entry.IsFolder ? $"folder {entry.Name}" : entry.Name);
    /// }
    /// </code>
    /// </example>
    /// <param name="prefix">The folder, normally with the delimiter at its end; empty for the top level.</param>
    /// <param name="delimiter">The text that ends a folder's name, such as <c>/</c>, or <c>||</c> for Dapr state.</param>
    /// <param name="after">The entry after which the list starts; empty to start with the first entry.</param>
    /// <param name="cancellationToken">Cancels the enumeration.</param>
    /// <exception cref="ArgumentException"><paramref name="delimiter"/> is null or empty.</exception>
    /// <exception cref="DaprDynamoException">A request failed.</exception>
    public IAsyncEnumerable<FolderEntry> ListFolderAsync(
        string prefix, string delimiter, string after = "", CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(delimiter);
        KeyAddress.ValidateAndCountUtf8Bytes(prefix);
        KeyAddress.ValidateAndCountUtf8Bytes(delimiter);
        KeyAddress.ValidateAndCountUtf8Bytes(after);
        return new RangeReader(_keyConnection, new(prefix), new() { After = after }).ReadFolderAsync(delimiter, cancellationToken);
    }

    /// <summary>
    /// Reads one page of keys with their values and each value's expiry. Use it to copy data. To show pages to a user, use
    /// <see cref="ListRangePageAsync{T}"/>.
    /// </summary>
    /// <param name="prefix">The prefix of the keys; empty for all keys.</param>
    /// <param name="after">The <see cref="KeyEntryPage{T}.Next"/> of the previous page; empty for the first page.</param>
    /// <param name="limit">The maximum number of keys, from 1 to 1,000.</param>
    /// <param name="readsAllReplicas">
    /// True to read every replica instead of a quorum. Replicas that do not respond are then reported in
    /// <see cref="KeyEntryPage{T}.Coverage"/> instead of failing the request, so the caller must check it.
    /// </param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="limit"/> is not from 1 to 1,000.</exception>
    public Task<KeyEntryPage<T>> ListPageAsync<T>(
        string prefix = "",
        string after = "",
        int limit = KeyApi.PageLimitDefault,
        bool readsAllReplicas = false,
        CancellationToken cancellationToken = default) =>
        ListEntriesAsync<T>(prefix, after, limit, readsAllReplicas, filter: "", cancellationToken);

    /// <inheritdoc cref="RangeReader.ReadResponseAsync"/>
    internal Task<KeyPageResponse<KeyEntryResponse>> ReadListResponseAsync(
        KeyRange range, ListOptions options, CancellationToken cancellationToken) =>
        new RangeReader(_keyConnection, range, options).ReadResponseAsync(cancellationToken);

    /// <summary>Like <see cref="ListPageAsync"/>, with a filter that is empty for all keys.</summary>
    internal Task<KeyEntryPage<T>> ListEntriesAsync<T>(
        string prefix, string after, int limit, bool readsAllReplicas, string filter, CancellationToken cancellationToken)
    {
        KeyAddress.ValidateAndCountUtf8Bytes(prefix);
        KeyAddress.ValidateAndCountUtf8Bytes(after);
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, KeyApi.MaxPageLimit);
        var listing = new PrefixOperations(_keyConnection);
        return Telemetry.ObserveAsync(
            "List", prefix, () => listing.ReadEntryPageAsync<T>(prefix, after, limit, readsAllReplicas, filter, Json, cancellationToken));
    }

    /// <summary>
    /// Deletes all keys with a prefix, using as many requests as necessary. The operation is not atomic: after a failure, some keys may
    /// already be deleted, and repeating the call deletes the rest. Keys that are created concurrently may remain. Each key is deleted as
    /// by <see cref="DeleteAsync"/> without a clock, so a concurrent patch or update does not bring its old value back.
    /// </summary>
    /// <example>
    /// <code>
    /// var old = await client.DeleteAllAsync("sessions/2024/");
    /// Console.WriteLine($"Deleted {old} sessions.");
    /// </code>
    /// </example>
    /// <param name="prefix">The prefix of the keys. It must not be empty.</param>
    /// <param name="isDryRun">True to count the keys without deleting them.</param>
    /// <param name="cancellationToken">Cancels the operation. Keys that were already deleted are not restored.</param>
    /// <returns>The number of keys that were deleted or, in a dry run, counted.</returns>
    /// <exception cref="ArgumentException"><paramref name="prefix"/> is null or empty, or contains an unpaired surrogate.</exception>
    public Task<long> DeleteAllAsync(string prefix, bool isDryRun = false, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(prefix);
        KeyAddress.ValidateAndCountUtf8Bytes(prefix);
        return DeleteKeysAsync(new(prefix), isDryRun, cancellationToken);
    }

    /// <summary>Deletes the keys of a range, like <see cref="DeleteAllAsync"/>.</summary>
    /// <example>
    /// <code>
    /// await client.DeleteRangeAsync(new KeyRange("readings/") { End = "readings/2030" });
    /// </code>
    /// </example>
    /// <param name="range">The keys. It needs a prefix and a bound, so that an unset variable cannot delete the whole prefix.</param>
    /// <param name="isDryRun">True to count the keys without deleting them.</param>
    /// <param name="cancellationToken">Cancels the operation. Keys that were already deleted are not restored.</param>
    /// <returns>The number of keys that were deleted or, in a dry run, counted.</returns>
    /// <exception cref="ArgumentException">The range has no prefix or no bound, or its bounds are empty or inverted.</exception>
    /// <exception cref="DaprDynamoRequestException">A bound does not begin with the prefix.</exception>
    /// <exception cref="DaprDynamoException">A request failed.</exception>
    public Task<long> DeleteRangeAsync(KeyRange range, bool isDryRun = false, CancellationToken cancellationToken = default)
    {
        KeyRange.Validate(range);
        if (range.Prefix.Length == 0 || !range.HasBounds)
        {
            throw new ArgumentException("The range needs a prefix and a bound. For a whole prefix, use DeleteAllAsync.", nameof(range));
        }

        return DeleteKeysAsync(range, isDryRun, cancellationToken);
    }

    /// <inheritdoc cref="PrefixOperations.ReadBackupChangesAsync"/>
    internal Task<BackupChangesResponse> ReadBackupChangesAsync(
        string prefix, string from, string upTo, bool mayPause, CancellationToken cancellationToken) =>
        new PrefixOperations(_keyConnection).ReadBackupChangesAsync(prefix, from, upTo, mayPause, cancellationToken);

    /// <inheritdoc cref="PrefixOperations.ReadSizePageAsync"/>
    internal Task<KeyNamePageResponse> ListSizesAsync(string prefix, string after, int limit, CancellationToken cancellationToken)
    {
        KeyAddress.ValidateAndCountUtf8Bytes(prefix);
        return new PrefixOperations(_keyConnection).ReadSizePageAsync(prefix, after, limit, cancellationToken);
    }

    private Task<long> DeleteKeysAsync(KeyRange range, bool isDryRun, CancellationToken cancellationToken) => Telemetry.ObserveAsync(
        "DeleteAll",
        range.Prefix,
        () => new PrefixOperations(_keyConnection).DeleteAsync(range, quorum: null, isDryRun, cancellationToken));
}
