using System.Runtime.CompilerServices;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Transfer;

/// <summary>
/// Streams a cluster's keys with their values, in the order of the keys' bytes. It requests one page of a listing at a time, so its memory
/// does not grow with the number of keys. Pages are independent, so a failed one is simply requested again, possibly from another node.
/// The entries are not a snapshot: each key is read at a different moment. Use an instance for one reading only.
/// </summary>
public sealed class EntrySource(IDaprDynamoClient client, SourceOptions options)
{
    private readonly RateLimit _rate = new(options);
    private readonly List<string> _warnings = [];
    private bool _hasReachedCluster;
    private string? _clusterId;

    /// <summary>Why acknowledged writes may be missing, as sentences. Only <see cref="ReadScope.ReachableReplicas"/> causes any.</summary>
    public IReadOnlyList<string> Warnings => _warnings;

    /// <summary>Reads the entries.</summary>
    /// <exception cref="DegradedClusterException">Not every replica could be read, or hints remained, until the retry timeout.</exception>
    /// <exception cref="DaprDynamoException">A request failed permanently, or kept failing until the retry timeout.</exception>
    public async IAsyncEnumerable<Entry> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        for (var after = ""; after is not null;)
        {
            var page = await ReadPageAsync(after, cancellationToken);
            await _rate.WaitAsync(page.Entries.Count, cancellationToken);
            foreach (var (key, siblings) in page.Entries)
            {
                yield return new Entry(key, [.. siblings.Select(static sibling => new EntryValue(sibling.Value, sibling.ExpiresAt))]);
            }

            after = page.Next;
        }
    }

    private async Task<KeyEntryPage<RawJson>> ReadPageAsync(string after, CancellationToken cancellationToken)
    {
        var readsAllReplicas = options.Scope != ReadScope.Quorum;
        var retries = new RetryWindow(options);
        while (true)
        {
            KeyEntryPage<RawJson> page;
            try
            {
                page = await client.ListPageAsync<RawJson>(
                    options.Prefix, after, _rate.KeysPerRequest(KeyApi.MaxPageLimit), readsAllReplicas, cancellationToken);
            }
            catch (DaprDynamoException failure) when (RetryWindow.IsTransient(failure, _hasReachedCluster) && !retries.IsClosed)
            {
                await retries.WaitAsync(failure.Message, cancellationToken);
                continue;
            }

            _hasReachedCluster = true;
            RequireSameCluster(page.Coverage?.ClusterId);
            var gaps = readsAllReplicas ? CoverageGap.Of(page.Coverage, isFirstPage: after.Length == 0) : [];
            if (gaps.Count == 0)
            {
                return page;
            }

            List<string> reasons = [.. gaps.Select(static gap => gap.Description)];
            if (IsWorthWaitingFor(gaps) && !retries.IsClosed)
            {
                await retries.WaitAsync(string.Join(' ', reasons), cancellationToken);
                continue;
            }

            if (options.Scope == ReadScope.AllReplicas)
            {
                throw new DegradedClusterException(string.Join(' ', reasons));
            }

            _warnings.AddRange([.. reasons.Except(_warnings, StringComparer.Ordinal)]);
            return page;
        }
    }

    /// <summary>
    /// Throws if a page comes from another cluster than the earlier ones. A cluster that was erased and started again during a retry would
    /// otherwise end the listing early, and the result would look complete.
    /// </summary>
    private void RequireSameCluster(string? clusterId)
    {
        _clusterId ??= clusterId;
        if (clusterId is not null && clusterId != _clusterId)
        {
            throw new DaprDynamoException("Another cluster has taken over the address while the keys were being read.");
        }
    }

    /// <summary>
    /// Returns whether to wait for the gaps to close. A caller that accepts a degraded cluster does not wait for nodes, and waits for hints
    /// only if every node responds, because a hint cannot be delivered to a node that is down.
    /// </summary>
    private bool IsWorthWaitingFor(List<CoverageGap> gaps) => options.Scope == ReadScope.AllReplicas
        ? gaps.TrueForAll(static gap => gap.Kind != CoverageGapKind.OlderRelease)
        : gaps.TrueForAll(static gap => gap.Kind == CoverageGapKind.PendingHints);
}
