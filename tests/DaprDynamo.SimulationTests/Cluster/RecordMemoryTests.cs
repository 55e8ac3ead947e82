using System.Collections.Concurrent;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Operations;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Storage;
using Xunit;

namespace DaprDynamo.SimulationTests.Cluster;

/// <summary>Small requests for keys that hold large values stay within the memory budgets of each node.</summary>
public class RecordMemoryTests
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
            MaxSmallRecordSizeBytes = 4096,
            OperationMemorySizeBytes = BudgetSizeBytes,
            PeerRequestMemorySizeBytes = ConcurrentReads * ValueSizeBytes,
            MaxRequestBundleSizeBytes = ValueSizeBytes,
            MaxBundleResponseSizeBytes = ResponseSizeBytes,
        },
    };

    public static TheoryData<string, int> KindsAndNodes()
    {
        var data = new TheoryData<string, int>();
        foreach (var kind in (string[])["get", "strong get", "create", "put", "conditional put", "overwrite", "delete"])
        {
            data.Add(kind, 1);
            data.Add(kind, 5);
        }

        return data;
    }

    [Theory]
    [MemberData(nameof(KindsAndNodes))]
    [Trait("Tier", "CI")]
    public async Task Memory_use_of_concurrent_batches_is_bounded(string kind, int nodes)
    {
        var meter = new LoadedRecordMeter();
        await using var cluster = await StartQuietAsync(nodes, _ => meter);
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

    [Theory]
    [MemberData(nameof(KindsAndNodes))]
    [Trait("Tier", "CI")]
    public async Task Memory_use_of_concurrent_single_operations_is_bounded(string kind, int nodes)
    {
        var meter = new LoadedRecordMeter();
        await using var cluster = await StartQuietAsync(nodes, _ => meter);
        var (operations, expected) = CreateTestCase(kind);
        var deadline = Deadline.After(TestTimeout.Max, TimeProvider.System);

        meter.Pause();
        var running = operations.Select(operation => cluster["node-1"].Keys.ExecuteAsync(operation, deadline, default)).ToList();
        meter.Resume();
        var results = await Task.WhenAll(running);

        Assert.InRange(meter.PeakSizeBytes, ValueSizeBytes, nodes * (BudgetSizeBytes + (ConcurrentReads * ValueSizeBytes)));
        Assert.All(results, result => Assert.Equal(expected, result.Status));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Rejected_writes_return_only_the_ETag_once_the_response_size_limit_is_reached()
    {
        await using var cluster = await StartAsync(nodes: 1, new LoadedRecordMeter());

        var results = await ExecuteAsync(cluster, CreateTestCase("create").Operations, TestTimeout.Max);

        Assert.All(results.Take(4), result => Assert.Equal(ValueSizeBytes, result.Versions.ValuesSizeBytes));
        Assert.All(results.Take(4), result => Assert.False(result.AreValuesOmitted));
        Assert.All(results.Skip(4), result => Assert.True(result.AreValuesOmitted));
        Assert.All(results, result => Assert.NotNull(RecordTag.Of(result.Versions)));
    }

    [Fact]
    public async Task Read_is_not_left_out_for_an_earlier_one_that_turns_out_to_have_no_values()
    {
        var results = new BatchResults(CreateTestCase("get").Operations, ResponseSizeBytes, response: null, Deadline.Never);
        Assert.True(await results.ReserveForAsync(0, ResponseSizeBytes));
        var second = results.ReserveForAsync(1, ResponseSizeBytes).AsTask();
        var third = results.ReserveForAsync(2, ResponseSizeBytes).AsTask();
        Assert.False(second.IsCompleted);

        results.Set(0, new OperationResult(OperationStatus.NotFound, "node-1", OperationEffect.None));
        Assert.True(await second);
        results.Set(1, new OperationResult(OperationStatus.NotFound, "node-1", OperationEffect.None));

        Assert.True(await third);
        Assert.False(results.IsLeftOut(3));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Exhausted_memory_budget_rejects_a_large_write_but_serves_a_small_read()
    {
        var meter = new LoadedRecordMeter();
        await using var cluster = await StartAsync(nodes: 1, meter);
        var puts = CreateTestCase("put").Operations;
        meter.Pause(onlyChanges: true);
        var holding = ExecuteAsync(cluster, puts[..10], TestTimeout.Max);
        await Poll.UntilAsync(
            () => meter.PausedChanges == 10, () => $"The writes have not reached the store. Paused writes: {meter.PausedChanges}");

        var rejected = Assert.Single(await ExecuteAsync(cluster, [puts[10]], TimeSpan.FromMilliseconds(100)));
        var small = Assert.Single(await ExecuteAsync(cluster, [new ReadKey(Key.FromText("missing"), null)], TestTimeout.Max));
        meter.Resume();

        Assert.Equal((OperationStatus.Overloaded, OperationEffect.None), (rejected.Status, rejected.Effect));
        Assert.Equal(OperationStatus.NotFound, small.Status);
        Assert.All(await holding, result => Assert.Equal(OperationStatus.Written, result.Status));
        var stored = Assert.Single(await ExecuteAsync(cluster, [new ReadKey(puts[10].Key, null)], TestTimeout.Max));
        Assert.Single(stored.Versions.Siblings);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Large_overwrites_that_have_timed_out_hold_their_memory_until_the_disk_responds()
    {
        var meter = new LoadedRecordMeter();
        await using var cluster = await StartAsync(nodes: 1, meter);
        var large = new byte[BudgetSizeBytes];
        WriteKey Overwrite(string key) => WriteKey.Linearizable(Key.FromText(key), null, large, Condition.None);
        meter.Pause(onlyChanges: true);
        await Poll.UntilAsync(
            async () =>
            {
                await ExecuteAsync(cluster, [Overwrite("first")], TimeSpan.FromMilliseconds(100));
                return meter.PausedChanges > 0;
            },
            () => "The write has not reached the store.");

        var rejected = Assert.Single(await ExecuteAsync(cluster, [Overwrite("second")], TimeSpan.FromMilliseconds(100)));
        meter.Resume();
        var later = Assert.Single(await ExecuteAsync(cluster, [Overwrite("third")], TestTimeout.Max));

        Assert.Equal((OperationStatus.Overloaded, OperationStatus.Written), (rejected.Status, later.Status));
    }

    [Theory]
    [InlineData("overwrite")]
    [InlineData("put")]
    [Trait("Tier", "CI")]
    public async Task Replica_that_lags_behind_the_quorum_loads_only_what_its_budget_allows(string kind)
    {
        var lagging = new LoadedRecordMeter();
        await using var cluster = await StartQuietAsync(nodes: 3, nodeId => nodeId == "node-3" ? lagging : new LoadedRecordMeter());
        var view = cluster["node-1"].Membership.Current;
        var operations = CreateTestCase(kind).Operations.Where(write => view.PreferenceListOf(write.Key).ReplicaIds[0] != "node-3");

        lagging.Pause(onlyChanges: true);
        var results = await ExecuteAsync(cluster, [.. operations], TestTimeout.Max);
        lagging.Resume();

        Assert.All(results, result => Assert.Equal(OperationStatus.Written, result.Status));
        Assert.InRange(lagging.PeakSizeBytes, ValueSizeBytes, ConcurrentReads * ValueSizeBytes);
    }

    [Theory]
    [InlineData("strong get")]
    [InlineData("overwrite")]
    public async Task Proposer_that_has_missed_a_large_value_learns_its_size_first(string kind)
    {
        var stores = new Dictionary<string, MemoryRecordStore>();
        await using var cluster = await LinkedCluster.StartAsync(3, nodeId => stores[nodeId] = new(new PartitionSpace(16)), Options);
        var (operations, expected) = CreateTestCase(kind);
        await ExecuteAsync(cluster, [WriteKey.Create(Keys[0], quorum: 3, new byte[ValueSizeBytes])], TestTimeout.Max);
        var proposerId = cluster["node-1"].Membership.Current.PreferenceListOf(Keys[0]).ReplicaIds[0];
        await stores[proposerId].ChangeAsync(Keys[0], _ => null, CancellationToken.None);
        var responses = new ConcurrentQueue<PeerResponse>();
        cluster.InterceptResponse = response =>
        {
            responses.Enqueue(response);
            return response;
        };

        var deadline = Deadline.After(TestTimeout.Max, TimeProvider.System);
        var result = await cluster[proposerId].Keys.ExecuteAsync(operations[0], deadline, default);

        Assert.Equal(expected, result.Status);
        Assert.Equal(new RecordTooLarge(ValueSizeBytes), responses.First(response => response is RecordTooLarge or AcceptorResponse));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Replica_returns_a_size_only_to_a_sender_that_states_a_limit()
    {
        await using var cluster = await StartAsync(nodes: 3, new LoadedRecordMeter());
        var node = cluster["node-1"];
        var deadline = Deadline.After(TestTimeout.Max, TimeProvider.System);
        var read = new ReadReplica(Keys[0]) { SenderId = "node-2", Ring = node.Membership.Current.RingStep };
        var create = await cluster.CreateForwardRequestAsync("node-1", WriteKey.Create(Keys[0], null, Small), number: 1);
        var limitedCreate = create with { Id = new(77, 2), MaxRecordSizeBytes = ValueSizeBytes - 1 };

        var limitedRead = await node.HandleAsync(read with { MaxRecordSizeBytes = ValueSizeBytes - 1 }, deadline, default);
        var oldRead = await node.HandleAsync(read, deadline, default);
        var limitedResult = ((OperationCoordinated)await node.HandleAsync(limitedCreate, deadline, default)).Result;
        var oldResult = (OperationResult)((OperationCoordinated)await node.HandleAsync(create, deadline, default)).Result;

        Assert.Equal(new RecordTooLarge(ValueSizeBytes), limitedRead);
        Assert.Equal(ValueSizeBytes, Assert.IsType<ReplicaRead>(oldRead).Versions.ValuesSizeBytes);
        Assert.Equal(new NeedsMemory(ValueSizeBytes), limitedResult);
        Assert.Equal((OperationStatus.AlreadyExists, ValueSizeBytes), (oldResult.Status, oldResult.Versions.ValuesSizeBytes));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Read_succeeds_if_replicas_of_an_older_release_ignore_the_limit()
    {
        await using var cluster = await StartAsync(nodes: 5, new LoadedRecordMeter());
        await cluster.CreateAsync(cluster.Walk[0], new string('1', ValueSizeBytes), quorum: 3);
        var record = new ReplicaRead(await cluster.StoredAtAsync(cluster.Walk[0]));
        cluster.InterceptResponse = response => response is RecordTooLarge ? record : response;

        var read = await cluster.GetAsync(cluster.Walk[4]);

        Assert.Equal((OperationStatus.Found, record.Versions), (read.Status, read.Versions));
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
        "overwrite" => (ForEachKey(key => WriteKey.Linearizable(key, null, Small, Condition.None)), OperationStatus.Written),
        _ => (ForEachKey(key => WriteKey.Delete(key, null, seen: null)), OperationStatus.Deleted),
    };

    private static KeyOperation[] ForEachKey(Func<Key, KeyOperation> operation) => [.. Keys.Select(operation)];

    private static async Task<LinkedCluster> StartAsync(int nodes, LoadedRecordMeter meter)
    {
        var cluster = await StartEmptyAsync(nodes, _ => meter);
        await CreateLargeValuesAsync(cluster);
        return cluster;
    }

    private static Task<LinkedCluster> StartEmptyAsync(int nodes, Func<string, LoadedRecordMeter> meterOf) =>
        LinkedCluster.StartAsync(nodes, nodeId => meterOf(nodeId).Wrap(new MemoryRecordStore(new PartitionSpace(16))), Options);

    private static async Task CreateLargeValuesAsync(LinkedCluster cluster)
    {
        var large = new byte[ValueSizeBytes];
        var created = await ExecuteAsync(cluster, ForEachKey(key => WriteKey.Create(key, quorum: 3, large)), TestTimeout.Max);
        Assert.All(created, result => Assert.Equal(OperationStatus.Created, result.Status));
        await Task.WhenAll(cluster.Stores.Keys.Select(nodeId => cluster[nodeId].WhenIdleAsync())).WithTimeoutAsync();
    }

    /// <summary>
    /// Starts a cluster for a test of the meter's peak. The meter cannot distinguish a test's requests from repairs, so the first
    /// anti-entropy exchanges must end before there are values to compare.
    /// </summary>
    private static async Task<LinkedCluster> StartQuietAsync(int nodes, Func<string, LoadedRecordMeter> meterOf)
    {
        var cluster = await StartEmptyAsync(nodes, meterOf);
        await Poll.UntilAsync(
            () => cluster.Stores.Keys.All(nodeId => cluster[nodeId].Admin.LatestExchanges.Count == nodes - 1),
            () => "The first exchanges did not end.");
        await CreateLargeValuesAsync(cluster);
        return cluster;
    }

    private static Task<IReadOnlyList<OperationResult>> ExecuteAsync(LinkedCluster cluster, KeyOperation[] operations, TimeSpan timeout) =>
        cluster["node-1"].Keys.ExecuteAllAsync(
            operations, ResponseSizeBytes, Deadline.After(timeout, TimeProvider.System), CancellationToken.None);
}
