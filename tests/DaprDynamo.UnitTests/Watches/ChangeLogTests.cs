using System.Text;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.UnitTests.Cluster;
using Xunit;

namespace DaprDynamo.UnitTests.Watches;

/// <summary>Tests how a node's log of key changes pages, filters and truncates its entries.</summary>
public class ChangeLogTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public void Log_returns_the_entries_after_a_sequence_number_in_order()
    {
        var log = LogOf(20_000);

        var (names, page) = Read(log, after: 10_000);

        Assert.Equal(Enumerable.Range(10_001, 10_000).Select(number => $"key-{number}"), names);
        Assert.Equal((20_000, false, false), (page.LastScannedEntry, page.WasLogTruncated, page.HasMore));
        Assert.Empty(Read(log, after: 20_000).Names);
    }

    [Fact]
    public void Consecutive_pages_return_every_entry_once()
    {
        var log = LogOf(1000);
        var all = new List<string>();
        LoggedChanges page = default;
        do
        {
            (var names, page) = Read(log, page.LastScannedEntry, maxSizeBytes: 500);
            all.AddRange(names);
        }
        while (page.HasMore);

        Assert.Equal(Enumerable.Range(1, 1000).Select(number => $"key-{number}"), all);
    }

    [Fact]
    public void Log_skips_keys_with_another_prefix_and_advances_past_them()
    {
        var (names, page) = Read(LogOf(200), after: 0, prefix: "key-19");

        Assert.Equal(11, names.Count);
        Assert.Equal(200, page.LastScannedEntry);
    }

    [Fact]
    public void Full_log_truncates_the_oldest_entries_and_reports_them_missing()
    {
        var log = new ChangeLog(_time, new() { LogSizeBytes = 200_000 });
        Fill(log, 50_000);

        var (names, page) = Read(log, after: 0);

        Assert.True(page.WasLogTruncated);
        Assert.Equal("key-50000", names[^1]);
        Assert.InRange(names.Count, 1000, 20_000);
        Assert.False(Read(log, after: 49_990).Page.WasLogTruncated);
    }

    [Fact]
    public void Log_retains_entries_for_ten_minutes_but_not_for_thirty()
    {
        var log = LogOf(10_000);
        _time.Advance(TimeSpan.FromMinutes(10));
        Fill(log, 10_000);
        Assert.False(Read(log, after: 0).Page.WasLogTruncated);

        _time.Advance(TimeSpan.FromMinutes(20));
        Fill(log, 10_000);

        Assert.True(Read(log, after: 0).Page.WasLogTruncated);
    }

    private static (IReadOnlyList<string> Names, LoggedChanges Page) Read(
        ChangeLog log, long after, string prefix = "", int maxSizeBytes = int.MaxValue)
    {
        var page = log.Read(after, Encoding.UTF8.GetBytes(prefix), maxSizeBytes);
        var names = new List<string>();
        var remaining = page.Changes.Span;
        while (PackedChange.TryRead(ref remaining, out var change))
        {
            names.Add(Encoding.UTF8.GetString(change.Key));
        }

        return (names, page);
    }

    private static void Fill(ChangeLog log, int count)
    {
        for (var number = 1; number <= count; number++)
        {
            log.Add(Key.FromText($"key-{number}"), digest: 1, ChangeTraits.None);
        }
    }

    private ChangeLog LogOf(int count)
    {
        var log = new ChangeLog(_time, new());
        Fill(log, count);
        return log;
    }
}
