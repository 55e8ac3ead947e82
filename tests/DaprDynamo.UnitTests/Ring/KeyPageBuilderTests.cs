using DaprDynamo.Core.Ring;
using Xunit;

namespace DaprDynamo.UnitTests.Ring;

public sealed class KeyPageBuilderTests
{
    private const int MaxBatchSize = 500;

    private static readonly string[] Characters = ["a", "b", "/", "|", "\0", "\uFFFF", "\U0010FFFF"];

    [Theory]
    [InlineData("", "/")]
    [InlineData("", "||")]
    [InlineData("a", "/")]
    [InlineData("|", "||")]
    [InlineData("a/", "\U0010FFFF")]
    [InlineData("a", "")]
    [Trait("Tier", "CI")]
    public void Pages_list_each_key_and_each_folder_with_a_live_key_once(string prefix, string delimiter)
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            var names = Enumerable.Range(0, 150).Select(_ => string.Concat(random.GetItems(Characters, random.Next(1, 6))));
            var store = new Store(names.Distinct(), maxScannedKeys: random.Next(1, 20));
            store.Deleted.UnionWith(store.Keys.Where(_ => random.Next(10) < seed % 10));
            var expected = store.Keys.Except(store.Deleted).Select(key => key.ToString())
                .Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
                .Select(key => delimiter.Length > 0 && key.IndexOf(delimiter, prefix.Length, StringComparison.Ordinal) is >= 0 and var index
                    ? key[..(index + delimiter.Length)]
                    : key);

            Assert.Equal(expected.Distinct(), ListAll(store, prefix, delimiter, random.Next(1, 8), endsPagesEarly: seed % 3 == 0));
        }
    }

    [Fact]
    public void Large_folders_cost_one_small_scan_each()
    {
        var store = new Store(from folder in Enumerable.Range(0, 20) from key in Enumerable.Range(0, 2000) select $"{folder}||{key}");

        Assert.Equal(20, ListAll(store, "", "||", limit: 100).Count);
        Assert.InRange(store.ScanCount, 20, 21);
        Assert.InRange(store.ScannedKeyCount, 20, 1000);
    }

    [Fact]
    public void Small_folders_share_a_scan()
    {
        var store = new Store(from folder in Enumerable.Range(0, 1000) from key in Enumerable.Range(0, 5) select $"{folder}||{key}");

        Assert.Equal(1000, ListAll(store, "", "||", limit: 1000).Count);
        Assert.InRange(store.ScanCount, 1, 12);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(9)]
    public void Folder_with_a_name_near_the_size_limit_is_skipped_exactly(int spareBytes)
    {
        var name = new string('x', Key.MaxSizeBytes - 1 - spareBytes);
        string[] greatestSuffixes = ["", "\u007F", "\u07FF", "\uFFFF"];
        var suffix = string.Concat(Enumerable.Repeat("\U0010FFFF", spareBytes / 4)) + greatestSuffixes[spareBytes % 4];
        var store = new Store(new[] { $"{name}/", $"{name}/{suffix}", $"{name}0" }.Distinct());

        Assert.Equal([$"{name}/", $"{name}0"], ListAll(store, "", "/", limit: 1));
    }

    private static List<string> ListAll(Store store, string prefix, string delimiter, int limit, bool endsPagesEarly = false)
    {
        var entries = new List<Key>();
        Key? after = null;
        do
        {
            Key[] delimiters = KeyOrNull(delimiter) is { } only ? [only] : [];
            var page = new KeyPageBuilder<Key>(KeyOrNull(prefix), delimiters, after, limit, static key => key);
            while (!page.IsFinished && !(endsPagesEarly && page.HasAdvanced))
            {
                Assert.True(store.ScanCount < 1000, "The listing makes no progress.");
                var (batch, scannedUpTo) = store.Scan(prefix, page.ScanAfter, Math.Min(page.BatchSize, MaxBatchSize));
                page.Add(batch, scannedUpTo);
            }

            Assert.InRange(page.Count, 0, limit);
            entries.AddRange(page.Keys.Concat(page.Folders).Order());
            after = page.Next;
        }
        while (after is not null);
        return [.. entries.Select(entry => entry.ToString())];
    }

    private static Key? KeyOrNull(string text) => text.Length == 0 ? null : Key.FromText(text);

    /// <summary>Scans like a cluster: it skips deleted keys, and may stop at one of them.</summary>
    private sealed class Store(IEnumerable<string> names, int maxScannedKeys = int.MaxValue)
    {
        internal List<Key> Keys { get; } = [.. names.Select(Key.FromText).Order()];

        internal HashSet<Key> Deleted { get; } = [];

        internal int ScanCount { get; private set; }

        internal int ScannedKeyCount { get; private set; }

        internal (List<Key> Batch, Key? ScannedUpTo) Scan(string prefix, Key? after, int limit)
        {
            ScanCount++;
            var batch = new List<Key>();
            var range = Keys.Where(key => key > after && key.ToString().StartsWith(prefix, StringComparison.Ordinal));
            foreach (var (index, key) in range.Index())
            {
                ScannedKeyCount++;
                batch.AddRange(Deleted.Contains(key) ? [] : [key]);
                if (batch.Count == limit || index + 1 == maxScannedKeys)
                {
                    return (batch, key);
                }
            }

            return (batch, null);
        }
    }
}
