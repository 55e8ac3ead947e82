using DaprDynamo.Client;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Portal.Live;

namespace DaprDynamo.Portal.Keys;

/// <summary>One page of the keys whose values match a filter. It can be empty although more keys follow.</summary>
/// <param name="Next">The key after which the next page starts; null on the last page.</param>
/// <param name="Scan">Null if the nodes have used an index.</param>
internal sealed record MatchPage(IReadOnlyList<KeyEntry<RawJson>> Entries, string? Next, ValueScan? Scan)
{
    internal KeysResponse ToKeys() => new() { Keys = [.. Entries.Select(Describe)], Next = Next, MissingPartitions = [] };

    /// <summary>Returns the entries that also meet a query's conditions on names and conflicts.</summary>
    internal KeyEntryPage<RawJson> Narrow(KeyQuery query)
    {
        var accepted = query.Filter(Entries.Select(Describe)).Select(listed => listed.Key).ToHashSet(StringComparer.Ordinal);
        return new([.. Entries.Where(entry => accepted.Contains(entry.Key))], Next, Coverage: null);
    }

    // The key API does not report when a key has changed.
    private static ListedKeyResponse Describe(KeyEntry<RawJson> entry) =>
        new(entry.Key, entry.Siblings.Count, entry.Siblings.Sum(sibling => (long)sibling.Value.Utf8.Length), ChangedAt: default)
        {
            ExpiresAt = entry.Siblings.Select(sibling => sibling.ExpiresAt).MaxBy(SiblingExpiries.SortKeyOf),
        };
}

/// <summary>States that a node had to read every value to evaluate a filter.</summary>
/// <param name="IndexablePath">A path whose index would avoid that, such as <c>@.site</c>; null if no index can.</param>
public sealed record ValueScan(string? IndexablePath);

/// <summary>
/// Finds and counts keys by their values, through the key API, because the admin API has no filters. It visits the prefixes that the
/// portal's token may read one after another, because a node denies a wider list.
/// </summary>
internal sealed class MatchReader(PortalKeys keys, LiveCluster cluster)
{
    /// <summary>The number of keys in a page. It is small, because the page includes their values.</summary>
    internal const int PageSize = 100;

    /// <summary>Reads a page of the keys that match a query's prefix and <see cref="KeyQuery.ValueFilter"/>.</summary>
    /// <exception cref="DaprDynamoException">The filter is invalid, or a request has failed.</exception>
    internal async Task<MatchPage> ReadAsync(KeyQuery query, string after, CancellationToken cancellationToken)
    {
        var page = new MatchPage([], Next: null, Scan: null);
        foreach (var prefix in FindReadablePrefixes(query, after))
        {
            if (page.Next is not null || page.Entries.Count >= PageSize)
            {
                return page with { Next = page.Next ?? page.Entries[^1].Key };
            }

            var isStarted = after.StartsWith(prefix, StringComparison.Ordinal);
            var options = new ListOptions
            {
                Filter = query.ValueFilter,
                After = isStarted ? after : null,
                IsReversed = query.IsReversed,
                Limit = PageSize - page.Entries.Count,
            };
            var part = await keys.FindAsync(prefix, options, cancellationToken);
            var scan = part.Indexed == true ? page.Scan : new(part.IndexablePath);
            page = new([.. page.Entries, .. part.Keys.Select(ToEntry)], part.Next, scan);
        }

        return page;
    }

    /// <summary>Counts the keys that match a query's prefix and <see cref="KeyQuery.ValueFilter"/>.</summary>
    /// <exception cref="DaprDynamoException">The filter is invalid, or a request has failed.</exception>
    internal async Task<long> CountAsync(KeyQuery query, CancellationToken cancellationToken)
    {
        var count = 0L;
        foreach (var prefix in FindReadablePrefixes(query, after: ""))
        {
            count += await keys.CountAsync(prefix, query.ValueFilter, cancellationToken);
        }

        return count;
    }

    private static KeyEntry<RawJson> ToEntry(KeyEntryResponse entry) => new(
        entry.Key,
        [.. (entry.Value ?? []).Zip(PrefixOperations.ExpiriesOf(entry), (value, expiry) => new SiblingValue<RawJson>(value, expiry))]);

    private IReadOnlyList<string> FindReadablePrefixes(KeyQuery query, string after)
    {
        if (query.FindValueFilterError() is { } error)
        {
            throw new DaprDynamoException(error);
        }

        // Without the denial, keys that the portal may not read would look like keys that do not match.
        var scope = cluster.Current.Scope;
        return scope.Within(query.Prefix).Count > 0 ? scope.Within(query.Prefix, after, query.IsReversed) : throw KeyScope.CreateDenial();
    }
}
