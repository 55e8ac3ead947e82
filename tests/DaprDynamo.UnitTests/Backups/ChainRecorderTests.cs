using DaprDynamo.Backup.Chains;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.TestKit.Backups;
using Xunit;
using static DaprDynamo.TestKit.Backups.Samples;

namespace DaprDynamo.UnitTests.Backups;

/// <summary>Tests when increments are saved, against scripted rounds. Each run is stopped after a number of seconds.</summary>
public sealed class ChainRecorderTests : IChainWriter, IDisposable
{
    private readonly SkippingClock _time = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<string> _saved = [];
    private readonly HashSet<DateTimeOffset> _moments = [];
    private readonly List<int> _roundSeconds = [];

    // The key that changes at each second.
    private readonly SortedList<int, string> _changes = [];
    private Func<int, Task<string?>> _upload = static _ => Task.FromResult<string?>(null);
    private Func<BackupChangesResponse, BackupChangesResponse> _alter = static round => round;
    private string? _gap;
    private int _pauseCount;
    private int _reportCount;

    public bool IsReady => true;

    private int Seconds => (int)_time.Skipped.TotalSeconds;

    [Fact]
    public async Task Only_intervals_with_changes_pause_and_write_but_all_are_reported()
    {
        _changes[5] = "a";
        _changes[70] = "b";

        Assert.Null(await RunAsync(seconds: 250));

        Assert.Equal(["60: a", "120: b"], _saved);

        // The last increment always pauses, to find the writes in flight.
        Assert.Equal((3, 6), (_pauseCount, _reportCount));
    }

    [Fact]
    public async Task Failed_upload_is_repeated_unchanged_before_the_later_changes()
    {
        _changes[5] = "b";
        _changes[61] = "a";
        _upload = second => Task.FromResult(second < 100 ? "The bucket is gone." : null);

        Assert.Null(await RunAsync(seconds: 130));

        Assert.Equal(["b", "a"], _saved.Select(static line => line.Split(": ")[1]));
        Assert.Equal(2, _moments.Count);
    }

    [Fact]
    public async Task Rounds_continue_during_a_long_upload()
    {
        var upload = new TaskCompletionSource<string?>();
        _changes[5] = "a";
        _changes[90] = "b";
        _upload = _ => upload.Task;
        _alter = round =>
        {
            if (Seconds >= 200)
            {
                upload.TrySetResult(null);
            }

            return round;
        };

        Assert.Null(await RunAsync(seconds: 200));

        Assert.Equal(["a", "b"], _saved.Select(static line => line.Split(": ")[1]));
        Assert.All(_roundSeconds.Zip(_roundSeconds.Skip(1)), static pair => Assert.InRange(pair.Second - pair.First, 0, 2));
    }

    [Fact]
    public async Task Chain_ends_when_too_many_changes_wait()
    {
        _changes[5] = "a";
        _upload = static _ => Task.FromResult<string?>("The bucket is gone.");

        Assert.NotNull(await RunAsync(seconds: 1000, maxUnsavedSizeBytes: 1));

        Assert.InRange(Seconds, 5, 10);
    }

    [Fact]
    public async Task Chain_ends_at_once_when_the_logs_have_dropped_its_position()
    {
        _changes[5] = "a";
        _alter = round => Seconds < 30 ? round : round with { Obstacle = "node-2 has restarted.", IsObstaclePermanent = true };

        Assert.Equal("node-2 has restarted.", await RunAsync(seconds: 1000));

        Assert.Empty(_saved);
        Assert.InRange(Seconds, 30, 32);
    }

    [Theory]
    [InlineData("member")]
    [InlineData("hints")]
    [InlineData("clock")]
    public async Task Nothing_is_saved_or_reported_during_an_obstacle_and_a_stop_then_fails(string obstacle)
    {
        _changes[0] = "a";
        _gap = obstacle == "hints" ? "1 write is a pending hint." : null;
        _alter = round => obstacle switch
        {
            "member" => round with { Obstacle = "node-2 does not respond.", ConsistentAt = null },
            "clock" when round.ConsistentAt is not null => round with { ConsistentAt = _time.Start },
            _ => round,
        };

        Assert.NotNull(await RunAsync(seconds: 130));

        Assert.Equal((0, 0), (_saved.Count, _reportCount));
    }

    async Task<string?> IChainWriter.TryAppendAsync(Increment increment, CancellationToken cancellationToken)
    {
        var second = Seconds;
        _moments.Add(increment.Moment);
        var failure = await _upload(second);
        if (failure is null)
        {
            _saved.Add($"{second}: {string.Join(' ', increment.Changes.Select(static entry => entry.Key))}");
        }

        return failure;
    }

    Task IChainWriter.ReportSavedAsync(TimeSpan age, CancellationToken cancellationToken) => Task.FromResult(_reportCount++);

    public void Dispose() => _stop.Dispose();

    private Task<string?> RunAsync(int seconds, long maxUnsavedSizeBytes = long.MaxValue)
    {
        var source = new ChainSource(
            SendAsync, _ => Task.FromResult(_gap), static () => new(static () => new MemoryStream(), maxBufferSizeBytes: 0));
        var recorder = new ChainRecorder(source, this, new SourceOptions { Time = _time })
        {
            Interval = TimeSpan.FromMinutes(1),
            MaxUnsavedSizeBytes = maxUnsavedSizeBytes,
        };
        return recorder.RunAsync(_time.Start, position: "-1", _stop.Token, CancellationToken.None);

        async Task<BackupChangesResponse> SendAsync(string from, string upTo, bool mayPause, CancellationToken cancellationToken)
        {
            await (Seconds >= seconds ? _stop.CancelAsync() : Task.CompletedTask);
            _roundSeconds.Add(Seconds);
            _pauseCount += mayPause ? 1 : 0;
            var changed = _changes.Where(change => change.Key > int.Parse(from, provider: null) && change.Key <= Seconds);
            return _alter(new()
            {
                Keys = [.. changed.Select(static change => new KeyEntryResponse { Key = change.Value, Value = [Value("1").Json] })],
                Position = $"{Seconds}",
                IsCaughtUp = true,
                ConsistentAt = mayPause ? _time.GetUtcNow().AddMilliseconds(_pauseCount) : null,
            });
        }
    }
}
