using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;
using Xunit;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Computes what a store's <see cref="IRecordIndex"/> must return from a scan of its records.</summary>
internal static class IndexOracle
{
    private const int PageSize = 7;

    private static readonly CancellationToken None = CancellationToken.None;

    /// <summary>Asserts that every query agrees with the records. No write may be in progress.</summary>
    public static async Task AssertIndexIsRightAsync(this IRecordStore store, PartitionSpace space, long nowMs = 0, ulong leaves = ~0UL)
    {
        await store.Index.CountExpiredAsync(nowMs, None);
        for (var partition = 0; partition < space.Count; partition++)
        {
            var records = await store.ReadPageAsync(partition, after: null, int.MaxValue, None);
            var digests = records.Select(pair => new KeyDigest(pair.Key, RecordDigest.Of(pair.Key, pair.Value.Versions))).ToList();
            var tree = new MutableHashTree();
            digests.ForEach(entry => tree.ApplyRecordChange(entry.Key, before: 0, entry.Digest));
            var summary = store.Index.SummaryOf(partition)!.Value;

            Assert.Equal<ulong>(tree.Snapshot.Leaves, summary.Tree.Leaves);
            Assert.Equal(records.Count(pair => pair.Value.NeedsReaping), summary.ReapableCount);
            Assert.Equal(records.Count(pair => pair.Value.Versions.ExpiresAtMs is > 0 and var atMs && atMs <= nowMs), summary.ExpiredCount);
            Assert.Equal(
                digests.Where(entry => (leaves >> HashTree.LeafIndexOf(entry.Key) & 1) == 1),
                await ReadDigestsAsync(store, partition, leaves));
            await AssertDueKeysAsync(store, new(partition, DueKind.Deletion, FromMs: 0, long.MaxValue), records.SelectMany(DeletionsOf));
            await AssertDueKeysAsync(store, new(partition, DueKind.Expiry, FromMs: nowMs / 2, nowMs), Expiries(areDropped: false));
            await AssertDueKeysAsync(store, new(partition, DueKind.Expiry, FromMs: 0, long.MaxValue), Expiries(areDropped: false));
            await AssertDueKeysAsync(store, new(partition, DueKind.DroppedValue, FromMs: 0, long.MaxValue), Expiries(areDropped: true));

            var registers = await store.ReadRegistersAsync(partition, after: null, int.MaxValue, None);
            var unsettled = registers.Where(pair => pair.Value.MayHaveProposal || records.All(record => record.Key != pair.Key));
            Assert.Subset(await store.ReadListedRegistersAsync(partition), unsettled.Select(pair => pair.Key).ToHashSet());

            IEnumerable<DueKey> Expiries(bool areDropped) => records.SelectMany(pair => ExpiriesOf(pair, areDropped));
        }
    }

    public static async Task<HashSet<Key>> ReadListedRegistersAsync(this IRecordStore store, int partition) =>
        [.. (await store.Index.ReadDueKeysAsync(new(partition, DueKind.Register, 0, 0), None)).Keys.Select(static due => due.Key)];

    /// <summary>Runs a whole pass of the checks that the node's scrub makes.</summary>
    /// <returns>The keys of the corrupt records.</returns>
    public static async Task<List<Key>> ScrubAsync(this IRecordStore store, PartitionSpace space)
    {
        var corrupt = new List<Key>();
        for (var step = 0; step <= space.Count; step++)
        {
            VerifiedPage page = default;
            do
            {
                page = step < space.Count
                    ? await store.Index.VerifyRecordsAsync(step, page.Next, corrupt.Add, None)
                    : await store.Index.VerifyKeyListAsync(page.Next, None);
            }
            while (page.Next is not null);
        }

        return corrupt;
    }

    private static IEnumerable<DueKey> DeletionsOf(KeyValuePair<Key, StoredRecord> pair) =>
        pair.Value.Versions.IsTombstone ? [new(pair.Value.ChangedAtMs, pair.Key, EndsRecord: true)] : [];

    private static IEnumerable<DueKey> ExpiriesOf(KeyValuePair<Key, StoredRecord> pair, bool areDropped) => pair.Value.Versions.Siblings
        .Where(sibling => sibling.ExpiresAtMs != 0 && sibling.IsValueDropped == areDropped)
        .Select(sibling => new DueKey(sibling.ExpiresAtMs, pair.Key, sibling.ExpiresAtMs == pair.Value.Versions.ExpiresAtMs))
        .Distinct();

    private static async Task<List<KeyDigest>> ReadDigestsAsync(IRecordStore store, int partition, ulong leaves)
    {
        var all = new List<KeyDigest>();
        IReadOnlyList<KeyDigest> page;
        do
        {
            page = await store.Index.ReadDigestsAsync(partition, leaves, all.LastOrDefault().Key, PageSize, None);
            all.AddRange(page);
        }
        while (page.Count == PageSize);
        return all;
    }

    private static async Task AssertDueKeysAsync(IRecordStore store, DueQuery query, IEnumerable<DueKey> entries)
    {
        var expected = entries.Where(due => due.AtMs >= query.FromMs).OrderBy(static due => (due.AtMs, due.Key)).ToList();
        var page = await store.Index.ReadDueKeysAsync(query with { Limit = PageSize }, None);
        List<DueKey> all = [.. page.Keys];
        while (page.Keys.Count == PageSize)
        {
            page = await store.Index.ReadDueKeysAsync(query with { Limit = PageSize, FromMs = all[^1].AtMs, After = all[^1].Key }, None);
            all.AddRange(page.Keys);
        }

        Assert.Equal(expected.Where(due => due.AtMs <= query.ToMs), all);
        var nextAtMs = expected.Skip(all.Count).Select(static due => due.AtMs).DefaultIfEmpty(long.MaxValue).First();
        Assert.InRange(page.NextAtMs, query.ToMs, nextAtMs);
    }
}
