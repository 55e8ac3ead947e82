using System.Collections.Immutable;
using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Listing;

/// <summary>
/// Merges the pages that members returned for the same key range. It determines up to which key the result is complete, and on which keys
/// the replicas disagree. It does no I/O.
/// </summary>
/// <param name="space">The partitions.</param>
/// <param name="range">The range that the members have listed.</param>
internal sealed class KeyPageMerger(PartitionSpace space, ScanRange range)
{
    private readonly Dictionary<Key, KeyReports> _keys = [];
    private readonly ImmutableArray<string>[] _listingMembersByPartition =
        [.. Enumerable.Repeat(ImmutableArray<string>.Empty, space.Count)];

    /// <summary>The key up to which every member's page is complete; null if all pages reach the end of the range.</summary>
    internal Key? LastKeyCoveredByAllPages { get; private set; }

    /// <summary>Whether an index has served every member's page.</summary>
    internal bool IsIndexed { get; private set; } = true;

    /// <summary>Whether a running member has had no time for its page.</summary>
    internal bool IsOverloaded { get; set; }

    /// <summary>Returns the IDs of the members that have returned a page of keys for a ring partition.</summary>
    internal ImmutableArray<string> GetMembersThatListed(int partition) => _listingMembersByPartition[partition];

    /// <summary>Merges a member's page.</summary>
    /// <param name="nodeId">The member.</param>
    /// <param name="request">The request that it received.</param>
    /// <param name="page">Its response.</param>
    internal void Add(string nodeId, ListKeys request, KeysListed page)
    {
        IsIndexed &= page.IsIndexed;
        foreach (var partition in request.Partitions)
        {
            _listingMembersByPartition[partition] = _listingMembersByPartition[partition].Add(nodeId);
        }

        foreach (var key in page.Keys)
        {
            ref var reports = ref CollectionsMarshal.GetValueRefOrAddDefault(_keys, key.Key, out var isKnown);
            reports = isKnown ? reports.With(key) : new KeyReports(key, ReportingMemberCount: 1, AllReportsAgree: true);
        }

        foreach (var key in page.PendingKeys)
        {
            ref var reports = ref CollectionsMarshal.GetValueRefOrAddDefault(_keys, key.Key, out var isKnown);
            reports = (isKnown ? reports : new(key, ReportingMemberCount: 0, AllReportsAgree: false)) with { AllReportsAgree = false };
        }

        // The merged result ends with the shortest page, because that member's later keys would be missing from it.
        var upTo = page.LastCoveredKey(request);
        if (upTo is not null && IsCoveredByAllPages(upTo))
        {
            LastKeyCoveredByAllPages = upTo;
        }
    }

    /// <summary>
    /// Returns the keys up to <see cref="LastKeyCoveredByAllPages"/> in the range's order. A key's <c>IsAgreed</c> is true if all members
    /// that listed its partition reported the key identically, and none as pending.
    /// </summary>
    internal IReadOnlyList<(ListedKey Key, bool IsAgreed)> GetSortedKeys()
    {
        var complete = new List<(ListedKey Key, bool IsAgreed)>(_keys.Count);
        foreach (var (key, reports) in _keys)
        {
            if (IsCoveredByAllPages(key))
            {
                complete.Add(
                    (reports.Key, reports.AllReportsAgree
                        && reports.ReportingMemberCount == _listingMembersByPartition[space.PartitionOf(key)].Length));
            }
        }

        complete.Sort((one, other) => range.Compare(one.Key.Key, other.Key.Key));
        return complete;
    }

    private bool IsCoveredByAllPages(Key key) => LastKeyCoveredByAllPages is null || range.Compare(key, LastKeyCoveredByAllPages) <= 0;

    /// <summary>What the members' listings say about one key, combined.</summary>
    /// <param name="Key">The key and its metadata, from the first member that listed it.</param>
    /// <param name="ReportingMemberCount">How many members listed the key.</param>
    /// <param name="AllReportsAgree">Whether all of them listed the same metadata, apart from the modification time, which differs per
    /// replica.</param>
    private readonly record struct KeyReports(ListedKey Key, int ReportingMemberCount, bool AllReportsAgree)
    {
        internal KeyReports With(ListedKey other) =>
            new(ReportingMemberCount == 0 ? other : Key, ReportingMemberCount + 1,
                AllReportsAgree && other with { ChangedAtMs = Key.ChangedAtMs } == Key);
    }
}
