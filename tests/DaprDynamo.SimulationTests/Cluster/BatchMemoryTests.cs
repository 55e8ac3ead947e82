using System.Reflection;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Storage;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>Small batches on keys that hold large values stay within the memory budgets of each node.</summary>
public class BatchMemoryTests
{
    private const int ValueSizeBytes = 50_000;
    private const int BudgetSizeBytes = 10 * ValueSizeBytes;
    private const int ResponseSizeBytes = 4 * ValueSizeBytes;
    private const int ConcurrentReads = 4;
    private const int Batches = 3;

    private static readonly Key[] Keys = [.. Enumerable.Range(0, 150).Select(number => Key.FromText($"key {number}"))];
    private static readonly byte[] Small = "1"u8.ToArray();

    private static readonly StorageNodeOptions Options = LinkedCluster.Strict with
    {
        Capacity = new()
        {
            BulkOperationMemoryBudgetBytes = BudgetSizeBytes,
            BulkReadMemoryBudgetBytes = ConcurrentReads * 1024 * 1024,
            MaxRequestBundleSizeBytes = ValueSizeBytes,
            MaxBundleResponseSizeBytes = ResponseSizeBytes,
        },
    };

    public static TheoryData<string, int> KindsAndNodes()
    {
        var data = new TheoryData<string, int>();
        foreach (var kind in (string[])["get", "strong get", "create", "put", "conditional put", "delete"])
        {
            data.Add(kind, 1);
            data.Add(kind, 5);
        }

        return data;
    }

    [Theory]
    [MemberData(nameof(KindsAndNodes))]
    public async Task Memory_use_of_concurrent_batches_is_bounded(string kind, int nodes)
    {
        var meter = new Meter();
        await using var cluster = await StartAsync(nodes, meter);
        var (operations, expected) = CreateTestCase(kind);

        meter.Pause();
        var running = Enumerable.Range(0, Batches).Select(_ => ExecuteAsync(cluster, operations, TestTimeout.Max)).ToList();
        meter.Resume();
        var batches = await Task.WhenAll(running);

        // Check the peak memory use. Allow each node twice its budget, because a slow replica may still be reading values for an operation
        // that has already reached its quorum and completed.
        Assert.InRange(meter.PeakSizeBytes, ValueSizeBytes, nodes * ((2 * BudgetSizeBytes) + (ConcurrentReads * ValueSizeBytes)));
        Assert.All(batches, results => Assert.InRange(results.Sum(result => result.Versions.ValuesSizeBytes), 0, ResponseSizeBytes));
        var statuses = batches.SelectMany(results => results).Select(result => result.Status).ToHashSet();
        statuses.Remove(kind == "delete" ? OperationStatus.NotFound : OperationStatus.LeftOut);
        Assert.Equal([expected], statuses);
    }

    [Fact]
    public async Task Rejected_writes_return_only_the_ETag_once_the_response_size_limit_is_reached()
    {
        await using var cluster = await StartAsync(nodes: 1, new Meter());

        var results = await ExecuteAsync(cluster, CreateTestCase("create").Operations, TestTimeout.Max);

        Assert.All(results.Take(4), result => Assert.Equal(ValueSizeBytes, result.Versions.ValuesSizeBytes));
        Assert.All(results.Take(4), result => Assert.False(result.AreValuesOmitted));
        Assert.All(results.Skip(4), result => Assert.True(result.AreValuesOmitted));
        Assert.All(results, result => Assert.NotNull(RecordTag.Of(result.Versions)));
    }

    [Fact]
    public async Task Exhausted_memory_budget_rejects_a_large_write_but_serves_a_small_read()
    {
        var meter = new Meter();
        await using var cluster = await StartAsync(nodes: 1, meter);
        var puts = CreateTestCase("put").Operations;
        meter.Pause(onlyChanges: true);
        var holding = ExecuteAsync(cluster, puts[..10], TestTimeout.Max);
        await Poll.UntilAsync(
            () => meter.PausedChanges == 10, () => $"The writes have not reached the store. Paused writes: {meter.PausedChanges}");

        var rejected = Assert.Single(await ExecuteAsync(cluster, [puts[10]], TimeSpan.FromMilliseconds(100)));
        var small = Assert.Single(await ExecuteAsync(cluster, [new ReadKey(Key.FromText("missing"), null)], TestTimeout.Max));
        meter.Resume();

        Assert.Equal((OperationStatus.Overloaded, true), (rejected.Status, rejected.HadNoEffect));
        Assert.Equal(OperationStatus.NotFound, small.Status);
        Assert.All(await holding, result => Assert.Equal(OperationStatus.Written, result.Status));
        var stored = Assert.Single(await ExecuteAsync(cluster, [new ReadKey(puts[10].Key, null)], TestTimeout.Max));
        Assert.Single(stored.Versions.Siblings);
    }

