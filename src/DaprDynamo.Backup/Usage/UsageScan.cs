using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Usage;

/// <summary>
/// Measures which folders and keys hold the most data. It lists sizes through the key API, so it needs only the right to read its prefix.
/// The result is not a snapshot. Not thread-safe, and only one run may be in progress.
/// </summary>
public sealed class UsageScan(DaprDynamoClient client, UsageOptions options)
{
    private readonly UsageCounter _counter = new(options);
    private readonly RateLimit _rate = new(options);
    private readonly Queue<string> _prefixes = new(options.ReadablePrefixes.DefaultIfEmpty(options.Prefix));
    private bool _hasReachedCluster;

    // The key after which the next page of the first remaining prefix starts.
    private string _after = "";

    /// <summary>Returns the results so far. Its cost grows with the limits in the options, so do not call it for every page.</summary>
    public UsageReport CreateReport() => _counter.CreateReport();

    /// <summary>Counts the remaining keys. After a failure or a cancellation, another call continues.</summary>
    /// <param name="onProgress">Called after each page, with the number of keys so far.</param>
    /// <exception cref="DaprDynamoException">A request failed permanently, or kept failing until the retry timeout.</exception>
    public async Task RunAsync(Action<long> onProgress, CancellationToken cancellationToken)
    {
        while (_prefixes.Count > 0)
        {
            var (prefix, after) = (_prefixes.Peek(), _after);
            var page = await new RetryWindow(options).RunAsync(
                () => client.ListSizesAsync(prefix, after, _rate.KeysPerRequest(KeyApi.MaxPageLimit), cancellationToken),
                _hasReachedCluster,
                cancellationToken);
            _hasReachedCluster = true;
            await _rate.WaitAsync(page.Keys.Count, cancellationToken);

            // Discard a page that was in flight at the cancellation. A later run may already have requested it again.
            cancellationToken.ThrowIfCancellationRequested();
            foreach (var (key, sizeBytes) in page.Keys.Zip(page.Sizes!))
            {
                _counter.Add(key, sizeBytes);
            }

            _after = page.Next ?? "";
            if (page.Next is null)
            {
                _prefixes.Dequeue();
            }

            onProgress(_counter.KeyCount);
        }

        _counter.Complete();
    }
}
