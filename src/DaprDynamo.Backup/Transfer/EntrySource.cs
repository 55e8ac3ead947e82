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
    // How often a degraded reading tries a key that no replica could read. The replicas may only have been overloaded.
    private const int MaxAttemptsPerUnreadKey = 5;

    // On a cluster that is always busy, a reading still continues at a quarter of its speed.
    private const int BusyPauseFactor = 3;

    private static readonly TimeSpan MaxBusyPause = TimeSpan.FromSeconds(2);

    private readonly RateLimit _rate = new(options);
    private readonly List<string> _warnings = [];
    private string? _firstSkippedKey;
    private long _skippedKeyCount;
    private long _lostRecordCount;

    /// <summary>Reads a page, with the arguments of <see cref="IDaprDynamoClient.ListPageAsync"/>. An export can add a filter.</summary>
    public Func<string, string, int, bool, CancellationToken, Task<KeyEntryPage<RawJson>>> ListPageAsync { get; init; } =
        client.ListPageAsync<RawJson>;

    /// <summary>
    /// The ID of the cluster that every page must come from. Unless it is set in advance, the first page sets it. It stays null for a
    /// quorum reading.
    /// </summary>
    public string? ClusterId { get; internal set; }

    /// <summary>Why acknowledged writes may be missing, as sentences. Only <see cref="ReadScope.ReachableReplicas"/> causes any.</summary>
    public IReadOnlyList<string> Warnings
    {
        get
        {
            var lost = _lostRecordCount > 0 ? CoverageGap.DescribeLostRecords(_lostRecordCount) : null;
            var skipped = _firstSkippedKey is null ? null : CoverageGap.DescribeUnreadKeys(_firstSkippedKey, _skippedKeyCount);
            return [.. _warnings.Append(lost).Append(skipped).OfType<string>()];
        }
    }

    /// <summary>Whether any request has succeeded, so that a failed connection is worth a retry.</summary>
    internal bool HasReachedCluster { get; set; }

    /// <summary>Reads the entries.</summary>
    /// <exception cref="DegradedClusterException">Not every replica could be read, or hints remained, until the retry timeout.</exception>
    /// <exception cref="DaprDynamoException">A request failed permanently, or kept failing until the retry timeout.</exception>
    public IAsyncEnumerable<Entry> ReadAsync(CancellationToken cancellationToken = default) =>
        ReadPagesAsync(cancellationToken).SelectMany(static page => page.Entries);

    /// <summary>Reads the pages. Each is requested only after the caller has asked for it.</summary>
    /// <inheritdoc cref="ReadAsync" path="/exception"/>
    internal async IAsyncEnumerable<EntryPage> ReadPagesAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var after = ""; after is not null;)
        {
            var startedAt = options.Time.GetTimestamp();
            var page = await ReadPageAsync(after, cancellationToken);
            await YieldIfBusyAsync(page, options.Time.GetElapsedTime(startedAt), cancellationToken);
            await _rate.WaitAsync(page.Entries.Count, cancellationToken);
            yield return new(page.Entries.Select(ToEntry), page.Next, IsDegraded: Warnings.Count > 0);
            after = page.Next;
        }
    }

    private static Entry ToEntry(KeyEntry<RawJson> entry) =>
        new(entry.Key, [.. entry.Siblings.Select(static sibling => new EntryValue(sibling.Value, sibling.ExpiresAt))]);

    /// <summary>Lets a node catch up with other clients' requests, before it has to reject them.</summary>
    private Task YieldIfBusyAsync(KeyEntryPage<RawJson> page, TimeSpan readTime, CancellationToken cancellationToken)
    {
        var pause = readTime * BusyPauseFactor;
        return page is { Coverage.IsNodeBusy: true, Next: not null }
            ? Task.Delay(pause < MaxBusyPause ? pause : MaxBusyPause, options.Time, cancellationToken)
            : Task.CompletedTask;
    }

    private async Task<KeyEntryPage<RawJson>> ReadPageAsync(string after, CancellationToken cancellationToken)
    {
        var readsAllReplicas = options.Scope != ReadScope.Quorum;
        var retries = new RetryWindow(options);
        var unreadKeyAttempts = 0;
        while (true)
        {
            var page = await retries.RunAsync(
                () => ListPageAsync(options.Prefix, after, _rate.KeysPerRequest(KeyApi.MaxPageLimit), readsAllReplicas, cancellationToken),
                HasReachedCluster,
                cancellationToken);
            HasReachedCluster = true;
            RequireSameCluster(page.Coverage?.ClusterId);
            var gaps = readsAllReplicas ? CoverageGap.Of(page.Coverage, isFirstPage: after.Length == 0) : [];
            gaps.RemoveAll(gap => options.IgnoresLostRecords && gap.Kind == CoverageGapKind.LostRecords);
            if (gaps.Count == 0)
            {
                return page;
            }

            List<string> reasons = [.. gaps.Select(static gap => gap.Description)];
            unreadKeyAttempts += page.Coverage?.UnreadKey is null ? 0 : 1;
            if (IsWorthWaitingFor(gaps, unreadKeyAttempts) && !retries.IsClosed)
            {
                await retries.WaitAsync(string.Join(' ', reasons), cancellationToken);
                continue;
            }

            if (options.Scope == ReadScope.AllReplicas)
            {
                throw new DegradedClusterException(string.Join(' ', reasons));
            }

            Accept(gaps, page.Coverage);
            return page;
        }
    }

    /// <summary>Records the gaps of a page as warnings. Unread keys and lost records get one each, however many there are.</summary>
    private void Accept(List<CoverageGap> gaps, ReplicaCoverageResponse? coverage)
    {
        var reasons = gaps
            .Where(static gap => gap.Kind is not (CoverageGapKind.UnreadKey or CoverageGapKind.LostRecords))
            .Select(static gap => gap.Description);
        _warnings.AddRange([.. reasons.Except(_warnings, StringComparer.Ordinal)]);
        _lostRecordCount = Math.Max(_lostRecordCount, coverage?.LostRecords ?? 0);
        if (coverage?.UnreadKey is { } unreadKey)
        {
            _firstSkippedKey ??= unreadKey;
            _skippedKeyCount++;
        }
    }

    /// <summary>
    /// Throws if a page comes from another cluster than the earlier ones. A cluster that was erased and started again during a retry would
    /// otherwise end the listing early, and the result would look complete.
    /// </summary>
    private void RequireSameCluster(string? clusterId)
    {
        ClusterId ??= clusterId;
        if (clusterId is not null && clusterId != ClusterId)
        {
            throw new DaprDynamoException("Another cluster has taken over the address while the keys were being read.");
        }
    }

    /// <summary>
    /// Returns whether to wait for the gaps to close. A caller that accepts a degraded cluster does not wait for nodes, and waits for hints
    /// only if every node responds, because a hint cannot be delivered to a node that is down.
    /// </summary>
    private bool IsWorthWaitingFor(List<CoverageGap> gaps, int unreadKeyAttempts)
    {
        if (options.Scope == ReadScope.AllReplicas)
        {
            return gaps.TrueForAll(static gap => gap.Kind is not (CoverageGapKind.UnknownCoverage or CoverageGapKind.LostRecords));
        }

        var kinds = gaps.Select(static gap => gap.Kind).Where(static kind => kind != CoverageGapKind.LostRecords).ToHashSet();
        return kinds.Contains(CoverageGapKind.UnreadKey)
            ? unreadKeyAttempts < MaxAttemptsPerUnreadKey
            : kinds.SetEquals([CoverageGapKind.PendingHints]);
    }
}
