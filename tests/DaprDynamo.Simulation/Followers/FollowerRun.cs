using DaprDynamo.Backup.Archives;
using DaprDynamo.Backup.Chains;
using DaprDynamo.Backup.Entries;
using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Following;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Followers;

/// <summary>
/// Runs the real <see cref="BackupFollower"/> between a model of a cluster and a failing bucket. A seed also deletes files, kills the tool,
/// stops and crashes nodes, and runs single backups with <c>--keep 1</c>. No chain may fork, and no single backup may delete a chain's
/// file. Once the faults have ended, a stop must succeed, and the newest moment must be the cluster's state.
/// </summary>
internal sealed class FollowerRun : IFollowLog
{
    private const long MaxEvents = 1_000_000;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan FaultTime = TimeSpan.FromMinutes(10);

    private readonly Simulator _simulator = new(RunTrace.None);
    private readonly Random _random;
    private readonly ModelCluster _cluster;
    private readonly TimeSpan _fullEvery;
    private SimulatedProcess _tool = null!;
    private Action _stop = null!;
    private string? _outcome;
    private int _reportCount;

    internal FollowerRun(long seed)
    {
        var streams = new SeedStreams(seed);
        _random = streams.Open("faults");
        _cluster = new(streams.Open("writes"));
        Bucket = new(streams.Open("bucket"));
        _fullEvery = TimeSpan.FromMinutes(_random.Pick([3, 1440]));
    }

    internal SimulatedBucket Bucket { get; }

    internal int LostFileCount { get; private set; }

    internal int SingleBackupCount { get; private set; }

    string? IFollowLog.LastObstacle => null;

    /// <returns>The violations.</returns>
    internal async Task<List<string>> RunAsync()
    {
        // The simulator leaves its last process as this thread's context, in which nothing would run any more.
        var context = SynchronizationContext.Current;
        Simulate();
        SynchronizationContext.SetSynchronizationContext(context);
        return _simulator.HasFailed ? [.. _simulator.Failures]
            : _outcome != "" ? [$"The stop has failed: {_outcome}"]
            : await CheckFilesAsync().ToListAsync();
    }

    Task IFollowLog.PrintSavedAsync(string location, BackupInfo file, bool isIncrement) => Task.CompletedTask;

    Task IFollowLog.NoteAsync(string message) => Task.CompletedTask;

    Task IFollowLog.ReportBackupAsync(BackupInfo file, TimeSpan age, CancellationToken cancellationToken) =>
        Task.FromResult(_reportCount++);

    private static string TextOf(IEnumerable<Entry> state) =>
        string.Join(' ', state.Select(static entry => $"{entry.Key}={entry.Values[0].Json}"));

    private void Simulate()
    {
        StartTool();
        Bucket.FailureRate = _random.Pick([0.01, 0.05, 0.2]);
        while (_simulator.Now < FaultTime && !_simulator.HasFailed)
        {
            _simulator.RunFor(_random.Exponential(Interval / 3), MaxEvents);
            _cluster.Write();
            InjectFault();
        }

        (Bucket.FailureRate, _cluster.IsNodeDown) = (0, false);
        _simulator.RunFor(TimeSpan.FromMinutes(6), MaxEvents);
        var reportCount = _reportCount;
        _simulator.RunUntil(() => _reportCount > reportCount, TimeSpan.FromHours(2), MaxEvents);
        _cluster.Write();
        _simulator.Schedule(TimeSpan.Zero, _tool, _stop);
        _simulator.RunUntil(() => _outcome is not null, TimeSpan.FromMinutes(2), MaxEvents);
    }

    private void InjectFault()
    {
        _cluster.IsNodeDown = _random.Chance(_cluster.IsNodeDown ? 0.7 : 0.01);
        switch (_random.Next(200))
        {
            case 0:
                _cluster.Crash();
                break;
            case 1 or 2:
                _tool.Kill();
                StartTool();
                break;
            case 3 or 4 when Bucket.Files.Count > 0:
                Bucket.Files.Remove(_random.Pick([.. Bucket.Files.Keys.TakeLast(10)]));
                LostFileCount++;
                break;
            case 5 or 6 when !_cluster.IsNodeDown:
                Start("single backup", BackUpOnceAsync);
                break;
        }
    }

    private SimulatedProcess Start(string name, Func<TimeProvider, Task> program)
    {
        var process = new SimulatedProcess(_simulator, name);
        _simulator.Schedule(TimeSpan.Zero, process, () => _ = FailOnErrorAsync());
        return process;

        async Task FailOnErrorAsync()
        {
            try
            {
                await program(new SimulatedClock(_simulator, process, new(), originTicks: 0));
            }
            catch (Exception failure)
            {
                _simulator.Fail($"The {name} threw: {failure}");
            }
        }
    }

    /// <summary>Restarts the follower after a failure, as systemd or Kubernetes does.</summary>
    private void StartTool() => _tool = Start("follower", async clock =>
    {
        using var stopping = new CancellationTokenSource();
        _stop = stopping.CancelHere;
        var options = new FollowOptions(new() { Time = clock }, Interval, _fullEvery) { Keep = 2 };
        while (_outcome is null)
        {
            try
            {
                var follower = new BackupFollower(_cluster.Connect(clock), Bucket.Connect(clock), options, this, stopping.Token);
                _outcome = await follower.RunAsync() ?? "";
            }
            catch (ArchiveException)
            {
                await Task.Delay(Interval, clock);
            }
        }
    });

    private async Task BackUpOnceAsync(TimeProvider clock)
    {
        using var store = Bucket.Connect(clock: null);
        try
        {
            var cluster = _cluster.Connect(clock, startsChains: false);
            var (summary, _) = await new BackupArchive(store, static _ => Task.CompletedTask)
                .AddAsync(open => cluster.BackUpAsync(isScheduled: true, open, default), default);
            var increments = IncrementName.FindAll(await store.ListAsync(prefix: "", default));
            await new BackupPruner(store, static _ => Task.CompletedTask) { Time = clock }.PruneAsync(summary, keep: 1, default);
            SingleBackupCount++;
            if (increments.Find(each => !Bucket.Files.ContainsKey(each.ToString())) is { } deleted)
            {
                _simulator.Fail($"A single backup has deleted {deleted}.");
            }
        }
        catch (DegradedClusterException)
        {
            // A node has gone down since the start.
        }
    }

    private async IAsyncEnumerable<string> CheckFilesAsync()
    {
        using var store = Bucket.Connect(clock: null);
        var files = await store.ListAsync(prefix: "", default);
        var increments = IncrementName.FindAll(files);
        var predecessors = new HashSet<string>();
        foreach (var increment in increments)
        {
            if (!predecessors.Add((await new ChainReader(store, increment.Full).ReadOriginAsync(increment, default)).Predecessor!))
            {
                yield return $"The chain forks at {increment}.";
            }
        }

        var full = StoredBackup.FindAll(files).Find(static each => each.StartsChain)!.Name;
        var restored = await RestoreAsync(new ChainReader(store, full), files, increments.Find(each => each.Full == full));
        if (restored != TextOf(_cluster.State))
        {
            yield return $"The newest moment is not the cluster's state: {restored}";
        }

        static async Task<string> RestoreAsync(ChainReader chain, List<StoredFile> files, IncrementName? last)
        {
            try
            {
                await using var content = (await chain.MergeAsync(files, last, since: null, default)).Content;
                return TextOf(await new BackupFileReader(content).ReadAsync().ToListAsync());
            }
            catch (BrokenChainException broken)
            {
                return broken.Message;
            }
        }
    }
}
