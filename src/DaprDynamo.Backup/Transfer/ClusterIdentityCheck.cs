using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Transfer;

/// <summary>
/// Detects that another cluster has taken over the address during a restore. The client follows such a change, so the remaining writes
/// would succeed although the earlier ones are gone. The ID comes from a listing, which the portal also serves. Thread-safe.
/// </summary>
internal sealed class ClusterIdentityCheck(IDaprDynamoClient client, TransferOptions options)
{
    // Limits how long a restore keeps writing to the wrong cluster. The check after the last write is the one that decides.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private string? _listedKey;
    private long _checkedAt;
    private string? _clusterId;

    /// <summary>Learns the cluster's ID in the first call, and compares it periodically in later calls.</summary>
    /// <param name="key">A key that is about to be written. The listing stays within it, because a token may cover no other prefix.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <inheritdoc cref="CheckAsync" path="/exception"/>
    internal Task CheckIfDueAsync(string key, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (_listedKey is not null && options.Time.GetElapsedTime(_checkedAt) < Interval)
            {
                return Task.CompletedTask;
            }

            _listedKey ??= key;
            _checkedAt = options.Time.GetTimestamp();
        }

        return CheckAsync(cancellationToken);
    }

    /// <summary>Compares the cluster's ID with the first one. It does nothing if no key has been written.</summary>
    /// <exception cref="DaprDynamoException">The ID differs, or could not be read until the retry timeout.</exception>
    internal async Task CheckAsync(CancellationToken cancellationToken)
    {
        if (_listedKey is null || await ReadClusterIdAsync(_listedKey, cancellationToken) is not { } clusterId)
        {
            return;
        }

        var first = Interlocked.CompareExchange(ref _clusterId, clusterId, comparand: null) ?? clusterId;
        if (first != clusterId)
        {
            throw new DaprDynamoException("Another cluster has taken over the address, and lacks the keys that were written before.");
        }
    }

    /// <param name="key">A key, or a prefix, that the caller may list.</param>
    /// <returns>Null if the caller may not list, or the key is invalid. The write of such a key reports the error.</returns>
    internal async Task<string?> ReadClusterIdAsync(string key, CancellationToken cancellationToken)
    {
        try
        {
            var page = await new RetryWindow(options).RunAsync(
                () => client.ListPageAsync<RawJson>(key, after: key, limit: 1, readsAllReplicas: true, cancellationToken),
                hasReachedCluster: _clusterId is not null,
                cancellationToken);
            return page.Coverage?.ClusterId;
        }
        catch (DaprDynamoException failure) when (_clusterId is null && IsListingRejected(failure))
        {
            return null;
        }
    }

    private static bool IsListingRejected(DaprDynamoException failure) =>
        failure.Status is HttpStatusCode.BadRequest or HttpStatusCode.Forbidden;
}
