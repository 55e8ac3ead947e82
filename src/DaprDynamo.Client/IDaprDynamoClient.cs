using System.Linq.Expressions;
using DaprDynamo.Client.Updates;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <summary>
/// The operations of <see cref="DaprDynamoClient"/>. Depend on this interface to replace the store with a mock in tests. Registering a
/// client for dependency injection also registers this interface.
/// </summary>
public interface IDaprDynamoClient
{
    /// <inheritdoc cref="DaprDynamoClient.GetAsync"/>
    Task<Versioned<T>> GetAsync<T>(
        string key,
        ReadConsistency consistency = ReadConsistency.Eventual,
        int? quorum = null,
        CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.RenewAsync"/>
    Task<Versioned<T>> RenewAsync<T>(string key, TimeSpan ttl, int? quorum = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.CreateAsync"/>
    Task<CreateResult<T>> CreateAsync<T>(
        string key, T value, ValueExpiry? ttl = null, int? quorum = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.PutAsync"/>
    Task<string> PutAsync<T>(
        string key, T value, string clock, ValueExpiry? ttl = null, int? quorum = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.DeleteAsync"/>
    Task<bool> DeleteAsync(string key, string? clock = null, int? quorum = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.TryCreateAsync"/>
    Task<CreateResult<T>> TryCreateAsync<T>(
        string key, T value, ValueExpiry? ttl = null, int? quorum = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.TryReplaceAsync"/>
    Task<ReplaceResult<T>> TryReplaceAsync<T>(
        string key, T value, string etag, ValueExpiry? ttl = null, int? quorum = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.TryDeleteAsync"/>
    Task<bool> TryDeleteAsync(string key, string etag, int? quorum = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.OverwriteAsync"/>
    Task<Versioned<T>> OverwriteAsync<T>(
        string key, T value, ValueExpiry? ttl = null, int? quorum = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.IncrementAsync"/>
    Task<PatchResult> IncrementAsync(
        string key,
        decimal amount = 1,
        string path = "",
        decimal? min = null,
        decimal? max = null,
        PatchOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.PatchAsync"/>
    Task<PatchResult> PatchAsync(string key, KeyPatch patch, PatchOptions? options = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.TryCreateSiblingsAsync"/>
    Task<CreateResult<T>> TryCreateSiblingsAsync<T>(
        string key, IReadOnlyList<SiblingValue<T>> siblings, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.OverwriteSiblingsAsync"/>
    Task<Versioned<T>> OverwriteSiblingsAsync<T>(
        string key, IReadOnlyList<SiblingValue<T>> siblings, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.UpdateAsync"/>
    Task<Versioned<T>> UpdateAsync<T>(
        string key,
        Func<IReadOnlyList<T>, T> resolve,
        ValueExpiry? ttl = null,
        int maxTries = KeyUpdate.DefaultMaxTries,
        int? quorum = null,
        CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.MergeAsync"/>
    Task<Versioned<T>> MergeAsync<T>(
        string key,
        Func<IReadOnlyList<T>, T> merge,
        ValueExpiry? ttl = null,
        int maxTries = KeyUpdate.DefaultMaxTries,
        int? quorum = null,
        CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.TransactAsync(KeyTransaction, CancellationToken)"/>
    Task<TransactionResult> TransactAsync(KeyTransaction transaction, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.TransactAsync(IEnumerable{string}, Action{KeySnapshot,KeyTransaction}, int, CancellationToken)"/>
    Task<TransactionResult> TransactAsync(
        IEnumerable<string> keys,
        Action<KeySnapshot, KeyTransaction> update,
        int maxTries = KeyUpdate.DefaultMaxTries,
        CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.TransactAsync(IEnumerable{string}, Action{KeySnapshot,KeyTransaction}, int, CancellationToken)"/>
    Task<TransactionResult> TransactAsync(
        IEnumerable<string> keys,
        Func<KeySnapshot, KeyTransaction, Task> update,
        int maxTries = KeyUpdate.DefaultMaxTries,
        CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.BatchAsync"/>
    Task BatchAsync(KeyBatch batch, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.ListAsync(string, string, CancellationToken)"/>
    IAsyncEnumerable<string> ListAsync(string prefix = "", string after = "", CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.ListAsync{T}(string, string, CancellationToken)"/>
    IAsyncEnumerable<KeyValuePair<string, Versioned<T>>> ListAsync<T>(
        string prefix = "", string after = "", CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.ListFolderAsync"/>
    IAsyncEnumerable<FolderEntry> ListFolderAsync(
        string prefix, string delimiter, string after = "", CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.ListPageAsync"/>
    Task<KeyEntryPage<T>> ListPageAsync<T>(
        string prefix = "",
        string after = "",
        int limit = KeyApi.PageLimitDefault,
        bool readsAllReplicas = false,
        CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.DeleteAllAsync"/>
    Task<long> DeleteAllAsync(string prefix, bool isDryRun = false, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.ListRangeAsync(KeyRange, ListOptions, CancellationToken)"/>
    IAsyncEnumerable<string> ListRangeAsync(KeyRange range, ListOptions? options = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.ListRangeAsync{T}(KeyRange, ListOptions, CancellationToken)"/>
    IAsyncEnumerable<KeyValuePair<string, Versioned<T>>> ListRangeAsync<T>(
        KeyRange range, ListOptions? options = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.ListRangePageAsync(KeyRange, ListOptions, CancellationToken)"/>
    Task<RangePage<string>> ListRangePageAsync(
        KeyRange range, ListOptions? options = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.ListRangePageAsync{T}(KeyRange, ListOptions, CancellationToken)"/>
    Task<RangePage<KeyValuePair<string, Versioned<T>>>> ListRangePageAsync<T>(
        KeyRange range, ListOptions? options = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.FindAsync"/>
    IAsyncEnumerable<KeyValuePair<string, Versioned<T>>> FindAsync<T>(
        KeyRange range, Expression<Func<T, bool>> predicate, ListOptions? options = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.FindPageAsync"/>
    Task<RangePage<KeyValuePair<string, Versioned<T>>>> FindPageAsync<T>(
        KeyRange range, Expression<Func<T, bool>> predicate, ListOptions? options = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.CountAsync{T}"/>
    Task<long> CountAsync<T>(
        KeyRange range, Expression<Func<T, bool>> predicate, ListOptions? options = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.CountAsync(KeyRange, ListOptions, CancellationToken)"/>
    Task<long> CountAsync(KeyRange range, ListOptions? options = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.DeleteRangeAsync"/>
    Task<long> DeleteRangeAsync(KeyRange range, bool isDryRun = false, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.FollowAsync"/>
    IAsyncEnumerable<FollowItem<T>> FollowAsync<T>(string prefix = "", CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.WatchAsync"/>
    IAsyncEnumerable<ChangedKey> WatchAsync(string prefix = "", string? from = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.GetWatchPositionAsync"/>
    Task<string> GetWatchPositionAsync(CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.WaitForChangeAsync"/>
    Task<Versioned<T>> WaitForChangeAsync<T>(string key, string? etag, int? quorum = null, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.AcquireLockAsync"/>
    Task<LockLease> AcquireLockAsync(string name, TimeSpan ttl, CancellationToken cancellationToken = default);

    /// <inheritdoc cref="DaprDynamoClient.TryAcquireLockAsync"/>
    Task<LockLease?> TryAcquireLockAsync(string name, TimeSpan ttl, CancellationToken cancellationToken = default);
}
