using System.Runtime.CompilerServices;
using DaprDynamo.Client.Updates;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <summary>
/// The operations of <see cref="DaprDynamoClient"/>. Depend on this interface to replace the store with a fake in tests. Registering a
/// client for dependency injection also registers this interface.
/// </summary>
/// <remarks>
/// Every method has a default implementation, so a fake implements only the methods that the code under test calls, and still compiles and
/// loads when a later release adds methods. The default throws <see cref="NotSupportedException"/>, with two exceptions: <c>GetAsync</c>
/// without a consistency level calls the other overload, and <see cref="BatchAsync"/> calls
/// <see cref="KeyBatch.ExecuteIndividuallyAsync"/>.
/// </remarks>
public interface IDaprDynamoClient
{
    /// <inheritdoc cref="DaprDynamoClient.GetAsync{T}(string, int?, CancellationToken)"/>
    Task<Versioned<T>> GetAsync<T>(string key, int? quorum = null, CancellationToken cancellationToken = default) =>
        GetAsync<T>(key, ReadConsistency.Eventual, quorum, cancellationToken);

    /// <inheritdoc cref="DaprDynamoClient.GetAsync{T}(string, ReadConsistency, int?, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    Task<Versioned<T>> GetAsync<T>(
        string key, ReadConsistency consistency, int? quorum = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.RenewAsync"/>
    Task<Versioned<T>> RenewAsync<T>(string key, TimeSpan ttl, int? quorum = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.CreateAsync{T}(string, T, int?, CancellationToken)"/>
    Task<CreateResult<T>> CreateAsync<T>(string key, T value, int? quorum = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.CreateAsync{T}(string, T, TimeSpan, int?, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    Task<CreateResult<T>> CreateAsync<T>(
        string key, T value, TimeSpan ttl, int? quorum = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.CreateAsync{T}(string, T, ValueExpiry, int?, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    Task<CreateResult<T>> CreateAsync<T>(
        string key, T value, ValueExpiry expiry, int? quorum = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.PutAsync{T}(string, T, string, int?, CancellationToken)"/>
    Task<string> PutAsync<T>(string key, T value, string clock, int? quorum = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.PutAsync{T}(string, T, string, TimeSpan, int?, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    Task<string> PutAsync<T>(
        string key, T value, string clock, TimeSpan ttl, int? quorum = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.PutAsync{T}(string, T, string, ValueExpiry, int?, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    Task<string> PutAsync<T>(
        string key, T value, string clock, ValueExpiry expiry, int? quorum = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.DeleteAsync"/>
    Task<bool> DeleteAsync(string key, string? clock = null, int? quorum = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.TryCreateAsync{T}(string, T, int?, TimeSpan?, CancellationToken)"/>
    Task<CreateResult<T>> TryCreateAsync<T>(
        string key, T value, int? quorum = null, TimeSpan? ttl = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.TryCreateAsync{T}(string, T, ValueExpiry, int?, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    Task<CreateResult<T>> TryCreateAsync<T>(
        string key, T value, ValueExpiry expiry, int? quorum = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.TryReplaceAsync{T}(string, T, string, int?, TimeSpan?, CancellationToken)"/>
    Task<ReplaceResult<T>> TryReplaceAsync<T>(
        string key, T value, string etag, int? quorum = null, TimeSpan? ttl = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.TryReplaceAsync{T}(string, T, string, ValueExpiry, int?, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    Task<ReplaceResult<T>> TryReplaceAsync<T>(
        string key, T value, string etag, ValueExpiry expiry, int? quorum = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.TryDeleteAsync"/>
    Task<bool> TryDeleteAsync(string key, string etag, int? quorum = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.OverwriteAsync{T}(string, T, int?, TimeSpan?, CancellationToken)"/>
    Task<Versioned<T>> OverwriteAsync<T>(
        string key, T value, int? quorum = null, TimeSpan? ttl = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.OverwriteAsync{T}(string, T, ValueExpiry, int?, CancellationToken)"/>
    [OverloadResolutionPriority(-1)]
    Task<Versioned<T>> OverwriteAsync<T>(
        string key, T value, ValueExpiry expiry, int? quorum = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.IncrementAsync"/>
    Task<PatchResult> IncrementAsync(
        string key,
        decimal amount = 1,
        string path = "",
        decimal? min = null,
        decimal? max = null,
        PatchOptions? options = null,
        CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.PatchAsync"/>
    Task<PatchResult> PatchAsync(string key, KeyPatch patch, PatchOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.TryCreateSiblingsAsync"/>
    Task<CreateResult<T>> TryCreateSiblingsAsync<T>(
        string key, IReadOnlyList<SiblingValue<T>> siblings, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.OverwriteSiblingsAsync"/>
    Task<Versioned<T>> OverwriteSiblingsAsync<T>(
        string key, IReadOnlyList<SiblingValue<T>> siblings, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.UpdateAsync{T}(string, Func{IReadOnlyList{T}, T}, int, int?, CancellationToken)"/>
    Task<Versioned<T>> UpdateAsync<T>(
        string key,
        Func<IReadOnlyList<T>, T> resolve,
        int maxTries = KeyUpdate.DefaultMaxTries,
        int? quorum = null,
        CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.UpdateAsync{T}(string, Func{IReadOnlyList{T}, T}, TimeSpan, int, int?, CancellationToken)"/>
    Task<Versioned<T>> UpdateAsync<T>(
        string key,
        Func<IReadOnlyList<T>, T> resolve,
        TimeSpan ttl,
        int maxTries = KeyUpdate.DefaultMaxTries,
        int? quorum = null,
        CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.UpdateAsync{T}(string, Func{IReadOnlyList{T}, T}, ValueExpiry, int, int?, CancellationToken)"/>
    Task<Versioned<T>> UpdateAsync<T>(
        string key,
        Func<IReadOnlyList<T>, T> resolve,
        ValueExpiry expiry,
        int maxTries = KeyUpdate.DefaultMaxTries,
        int? quorum = null,
        CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.MergeAsync{T}(string, Func{IReadOnlyList{T}, T}, int, int?, CancellationToken)"/>
    Task<Versioned<T>> MergeAsync<T>(
        string key,
        Func<IReadOnlyList<T>, T> merge,
        int maxTries = KeyUpdate.DefaultMaxTries,
        int? quorum = null,
        CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.MergeAsync{T}(string, Func{IReadOnlyList{T}, T}, TimeSpan, int, int?, CancellationToken)"/>
    Task<Versioned<T>> MergeAsync<T>(
        string key,
        Func<IReadOnlyList<T>, T> merge,
        TimeSpan ttl,
        int maxTries = KeyUpdate.DefaultMaxTries,
        int? quorum = null,
        CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.MergeAsync{T}(string, Func{IReadOnlyList{T}, T}, ValueExpiry, int, int?, CancellationToken)"/>
    Task<Versioned<T>> MergeAsync<T>(
        string key,
        Func<IReadOnlyList<T>, T> merge,
        ValueExpiry expiry,
        int maxTries = KeyUpdate.DefaultMaxTries,
        int? quorum = null,
        CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.TransactAsync(KeyTransaction, CancellationToken)"/>
    Task<TransactionResult> TransactAsync(KeyTransaction transaction, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.TransactAsync(IEnumerable{string}, Action{KeySnapshot,KeyTransaction}, int, CancellationToken)"/>
    Task<TransactionResult> TransactAsync(
        IEnumerable<string> keys,
        Action<KeySnapshot, KeyTransaction> update,
        int maxTries = KeyUpdate.DefaultMaxTries,
        CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.TransactAsync(IEnumerable{string}, Action{KeySnapshot,KeyTransaction}, int, CancellationToken)"/>
    Task<TransactionResult> TransactAsync(
        IEnumerable<string> keys,
        Func<KeySnapshot, KeyTransaction, Task> update,
        int maxTries = KeyUpdate.DefaultMaxTries,
        CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.BatchAsync"/>
    Task BatchAsync(KeyBatch batch, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(batch);
        return batch.ExecuteIndividuallyAsync(this, cancellationToken);
    }

    /// <inheritdoc cref="DaprDynamoClient.ListAsync(string, string, CancellationToken)"/>
    IAsyncEnumerable<string> ListAsync(string prefix = "", string after = "", CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.ListAsync{T}(string, string, CancellationToken)"/>
    IAsyncEnumerable<KeyValuePair<string, Versioned<T>>> ListAsync<T>(
        string prefix = "", string after = "", CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.ListFolderAsync"/>
    IAsyncEnumerable<FolderEntry> ListFolderAsync(
        string prefix, string delimiter, string after = "", CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.ListPageAsync"/>
    Task<KeyEntryPage<T>> ListPageAsync<T>(
        string prefix = "",
        string after = "",
        int limit = KeyApi.PageLimitDefault,
        bool readsAllReplicas = false,
        CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.DeleteAllAsync"/>
    Task<long> DeleteAllAsync(string prefix, bool isDryRun = false, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.ListRangeAsync(KeyRange, ListOptions, CancellationToken)"/>
    IAsyncEnumerable<string> ListRangeAsync(KeyRange range, ListOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.ListRangeAsync{T}(KeyRange, ListOptions, CancellationToken)"/>
    IAsyncEnumerable<KeyValuePair<string, Versioned<T>>> ListRangeAsync<T>(
        KeyRange range, ListOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.ListRangePageAsync(KeyRange, ListOptions, CancellationToken)"/>
    Task<RangePage<string>> ListRangePageAsync(
        KeyRange range, ListOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.ListRangePageAsync{T}(KeyRange, ListOptions, CancellationToken)"/>
    Task<RangePage<KeyValuePair<string, Versioned<T>>>> ListRangePageAsync<T>(
        KeyRange range, ListOptions? options = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.DeleteRangeAsync"/>
    Task<long> DeleteRangeAsync(KeyRange range, bool isDryRun = false, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.WatchAsync"/>
    IAsyncEnumerable<ChangedKey> WatchAsync(string prefix = "", string? from = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.GetWatchPositionAsync"/>
    Task<string> GetWatchPositionAsync(CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.WaitForChangeAsync"/>
    Task<Versioned<T>> WaitForChangeAsync<T>(string key, string? etag, int? quorum = null, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.AcquireLockAsync"/>
    Task<LockLease> AcquireLockAsync(string name, TimeSpan ttl, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    /// <inheritdoc cref="DaprDynamoClient.TryAcquireLockAsync"/>
    Task<LockLease?> TryAcquireLockAsync(string name, TimeSpan ttl, CancellationToken cancellationToken = default) =>
        throw NotImplemented();

    private NotSupportedException NotImplemented([CallerMemberName] string method = "") =>
        new($"{GetType().Name} does not implement {nameof(IDaprDynamoClient)}.{method}, or not the overload that was called.");
}
