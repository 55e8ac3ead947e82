using DaprDynamo.Backup.Entries;
using DaprDynamo.Client;

namespace DaprDynamo.Backup.Transfer;

/// <summary>
/// Decides which values have expired, by the time of the cluster that is to hold them. With this machine's clock, which may be wrong, a
/// transfer would skip or delete live values. Thread-safe.
/// </summary>
/// <param name="client">Must be a <see cref="DaprDynamoClient"/> if any value has an expiry.</param>
internal sealed class ClusterTime(IDaprDynamoClient client, TransferOptions options)
{
    private const string UnknownReason =
        "The cluster time is unknown, so it cannot be decided which values have expired. Check the nodes' clocks, and any proxy.";

    private volatile bool _hasReachedCluster;

    /// <summary>Returns an entry's values that have not expired. It sends a request only if no recent response had the time.</summary>
    /// <exception cref="DaprDynamoException">The time could not be read until the retry timeout.</exception>
    internal async ValueTask<List<EntryValue>> FindLiveValuesAsync(Entry entry, CancellationToken cancellationToken) =>
        entry.Values.Any(static value => value.ExpiresAt is not null)
            ? entry.ValuesAt(await ReadAsync(entry.Key, cancellationToken))
            : [.. entry.Values];

    private async ValueTask<DateTimeOffset> ReadAsync(string key, CancellationToken cancellationToken)
    {
        var retries = new RetryWindow(options);
        while (true)
        {
            var timeMs = await retries.RunAsync(
                async () => await ((DaprDynamoClient)client).KeyConnection.ReadClusterTimeMsAsync(key, cancellationToken),
                _hasReachedCluster,
                cancellationToken);
            _hasReachedCluster = true;
            if (timeMs is not null)
            {
                return DateTimeOffset.FromUnixTimeMilliseconds(timeMs.Value);
            }

            if (retries.IsClosed)
            {
                throw new DaprDynamoUnavailableException(UnknownReason) { WasNeverSent = true };
            }

            await retries.WaitAsync(UnknownReason, cancellationToken);
        }
    }
}
