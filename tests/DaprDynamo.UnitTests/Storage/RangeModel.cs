using System.Text;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Changes a store at random, and compares its scans of random ranges with a sorted set.</summary>
internal sealed class RangeModel(PartitionSpace space, Random random)
{
    // The least and the greatest character, and those at which UTF-8 changes its length or sorts differently from UTF-16.
    private static readonly string[] Characters = ["\0", "a", "b", "\u007F", "\u0080", "\uFFFF", "\U00010000", "\U0010FFFF"];

    // Hexadecimal text has the order of the bytes, without relying on the code under test.
    private readonly SortedDictionary<string, Key> _live = new(StringComparer.Ordinal);

    internal async Task ChangeAsync(IRecordStore store, int count)
    {
        var keys = Enumerable.Range(0, count).Select(_ => NextKey()).Distinct().ToList();
        var deleted = keys.FindAll(_ => random.Next(3) == 0);
        await store.ChangeAllAsync(keys.Except(deleted), Write("v"));
        await store.ChangeAllAsync(deleted, _ => Tombstone());
        keys.ForEach(key => _live[Hex(key)] = key);
        deleted.ForEach(key => _live.Remove(Hex(key)));
    }

    internal async Task AssertScansAgreeAsync(IRecordStore store, int scanCount)
    {
        for (var i = 0; i < scanCount; i++)
        {
            var range = new ScanRange(MaybeKey(), MaybeKey()) { Start = MaybeKey(), End = MaybeKey(), IsReversed = random.Next(2) == 0 };
            var partitions = Enumerable.Range(0, space.Count).Where(_ => random.Next(5) > 0).ToList();
            var query = new KeyScanQuery([.. partitions], range, random.Next(1, 100)) { MaxScannedKeys = random.Next(5, 200) };
            var expected = _live.Values.Where(key => IsInRange(Hex(key), range) && partitions.Contains(space.PartitionOf(key)));

            var scanned = (await store.ScanAllAsync(query)).Select(listed => listed.Key);

            Assert.Equal(range.IsReversed ? expected.Reverse() : expected, scanned);
        }
    }

    private static string Hex(Key? key) => key is null ? "" : Convert.ToHexString(key.Utf8.Span);

    private static bool IsInRange(string key, ScanRange range) => key.StartsWith(Hex(range.Prefix), StringComparison.Ordinal)
        && string.CompareOrdinal(key, Hex(range.Start)) >= 0
        && (range.End is null || string.CompareOrdinal(key, Hex(range.End)) < 0)
        && (range.After is null || Math.Sign(string.CompareOrdinal(key, Hex(range.After))) == (range.IsReversed ? -1 : 1));

    private Key? MaybeKey() => random.Next(5) < 2 ? NextKey(maxLength: 2) : null;

    /// <summary>Some keys are padded with the greatest characters, so that no key with their prefix is higher.</summary>
    private Key NextKey(int maxLength = 3)
    {
        var text = string.Concat(random.GetItems(Characters, random.Next(1, maxLength + 1)));
        var freeBytes = random.Next(10) == 0 ? DaprDynamo.Core.Ring.Key.MaxSizeBytes - Encoding.UTF8.GetByteCount(text) : 0;
        string[] rests = ["", "\u007F", "\u07FF", "\uFFFF"];
        return Key(text + string.Concat(Enumerable.Repeat("\U0010FFFF", freeBytes / 4)) + rests[freeBytes % 4]);
    }
}