    /// <returns>
    /// One operation per key, and the status that at least one of them must return. Other statuses are possible: if several batches delete
    /// a key concurrently, the later deletes find no value.
    /// </returns>
    private static (KeyOperation[] Operations, OperationStatus Expected) CreateTestCase(string kind) => kind switch
    {
        "get" => (ForEachKey(key => new ReadKey(key, null)), OperationStatus.Found),
        "strong get" => (ForEachKey(key => new ReadKey(key, null) { IsLinearizable = true }), OperationStatus.Found),
        "create" => (ForEachKey(key => WriteKey.Create(key, null, Small)), OperationStatus.AlreadyExists),
        "put" => (ForEachKey(key => WriteKey.Put(key, null, Small, VersionVector.Empty)), OperationStatus.Written),
        "conditional put" =>
            (ForEachKey(key => WriteKey.Linearizable(key, null, Small, Condition.NoValue)), OperationStatus.ConditionFailed),
        _ => (ForEachKey(key => WriteKey.Delete(key, null, seen: null)), OperationStatus.Deleted),
    };

    private static KeyOperation[] ForEachKey(Func<Key, KeyOperation> operation) => [.. Keys.Select(operation)];

    private static async Task<LinkedCluster> StartAsync(int nodes, Meter meter)
    {
        var cluster = await LinkedCluster.StartAsync(
            nodes, _ => MeteredStore.Create(new MemoryRecordStore(new PartitionSpace(16)), meter), Options);
        var large = new byte[ValueSizeBytes];
        var created = await ExecuteAsync(cluster, ForEachKey(key => WriteKey.Create(key, quorum: 3, large)), TestTimeout.Max);
        Assert.All(created, result => Assert.Equal(OperationStatus.Created, result.Status));
        return cluster;
    }

    private static Task<IReadOnlyList<OperationResult>> ExecuteAsync(LinkedCluster cluster, KeyOperation[] operations, TimeSpan timeout) =>
        cluster["node-1"].Keys.ExecuteAllAsync(
            operations, ResponseSizeBytes, Deadline.After(timeout, TimeProvider.System), CancellationToken.None);

    /// <summary>Tracks the total size of the records that the stores are reading or changing, and can pause those calls.</summary>
    private sealed class Meter
    {
        private readonly Lock _lock = new();
        private TaskCompletionSource? _resumed;
        private bool _pausesOnlyChanges;
        private long _sizeBytes;

        internal long PeakSizeBytes { get; private set; }

        internal int PausedChanges { get; private set; }

        internal void Pause(bool onlyChanges = false)
        {
            _pausesOnlyChanges = onlyChanges;
            _resumed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        internal void Resume() => _resumed!.SetResult();

        internal async ValueTask<StoredRecord?> MeasureAsync(IRecordStore store, Key key, RecordChange? change)
        {
            var before = await store.ReadAsync(key, CancellationToken.None);
            var sizeBytes = before?.Versions.ValuesSizeBytes ?? 0;
            var pause = change is null && _pausesOnlyChanges ? null : _resumed?.Task;
            lock (_lock)
            {
                _sizeBytes += sizeBytes;
                PeakSizeBytes = Math.Max(PeakSizeBytes, _sizeBytes);
                PausedChanges += change is not null && pause is not null ? 1 : 0;
            }

            await (pause ?? Task.CompletedTask);
            await Task.Yield();
            lock (_lock)
            {
                _sizeBytes -= sizeBytes;
            }

            return change is null ? before : await store.ChangeAsync(key, change, CancellationToken.None);
        }
    }

    /// <summary>A store whose reads and changes of records go through a <see cref="Meter"/>.</summary>
    [System.Diagnostics.CodeAnalysis.SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from it.")]
    private class MeteredStore : DispatchProxy
    {
        private IRecordStore _store = null!;
        private Meter _meter = null!;

        internal static IRecordStore Create(IRecordStore store, Meter meter)
        {
            var proxy = Create<IRecordStore, MeteredStore>();
            ((MeteredStore)proxy)._store = store;
            ((MeteredStore)proxy)._meter = meter;
            return proxy;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Name switch
        {
            nameof(IRecordStore.ReadAsync) or nameof(IRecordStore.ChangeAsync) =>
                new ValueTask<StoredRecord?>(_meter.MeasureAsync(_store, (Key)args![0]!, args[1] as RecordChange).AsTask()),
            _ => targetMethod.Invoke(_store, args),
        };
    }
}
