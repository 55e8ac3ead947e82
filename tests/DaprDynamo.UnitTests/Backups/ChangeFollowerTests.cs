using DaprDynamo.Backup.Consistency;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit;
using DaprDynamo.TestKit.Backups;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.UnitTests.Backups;

/// <summary>Tests the tool's part in a consistent backup against scripted rounds.</summary>
public sealed class ChangeFollowerTests : IDisposable
{
    private readonly SkippingClock _time = new();
    private readonly EntrySpool _spool = new(static () => new MemoryStream());
    private readonly List<bool> _mayPause = [];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Spool_equals_a_dictionary_and_keeps_few_files_open(bool isNewestFirst)
    {
        var random = new Random(TestSeed.Value);
        string[] letters = ["a", "b", "\uFFFD", "😀"];
        for (var run = 0; run < 20; run++)
        {
            var files = new List<MemoryStream>();
            using var spool = new EntrySpool(CreateFile, maxBufferSizeBytes: random.Next(3000)) { IsNewestFirst = isNewestFirst };
            var model = new SortedDictionary<string, Entry>(KeyOrder.Instance);
            Next(count: 100).Where(static entry => entry.Values.Count > 0).ToList().ForEach(entry => model[entry.Key] = entry);
            List<string> scanned = [.. model.Values.Select(TextOf)];
            spool.AddScanned(model.Values);
            spool.CompleteScan();
            var changes = Next(count: 400).ToList();
            changes.ForEach(change => model[change.Key] = change);
            (isNewestFirst ? changes.AsEnumerable().Reverse().ToList() : changes).ForEach(spool.AddChange);

            var live = model.Values.Select(static entry => EntryOf(entry.Key, [.. entry.Values.Where(v => v.ExpiresAt != Tomorrow)]));
            Assert.Equal(live.Where(static entry => entry.Values.Count > 0).Select(TextOf), spool.ReadStateAt(Tomorrow).Select(TextOf));
            Assert.Equal(scanned, spool.ReadScan().Select(TextOf));
            Assert.InRange(files.Count(static file => file.CanRead), 2, 17);

            MemoryStream CreateFile()
            {
                files.Add(new());
                return files[^1];
            }
        }

        IEnumerable<Entry> Next(int count) => Enumerable.Range(0, count).Select(_ => EntryOf(
            string.Concat(random.GetItems(letters, random.Next(1, 5))),
            [.. Enumerable.Range(0, random.Next(3)).Select(_ => Value($"{random.Next()}", NextExpiry()))]));

        DateTimeOffset? NextExpiry() => random.Next(3) is > 0 and var number ? Tomorrow.AddMilliseconds(number - 1) : null;
    }

    [Theory]
    [InlineData(new[] { 3 })]
    [InlineData(new[] { 1500, 600, 200, 90 })]
    [InlineData(new[] { 1500, 600, 550 })]
    public async Task Pause_is_requested_once_the_changes_are_few_or_stop_shrinking(int[] counts)
    {
        var follower = await RunAsync((number, mayPause) => mayPause
            ? Round(count: 1) with { ConsistentAt = Tomorrow, PauseMs = 7 }
            : Round(counts[number]));

        Assert.Equal([.. counts.Select(static _ => false), true], _mayPause);
        Assert.Equal((Tomorrow, null, 7), (follower.ConsistentAt, follower.NotConsistentReason, follower.PauseMs));
        Assert.Equal(counts.Max(), follower.ReadEntries().Count(static entry => entry.Values[0].Json.ToString() == "2"));
    }

    [Theory]
    [InlineData(null, false, 60)]
    [InlineData("A node does not respond.", false, 60)]
    [InlineData("A log has a gap.", true, 0)]
    public async Task Backup_that_never_gets_its_pause_is_the_mere_scan_with_a_reason(string? obstacle, bool isPermanent, int seconds)
    {
        var follower = await RunAsync((_, _) =>
            Round(count: 5) with { IsCaughtUp = false, Obstacle = obstacle, IsObstaclePermanent = isPermanent });

        Assert.Null(follower.ConsistentAt);
        Assert.Equal(obstacle ?? "Keys change faster than the backup can read them.", follower.NotConsistentReason);
        Assert.Equal("1", Assert.Single(follower.ReadEntries()).Values[0].Json.ToString());
        Assert.DoesNotContain(true, _mayPause);
        Assert.InRange(_time.Skipped.TotalSeconds, seconds, seconds + 5);
    }

    [Fact]
    public async Task Degraded_scan_pauses_nothing()
    {
        var follower = await RunAsync((_, _) => Round(count: 0) with { ConsistentAt = Tomorrow }, isDegraded: true);

        Assert.Equal((null, ChangeFollower.DegradedReason), (follower.ConsistentAt, follower.NotConsistentReason));
        Assert.Empty(_mayPause);
    }

    public void Dispose() => _spool.Dispose();

    private static BackupChangesResponse Round(int count) => new()
    {
        Keys = [.. Enumerable.Range(0, count).Select(static key => new KeyEntryResponse { Key = $"{key}", Value = [Value("2").Json] })],
        Position = "next",
        IsCaughtUp = true,
    };

    private async Task<ChangeFollower> RunAsync(Func<int, bool, BackupChangesResponse> respond, bool isDegraded = false)
    {
        var follower = new ChangeFollower(SendAsync, _spool, new SourceOptions { Time = _time });
        await follower.StartAsync(default);
        EntryPage[] scan = [new([EntryOf("0", Value("1"))], Next: null, isDegraded)];
        await follower.RunAsync(scan.ToAsyncEnumerable(), default);
        return follower;

        Task<BackupChangesResponse> SendAsync(string from, string upTo, bool mayPause, CancellationToken cancellationToken)
        {
            if (from.Length == 0)
            {
                return Task.FromResult(Round(count: 0));
            }

            _time.Advance(TimeSpan.FromMilliseconds(500));
            _mayPause.Add(mayPause);
            return Task.FromResult(respond(_mayPause.Count - 1, mayPause));
        }
    }
}
