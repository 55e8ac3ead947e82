using System.Collections.Immutable;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.HostTests.Costs;

/// <summary>
/// Measures what the whole process spends on an operation, independently of the machine's speed and load:
/// <list type="bullet">
/// <item>The clock stands still, so no heartbeat, hedged request or timeout interferes.</item>
/// <item>A measurement ends only when the process is quiet, so it includes the work that follows the response.</item>
/// <item>A store begins a commit only when nothing else can make progress, so the same changes always share an fsync.</item>
/// <item>The thread pool has one thread, so a response never arrives before its sender awaits it, which would save allocations.</item>
/// </list>
/// Only the thread that created the meter may call its methods. They block instead of polling asynchronously, which would allocate memory
/// and occupy the thread pool.
/// </summary>
internal sealed class CostMeter
{
    private static readonly TimeSpan MaxClockStep = TimeSpan.FromMilliseconds(10);

    private readonly Func<bool> _isQuiet;
    private readonly LockstepClock _storeClock;
    private ImmutableArray<SqliteRecordStore> _stores = [];

    internal CostMeter()
    {
        Assert.True(ThreadPool.SetMinThreads(1, 1));
        Assert.True(ThreadPool.SetMaxThreads(1, 1));
        DiskMeter.InterceptSqlite();

        // A request that is awaited but not being handled is in transit, and may still add a change to the commit. So may a read of the
        // database, which the thread pool both starts and continues.
        _storeClock = new LockstepClock(Clock, mayContinue: () => !IsReading && IsComputingFinished(Peers.HandlingCount) && !IsReading);
        _isQuiet = () => IsComputingFinished(Peers.LongPollCount) && !DiskMeter.IsSyncing && !_storeClock.IsBlockingWriter;
    }

    /// <summary>The clock of the client and of all nodes.</summary>
    internal FakeTimeProvider Clock { get; } = new(new DateTimeOffset(2030, 1, 1, 0, 0, 0, TimeSpan.Zero));

    internal PeerMeter Peers { get; } = new();

    private bool IsReading => _stores.Any(static store => store.IsReadingDatabase);

    /// <summary>Opens a store whose disk access is metered. Any thread may call this.</summary>
    internal SqliteRecordStore OpenStore(SqliteStoreOptions options, PartitionSpace space)
    {
        var store = SqliteStoreFactory.Open(options, space, _storeClock, NullLogger.Instance, DiskMeter.OpenLog);
        ImmutableInterlocked.Update(ref _stores, stores => stores.Add(store));
        return store;
    }

    /// <summary>Waits for a task, and then until the process is quiet.</summary>
    internal void Complete(Task task)
    {
        Assert.True(task.Wait(TestTimeout.Max), "The operation does not complete. It may be waiting for the clock, which stands still.");
        WaitUntilQuiet();
    }

    /// <summary>Waits until no request, computation or commit is in progress, apart from the long polls of a watch.</summary>
    internal void WaitUntilQuiet() => Assert.True(SpinWait.SpinUntil(_isQuiet, TestTimeout.Max), "The nodes do not finish their work.");

    /// <summary>Advances the clock in small steps, and lets the nodes finish their work after each one.</summary>
    internal void Advance(TimeSpan duration)
    {
        for (var remaining = duration; remaining > TimeSpan.Zero; remaining -= MaxClockStep)
        {
            Clock.Advance(remaining < MaxClockStep ? remaining : MaxClockStep);
            WaitUntilQuiet();
        }
    }

    /// <summary>Measures one execution of an action, which must wait until the process is quiet.</summary>
    internal Cost Measure(Action action)
    {
        _storeClock.IsEnabled = true;
        var before = ReadTotals();
        action();
        var after = ReadTotals();
        _storeClock.IsEnabled = false;
        return Cost.FromColumns(column => column.Of(after) - column.Of(before));
    }

    /// <summary>Measures an operation several times, and returns its typical cost.</summary>
    /// <param name="sampleCount">The number of executions.</param>
    /// <param name="prepareAsync">Prepares one execution, which is not measured, and returns the operation.</param>
    internal Cost MeasureTypical(int sampleCount, Func<Task<Func<Task>>> prepareAsync) => Cost.TypicalOf(sampleCount, () =>
    {
        var preparation = prepareAsync();
        Complete(preparation);
        return Measure(() => Complete(Task.Run(preparation.Result)));
    });

    private Cost ReadTotals() =>
        new(Peers.SentCount, DiskMeter.FsyncCount, DiskMeter.WrittenBytes, GC.GetTotalAllocatedBytes(precise: true));

    private bool IsComputingFinished(int maxAwaitedRequests)
    {
        // Compare the number of sent requests before and after, because a thread may send one and finish between the other two checks.
        var sentCount = Peers.SentCount;
        return Peers.AwaitedCount <= maxAwaitedRequests && IsThreadPoolIdle() && Peers.SentCount == sentCount;
    }

    private static bool IsThreadPoolIdle()
    {
        var hasQueuedWork = ThreadPool.PendingWorkItemCount > 0;
        ThreadPool.GetAvailableThreads(out var availableCount, out _);
        ThreadPool.GetMaxThreads(out var maxCount, out _);
        return !hasQueuedWork && availableCount == maxCount;
    }
}
