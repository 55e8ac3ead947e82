using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;
using Xunit;

namespace DaprDynamo.SimulationTests.Runs;

/// <summary>Tests the simulator's own model of time, crashes and disks, on which all of its results depend.</summary>
public sealed class SimulatorTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly SynchronizationContext? _context = SynchronizationContext.Current;
    private readonly Simulator _simulator = new(RunTrace.None);
    private readonly SimulatedProcess _process;
    private readonly SimulatedClock _clock;

    public SimulatorTests()
    {
        _process = new SimulatedProcess(_simulator, "node-1");
        _clock = new SimulatedClock(_simulator, _process, new WallClock(), originTicks: 5);
    }

    public void Dispose() => SynchronizationContext.SetSynchronizationContext(_context);

    [Fact]
    public void Task_Delay_completes_exactly_when_its_simulated_time_has_elapsed()
    {
        TimeSpan? ended = null;
        Within(async () =>
        {
            await Task.Delay(Second, _clock);
            ended = _simulator.Now;
        });

        Assert.Equal(Second, ended);
        Assert.Equal(0, _process.PendingEvents);
    }

    [Fact]
    public void Crash_cancels_pending_work()
    {
        var went = false;
        _simulator.Schedule(Second / 2, null, _process.Kill);
        Within(async () =>
        {
            await Task.Delay(Second, _clock);
            went = true;
        });

        Assert.False(went);
        Assert.False(_simulator.HasFailed);
    }

    [Fact]
    public void Paused_process_runs_its_pending_work_only_after_it_resumes()
    {
        TimeSpan? ended = null;
        _simulator.Schedule(Second / 2, null, _process.Pause);
        _simulator.Schedule(3 * Second, null, _process.Resume);
        Within(async () =>
        {
            await Task.Delay(Second, _clock);
            ended = _simulator.Now;
        });

        Assert.Equal(3 * Second, ended);
        Assert.Equal(0, _process.PendingEvents);
    }

    [Fact]
    public void Code_that_runs_on_another_thread_fails_the_simulation()
    {
        // Block the task until the simulated code has awaited it. If it completed earlier, the code after the await would stay on the
        // simulator's thread, and there would be no violation to detect.
        using var isWaitedFor = new ManualResetEventSlim();
        Within(async () => await Task.Run(() => isWaitedFor.Wait()));
        isWaitedFor.Set();
        SpinWait.SpinUntil(() => _simulator.HasFailed, TestTimeout.Max);

        Assert.Contains("left the simulation's thread", Assert.Single(_simulator.Failures), StringComparison.Ordinal);
    }

    [Fact]
    public void Busy_wait_on_the_clock_fails_the_simulation()
    {
        Within(() =>
        {
            var began = _clock.GetTimestamp();
            while (_clock.GetTimestamp() == began)
            {
            }

            return Task.CompletedTask;
        });

        Assert.True(_simulator.HasFailed);
    }

    [Fact]
    public void Run_that_exceeds_its_event_limit_fails_the_simulation()
    {
        void Again() => _simulator.Schedule(TimeSpan.Zero, null, Again);
        Again();
        _simulator.RunFor(Second, maxEvents: 1_000);

        Assert.True(_simulator.HasFailed);
    }

    [Fact]
    public void Crash_can_lose_an_unacknowledged_write_but_never_an_acknowledged_one()
    {
        var key = Key.FromText("some key");
        var outcomes = new HashSet<(bool Acknowledged, bool Kept)>();
        for (var seed = 0; seed < 200; seed++)
        {
            var disk = new SimulatedDisk(new PartitionSpace(8), new Random(seed), Options, new DiskCounts());
            var process = new SimulatedProcess(_simulator, "node-1");
            var store = new SimulatedStore(_simulator, process, disk, "node-1");
            var acknowledged = false;
            _simulator.Schedule(TimeSpan.Zero, process, () => _ = ChangeAsync());
            _simulator.Schedule(TimeSpan.FromMilliseconds(seed % 20), null, () =>
            {
                process.Kill();
                store.Crash();
            });
            _simulator.RunFor(Second, long.MaxValue);
            outcomes.Add((acknowledged, StoredPages.RecordOf(disk.DurableStore, key) is not null));

            async Task ChangeAsync()
            {
                await store.ChangeAsync(key, _ => SomeRecord, CancellationToken.None);
                acknowledged = true;
                Assert.NotNull(await store.ReadAsync(key, CancellationToken.None));
            }
        }

        Assert.Contains((true, true), outcomes);
        Assert.Contains((false, true), outcomes);
        Assert.Contains((false, false), outcomes);
        Assert.DoesNotContain((true, false), outcomes);
    }

    private static DiskOptions Options => new()
    {
        MaxReadDelay = TimeSpan.FromMilliseconds(1),
        MinSyncDelay = TimeSpan.FromMilliseconds(1),
        MaxSyncDelay = TimeSpan.FromMilliseconds(15),
        MaxChanges = 10,
        RepeatProbability = 0.5,
    };

    private static StoredRecord SomeRecord => new(
        DottedVersionVectorSet.Empty.Write(VersionVector.Empty, new Actor("node-1", 1, 1), "1"u8.ToArray(), out _),
        ActorEpoch: 1,
        ChangedAtMs: 0);

    private void Within(Func<Task> code)
    {
        _simulator.Schedule(TimeSpan.Zero, _process, () => _ = code());
        _simulator.RunFor(10 * Second, maxEvents: 1_000);
    }
}
