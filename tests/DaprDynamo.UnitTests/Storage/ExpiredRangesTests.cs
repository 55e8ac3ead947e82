using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Listing;
using DaprDynamo.Storage.Memory;
using Xunit;
using static DaprDynamo.UnitTests.Storage.StoreKeys;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Tests that a cached range of expired keys never hides a live key that its scan could not see.</summary>
public sealed class ExpiredRangesTests
{
    private static readonly PartitionSpace Space = new(1);
    private static readonly KeyScanQuery AllKeys = Query(Space, 1000) with { ExpiredUpToMs = 5_000 };
    private static readonly CachedKeyState Expired = CachedKeyState.Of(RecordWithExpiries(5_000));
    private static readonly CachedKeyState Live = CachedKeyState.Of(RecordWithExpiries(6_000));
    private static readonly Key Renewed = Key("k/00100");

    private readonly ExpiredRanges _ranges = new();
    private readonly SortedDictionary<Key, CachedKeyState> _keys = new(Numbered("k/", 200).ToDictionary(key => key, _ => Expired));
    private object _index = new();

    [Fact]
    public void Key_that_is_renewed_behind_a_running_scan_is_listed()
    {
        using (var scan = _ranges.BeginScan(AllKeys, _index))
        {
            Run(scan);
            _ranges.BeginCommit(new() { [Renewed] = Live });
            _keys[Renewed] = Live;
            _ranges.EndCommit();
        }

        Assert.Equal(Renewed, Assert.Single(Scan().Keys).Key);
    }

    [Fact]
    public void Key_whose_commit_outlasts_a_scan_is_listed_as_soon_as_it_is_visible()
    {
        _ranges.BeginCommit(new() { [Renewed] = Live });
        Scan();
        _keys[Renewed] = Live;

        Assert.Equal(Renewed, Assert.Single(Scan().Keys).Key);
    }

    [Fact]
    public void Key_that_a_corrupt_index_has_shown_as_expired_is_listed_after_the_rebuild()
    {
        Scan();
        using (var scanOfOldIndex = _ranges.BeginScan(AllKeys, _index))
        {
            Run(scanOfOldIndex);
            _keys[Renewed] = Live;
            _index = new();
            Assert.Single(Scan().Keys);
        }

        Assert.Single(Scan().Keys);
    }

    [Fact]
    public void Cache_keeps_only_the_256_most_recent_ranges()
    {
        _keys.Clear();
        foreach (var (number, key) in Numbered("k/", 257 * 65).Index())
        {
            _keys[key] = number % 65 == 64 ? Live : Expired;
        }

        Scan();

        Assert.Equal(64 + 256, Scan().SkippedCount);
    }

    private KeyScan Scan()
    {
        using var scan = _ranges.BeginScan(AllKeys, _index);
        return Run(scan);
    }

    private KeyScan Run(ExpiredRanges.Scan scan) => KeyScanner.Scan(
        AllKeys,
        Space,
        scan.Enumerate(range => _keys.Where(pair => pair.Key > range.After).Select(pair => pair.Value.ToListedKey(pair.Key))));
}
