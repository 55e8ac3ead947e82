using DaprDynamo.Backup.Usage;
using DaprDynamo.Client.Keys;
using Xunit;

namespace DaprDynamo.UnitTests.Backups;

public sealed class UsageCounterTests
{
    private static readonly string[] Characters = ["a", "b", "/", ":", "1T11", "|", "||", "\uFFFF", "😀"];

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
    [InlineData("user:1:profile", "user: user:1:")]
    [InlineData("v1:files/a:b", "v1: v1:files/")]
    [InlineData("shop||user:1", "shop|| shop||user:")]
    [InlineData("shop||activity||order::1", "shop|| shop||activity||")]
    [InlineData("log:at 11:20:57", "log:")]
    [InlineData("log/11:20:57", "log/")]
    [InlineData("log:2030-01-31T11:20:57/a", "log: log:2030-01-31T11:20:57/")]
    [InlineData("page:https://a:80/b", "page: page:https:/ page:https:// page:https://a:80/")]
    public void Folders_end_at_the_default_delimiters(string key, string folders) =>
        Assert.Equal(folders.Split(' '), FolderDelimiters.Default.FoldersOf(key));

    [Fact]
    public void Report_during_the_scan_marks_the_folders_that_may_hold_more()
    {
        var counter = new UsageCounter(new() { Depth = 1, MaxFoldersPerLevel = 5, MaxKeys = 5 });
        counter.Add("a/1", 1);
        counter.Add("b/1", 2);

        Assert.Equal([new("b/", 1, 1, 2, IsComplete: false), new("a/", 1, 1, 1, IsComplete: true)], counter.CreateReport().Folders);
    }

    [Fact]
    [Trait("Tier", "CI")]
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
