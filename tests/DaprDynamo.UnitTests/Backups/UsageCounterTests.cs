using DaprDynamo.Backup.Usage;
using DaprDynamo.Client.Keys;
using DaprDynamo.Core.Ring;
using Xunit;

namespace DaprDynamo.UnitTests.Backups;

public sealed class UsageCounterTests
{
    private static readonly string[] Characters = ["a", "b", "/", "|", "||", "\uFFFF", "😀"];

    [Theory]
    [InlineData("", 0)]
    [InlineData("a", 0)]
    [InlineData("a|", 0)]
    [InlineData("a/", 1)]
    [InlineData("||a", 1)]
    public void Report_has_the_largest_folders_of_each_level_with_exact_sizes(string prefix, int levelsInPrefix)
    {
        for (var seed = 0; seed < 100; seed++)
        {
            var random = new Random(seed);
            var keys = Enumerable.Range(0, 200).Select(_ => prefix + string.Concat(random.GetItems(Characters, random.Next(1, 7))))
                .Distinct().Order(KeyOrder.Instance).Select(key => new KeyUsage(key, random.Next(20))).ToList();
            var (depth, top) = (random.Next(1, 4), random.Next(1, 30));

            var report = Count(new() { Prefix = prefix, Depth = depth, MaxFoldersPerLevel = top, MaxKeys = top }, keys).CreateReport();

            Assert.Equal((keys.Count, keys.Sum(key => key.SizeBytes)), (report.KeyCount, report.SizeBytes));
            Assert.Equal(keys.OrderByDescending(key => key.SizeBytes).Take(top), report.LargestKeys);
            var levels = Enumerable.Range(1, depth).Select(level => keys
                .GroupBy(key => FolderDelimiters.Default.FoldersOf(key.Key).ElementAtOrDefault(levelsInPrefix + level - 1))
                .Where(folder => folder.Key is not null)
                .Select(folder => new FolderUsage(folder.Key!, level, folder.Count(), folder.Sum(key => key.SizeBytes), IsComplete: true))
                .ToList()).ToList();
            var largest = levels.SelectMany(level => level.OrderByDescending(folder => folder.SizeBytes).Take(top));
            Assert.Equal(largest.OrderByDescending(folder => folder.SizeBytes), report.Folders);
            Assert.Equal(levels.Sum(level => level.Count), report.Folders.Count + report.OmittedFolderCount);
        }
    }

    [Theory]
    [InlineData("shop||Cart||a/b||c", "shop|| shop||Cart|| shop||Cart||a/ shop||Cart||a/b||")]
    [InlineData("a|/b|||c", "a|/ a|/b||")]
    [InlineData("//", "/ //")]
    public void Folders_end_at_either_default_delimiter(string key, string folders) =>
        Assert.Equal(folders.Split(' '), FolderDelimiters.Default.FoldersOf(key));

    // The portal's tree takes its folders from the one, and their sizes from the other.
    [Fact]
    public void Folders_end_where_those_of_a_listing_do()
    {
        var random = new Random(1);
        List<Key> delimiters = [.. FolderDelimiters.Default.All.Select(delimiter => Key.FromText(delimiter))];
        for (var round = 0; round < 2000; round++)
        {
            var prefix = string.Concat(random.GetItems(Characters, random.Next(1, 3)));
            var key = prefix + string.Concat(random.GetItems(Characters, random.Next(5)));
            var page = new KeyPageBuilder<Key>(Key.FromText(prefix), delimiters, after: null, limit: 1, static listed => listed);

            page.Add([Key.FromText(key)], scannedUpTo: null);

            Assert.Equal(page.Folders.SingleOrDefault()?.ToString().Length, FolderDelimiters.Default.FindFolderEnd(key, prefix.Length));
        }
    }

    [Fact]
    public void Report_during_the_scan_marks_the_folders_that_may_hold_more()
    {
        var counter = new UsageCounter(new() { Depth = 1, MaxFoldersPerLevel = 5, MaxKeys = 5 });
        counter.Add("a/1", 1);
        counter.Add("b/1", 2);

        Assert.Equal([new("b/", 1, 1, 2, IsComplete: false), new("a/", 1, 1, 1, IsComplete: true)], counter.CreateReport().Folders);
    }

    [Fact]
    public void Million_keys_in_as_many_folders_leave_only_the_largest_in_memory()
    {
        const int KeyCount = 1_000_000;
        List<WeakReference<string>> samples = [];

        var counter = Count(new() { Depth = 3, MaxFoldersPerLevel = 2, MaxKeys = 1 }, GenerateKeys());

        var report = counter.CreateReport();
        Assert.Equal((KeyCount, 5_000_000_000 + (10L * (KeyCount - 1))), (report.KeyCount, report.SizeBytes));
        Assert.Equal(
            ["shop||", "shop||Cart||", "shop||Cart||0777777||", "mail||", "mail||Cart||", "mail||Cart||0000000||"],
            report.Folders.Select(folder => folder.Path));
        Assert.Equal((900_000, KeyCount - 2), (report.Folders[0].KeyCount, report.OmittedFolderCount));
        Assert.Equal([new("shop||Cart||0777777||state", 5_000_000_000)], report.LargestKeys);
        GC.Collect();
        Assert.DoesNotContain(samples, sample => sample.TryGetTarget(out _));
        GC.KeepAlive(counter);

        IEnumerable<KeyUsage> GenerateKeys()
        {
            for (var number = 0; number < KeyCount; number++)
            {
                var key = $"{(number < 100_000 ? "mail" : "shop")}||Cart||{number:D7}||state";
                if (number % 1000 == 0)
                {
                    samples.Add(new(key));
                }

                yield return new(key, number == 777_777 ? 5_000_000_000 : 10);
            }
        }
    }

    private static UsageCounter Count(UsageOptions options, IEnumerable<KeyUsage> keys)
    {
        var counter = new UsageCounter(options);
        foreach (var (key, sizeBytes) in keys)
        {
            counter.Add(key, sizeBytes);
        }

        counter.Complete();
        return counter;
    }
}
