using DaprDynamo.Cluster.Records;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Cluster;

public class RecentChangesTests
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly ManualTime _time = new();
    private readonly RecentChanges _changes;

    public RecentChangesTests() => _changes = new(_time, Period);

    /// <summary>The records' times are random, as under a wall clock that jumps, and the run outlasts the retained periods.</summary>
    [Fact]
    public void Key_that_changed_since_a_moment_is_never_reported_as_unchanged()
    {
        var random = new Random(1);
        var lastChanges = new Dictionary<int, (long At, StoredRecord Record)>();
        var unchangedCount = 0;
        for (var step = 0; step < 5_000; step++)
        {
            var number = random.Next(200);
            var (record, leavesTime) = (Tombstone() with { ChangedAtMs = random.Next(1_000_000) }, random.Next(2) == 0);
            using (_changes.Begin(Key($"k{number}"), leavesTime ? record.ChangedAtMs : null))
            {
                _time.Advance(Period * random.NextDouble());
            }

            lastChanges[number] = (_time.GetTimestamp(), record);
            var (asked, last) = lastChanges.ElementAt(random.Next(lastChanges.Count));
            var moment = _time.GetTimestamp() - (Period * random.Next(100)).Ticks;
            var isUnchanged = _changes.IsUnchangedSince(moment, Key($"k{asked}"), last.Record);
            unchangedCount += isUnchanged ? 1 : 0;
            Assert.False(isUnchanged && last.At >= moment, $"Step {step}.");
        }

        Assert.True(unchangedCount > 0);
    }

    [Fact]
    public void Any_rate_of_newer_changes_leaves_an_older_record_unchanged()
    {
        _changes.Begin(Key("old"), changedAtMs: 1).Dispose();
        _time.Advance(Period);
        var moment = _time.GetTimestamp();
        for (var atMs = 2; atMs < 100_000; atMs++)
        {
            _changes.Begin(Key("new"), atMs).Dispose();
        }

        Assert.True(_changes.IsUnchangedSince(moment, Key("old"), Tombstone() with { ChangedAtMs = 1 }));
    }

    [Fact]
    public void Change_that_a_stalled_disk_has_not_finished_stays_recent()
    {
        using var stalled = _changes.Begin(Key("stalled"));
        for (var period = 0; period < 200; period++)
        {
            _time.Advance(Period);
            _changes.Begin(Key("other"), changedAtMs: period).Dispose();
        }

        Assert.False(_changes.IsUnchangedSince(_time.GetTimestamp(), Key("stalled"), record: null));
    }
}
