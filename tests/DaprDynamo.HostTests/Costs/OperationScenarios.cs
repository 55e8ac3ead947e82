using System.Text;
using DaprDynamo.Client;
using DaprDynamo.Cluster;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.StateStore.Workflows;
using Xunit;

namespace DaprDynamo.HostTests.Costs;

/// <summary>
/// Measures each kind of operation as the typed client sends it. Each <c>Prepare</c> method sets up one execution and returns the operation
/// to measure. The operation asserts its result, because a failed request would be cheap. The commit of a linearizable write leaves with
/// its proposer's next message, so such a row includes the commit of one earlier write instead of its own.
/// </summary>
internal sealed class OperationScenarios(MeteredCluster cluster, CostMeter meter)
{
    /// <summary>A value that is 128 bytes of JSON.</summary>
    internal static readonly string Value = new('v', 126);

    private const int SampleCount = 15;
    private const int BulkSampleCount = 9;
    private const int BatchSize = 100;
    private const int ConcurrentWriteCount = 32;
    private const int TransactionKeyCount = 3;
    private const int ListedKeyCount = 100;
    private const int PrefixDeleteKeyCount = 10;
    private const int HotKeyOverwriteCount = 5_000;
    private const int WarmUpReadsPerNode = 4_000;
    private const int WarmUpBatchesPerNode = 150;
    private const int SetupConcurrency = 128;

    /// <summary>How long a node with a watch pauses between two polls of a member's change log.</summary>
    private static readonly TimeSpan WatchPollPause = TimeSpan.FromMilliseconds(5);

    /// <summary>How long a watch waits before it reads a changed key.</summary>
    private static readonly TimeSpan WatchReadDelay = TimeSpan.FromMilliseconds(2);

    private readonly DaprDynamoClient _client = cluster.Client;
    private int _keyCount;

    internal IEnumerable<CostRow> Measure()
    {
        // The scrub of a start reads on threads that the meter does not wait for. On a busy machine, it would last for many minutes.
        while (cluster.Engines.Any(static engine => engine.Admin.ScrubProgress.LastPassEndedAt is null))
        {
            meter.Advance(TimeSpan.FromSeconds(1));
        }

        // Take several samples, because the last work that follows a start can fall into the first one.
        var idleCost = Cost.TypicalOf(sampleCount: 3, () => meter.Measure(() => meter.Advance(TimeSpan.FromMinutes(1))));
        yield return new("Idle cluster, one minute", idleCost);

        // The clock can outrun a disk probe, after which the nodes avoid that disk. With the clock stopped, they would do so forever.
        for (var seconds = 0; !AreAllNodesHealthy(); seconds++)
        {
            Assert.True(seconds < 600, "The nodes keep avoiding a healthy proposer.");
            meter.Advance(TimeSpan.FromSeconds(1));
        }

        meter.Complete(WarmUpAsync());
        yield return Row("Get", PrepareGetAsync);
        yield return Row("Get of an absent key", PrepareAbsentGetAsync);
        yield return Row("Create", PrepareCreateAsync);
        yield return Row("Put", PreparePutAsync);
        yield return Row("Delete", PrepareDeleteAsync);
        yield return Row("Conditional create", PrepareConditionalCreateAsync);
        yield return Row("Conditional write", PrepareConditionalWriteAsync);
        yield return Row("Increment", PrepareIncrementAsync);
        yield return Row("Overwrite of a new key", PrepareFirstOverwriteAsync);
        yield return Row("Overwrite", () => PrepareOverwriteAsync(_client, NewKey(), earlierCount: 2));
        yield return Row("Overwrite, after one of another key", PrepareOverwriteInTurnAsync);
        var clientOfOneNode = cluster.CreateClient(1, isRingAware: false);
        yield return Row("Overwrite, forwarded", () => PrepareOverwriteAsync(clientOfOneNode, NewKeyOf("node-2"), earlierCount: 2));
        yield return Row("32 concurrent overwrites, without HTTP", PrepareConcurrentOverwritesAsync, BulkSampleCount);
        yield return Row("Transaction of 3 overwrites", PrepareTransactionAsync);
        yield return Row("Atomic read of 3 keys", PrepareAtomicReadAsync);
        yield return Row("Strong read", PrepareStrongReadAsync);
        yield return Row("Renewal", PrepareRenewalAsync);
        yield return Row("Renewal of a key without a register", PrepareRenewalOfCreatedKeyAsync);

        var listedKeys = CreateKeys("listed/", ListedKeyCount);
        yield return Row("List of 100 keys", () => Task.FromResult(() => ListAsync("listed/", listedKeys)), BulkSampleCount);
        yield return Row("List of 100 values", () => PrepareListOfValuesAsync(ReadConsistency.Eventual), BulkSampleCount);
        yield return Row("List of 100 values, strong", () => PrepareListOfValuesAsync(ReadConsistency.Strong), BulkSampleCount);
        yield return Row("Delete of a prefix with 10 cached keys", PreparePrefixDeleteAsync, BulkSampleCount);
        var batchKeys = CreateKeys("batch/", BatchSize);
        yield return Row("Batch of 100 gets", () => Task.FromResult<Func<Task>>(() => GetAllAsync(_client, batchKeys)), BulkSampleCount);

        // The keys have one coordinator. With several, the speed of their disks would decide whose writes share an fsync.
        var putKeys = CreateKeys("put/", BatchSize, primaryId: "node-2");
        yield return Row("Batch of 100 puts, forwarded", () => PrepareBatchOfPutsAsync(clientOfOneNode, putKeys), BulkSampleCount);

        var hotKey = NewKeyOf("node-1");
        meter.Complete(OverwriteRepeatedlyAsync(hotKey));
        yield return Row("Overwrite after 5,000 of the same key", () => PrepareOverwriteAsync(_client, hotKey, earlierCount: 1));

        using var recent = new RecentMetadata();
        yield return new("Packed workflow: sixth step", Cost.TypicalOf(BulkSampleCount, () => meter.Measure(RunWorkflow(recent, 5).Step)));
        var queried = RunWorkflow(recent, steps: 51);
        yield return new("Packed workflow: status after 51 steps", Cost.TypicalOf(BulkSampleCount, () => meter.Measure(queried.Load)));
        yield return new("Packed workflow: purge", Cost.TypicalOf(BulkSampleCount, () => meter.Measure(RunWorkflow(recent, 11).Purge)));

        // Measure the watch last, because it advances the clock, which would undo the warm-up.
        yield return new("Watch event, without its write", MeasureWatchEvent());
    }

    private bool AreAllNodesHealthy() => cluster.Engines
        .SelectMany(static engine => engine.Membership.Current.MemberIds.Select(engine.Admin.GetHealth))
        .All(static health => health is { IsDiskFaulty: false, IsDiskSlow: false, HasBrokenLink: false });

    private WorkflowReplay RunWorkflow(RecentMetadata recent, int steps)
    {
        var workflow = new WorkflowReplay(_client, recent, NewKey(), call =>
        {
            meter.Complete(Task.Run(call));
            meter.Complete(SendCommitsAsync());
        });
        for (var step = 0; step < steps; step++)
        {
            workflow.Step();
        }

        return workflow;
    }

    /// <summary>Executes many operations for a setup. It calls a node's engine directly, which is much faster than HTTP.</summary>
    private Task RepeatAsync(StorageNode engine, int count, Func<int, KeyOperation> operationOf, Func<OperationResult, bool> isSuccess) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = SetupConcurrency }, async (number, cancellationToken) =>
        {
            var deadline = Deadline.After(TimeSpan.FromSeconds(5), meter.Clock);
            var result = await engine.Keys.ExecuteAsync(operationOf(number), deadline, cancellationToken);
            Assert.True(isSuccess(result), "An operation of the setup failed.");
        });

    /// <summary>Overwrites a key with a new idempotency key each time, so that its replicas store the outcome of each write.</summary>
    private Task OverwriteRepeatedlyAsync(string key)
    {
        var write = OverwriteOf(key);
        return RepeatAsync(cluster.Engines.First(), HotKeyOverwriteCount, WithOwnIdentity, result => result.HasWritten);

        KeyOperation WithOwnIdentity(int number) =>
            write with { IdempotencyIdentity = new RequestIdentity(Id: (ulong)number + 1, Fingerprint: 1) };
    }

    private static WriteKey OverwriteOf(string key) =>
        WriteKey.Linearizable(Key.FromText(key), quorum: null, Encoding.UTF8.GetBytes($"\"{Value}\""), Condition.None);

    private CostRow Row(string operation, Func<Task<Func<Task>>> prepareAsync, int sampleCount = SampleCount) =>
        new(operation, meter.MeasureTypical(sampleCount, () =>
        {
            meter.Complete(SendCommitsAsync());
            return prepareAsync();
        }));

    /// <summary>The clock stands still, so deferred commits do not leave by themselves.</summary>
    private Task SendCommitsAsync() => Task.WhenAll(cluster.Engines.Select(engine => engine.WhenIdleAsync()));

    private string NewKey()
    {
        _keyCount++;
        return $"key/{_keyCount:00000}";
    }

    private string NewKeyOf(string primaryId) =>
        Enumerable.Range(0, 100).Select(_ => NewKey()).First(key => cluster.PrimaryOf(key) == primaryId);

    private List<string> CreateKeys(string prefix, int count, string? primaryId = null)
    {
        var candidates = Enumerable.Range(0, 1000).Select(number => $"{prefix}{number:000}");
        List<string> keys = [.. candidates.Where(key => primaryId is null || cluster.PrimaryOf(key) == primaryId).Take(count)];
        meter.Complete(Task.WhenAll(keys.Select(key => _client.CreateAsync(key, Value))));
        return keys;
    }

    /// <summary>
    /// Puts the nodes into the state that they have under load, and waits until the client has discovered the ring. A node traces every
    /// request at first, and only a small sample once it has had many requests within the same second.
    /// </summary>
    private async Task WarmUpAsync()
    {
        var key = NewKeyOf("node-2");
        await _client.CreateAsync(key, Value, quorum: MeteredCluster.NodeCount);
        var read = new ReadKey(Key.FromText(key), Quorum: 1);
        foreach (var engine in cluster.Engines)
        {
            await RepeatAsync(engine, WarmUpReadsPerNode, _ => read, result => result.Status == OperationStatus.Found);
        }

        // Requests for many keys are sampled separately, in the HTTP layer.
        for (var number = 1; number <= MeteredCluster.NodeCount; number++)
        {
            var client = cluster.CreateClient(number, isRingAware: false);
            await Parallel.ForAsync(0, WarmUpBatchesPerNode, async (_, _) => await GetAllAsync(client, [key]));
        }

        await Poll.ForValueAsync(
            async () => (await _client.GetAsync<string>(key)).Coordinator,
            coordinator => coordinator == "node-2",
            "The client does not discover the ring.");
    }

    private async Task<Func<Task>> PrepareGetAsync()
    {
        var key = NewKey();
        await _client.CreateAsync(key, Value);
        return async () => Assert.True((await _client.GetAsync<string>(key)).Exists);
    }

    private Task<Func<Task>> PrepareAbsentGetAsync()
    {
        var key = NewKey();
        return Task.FromResult<Func<Task>>(async () => Assert.False((await _client.GetAsync<string>(key)).Exists));
    }

    private Task<Func<Task>> PrepareCreateAsync()
    {
        var key = NewKey();
        return Task.FromResult<Func<Task>>(async () => Assert.True((await _client.CreateAsync(key, Value)).Created));
    }

    private async Task<Func<Task>> PreparePutAsync()
    {
        var key = NewKey();
        var clock = (await _client.CreateAsync(key, Value)).Current.Clock!;
        return async () => Assert.False(await _client.PutAsync(key, Value, clock) == clock, "The put did not advance the clock.");
    }

    private async Task<Func<Task>> PrepareDeleteAsync()
    {
        var key = NewKey();
        await _client.CreateAsync(key, Value);
        return async () => Assert.True(await _client.DeleteAsync(key));
    }

    private async Task<Func<Task>> PrepareConditionalCreateAsync()
    {
        var key = NewKeyOf("node-1");
        await _client.OverwriteAsync(NewKeyOf("node-1"), Value);
        return async () => Assert.True((await _client.TryCreateAsync(key, Value)).Created);
    }

    private async Task<Func<Task>> PrepareConditionalWriteAsync()
    {
        var key = NewKey();
        var etag = (await _client.TryCreateAsync(key, Value)).Current.ETag!;
        return async () => Assert.True((await _client.TryReplaceAsync(key, Value, etag)).Replaced);
    }

    private async Task<Func<Task>> PrepareIncrementAsync()
    {
        var key = NewKey();
        await _client.IncrementAsync(key);
        return async () => Assert.Equal(2, (await _client.IncrementAsync(key)).GetInt64());
    }

    private static async Task<Func<Task>> PrepareOverwriteAsync(DaprDynamoClient client, string key, int earlierCount)
    {
        for (var count = 0; count < earlierCount; count++)
        {
            await client.OverwriteAsync(key, Value);
        }

        return async () => Assert.True((await client.OverwriteAsync(key, Value)).Exists);
    }

    private async Task<Func<Task>> PrepareFirstOverwriteAsync()
    {
        await _client.OverwriteAsync(NewKeyOf("node-1"), Value);
        return await PrepareOverwriteAsync(_client, NewKeyOf("node-1"), earlierCount: 0);
    }

    private async Task<Func<Task>> PrepareOverwriteInTurnAsync()
    {
        var overwrite = await PrepareOverwriteAsync(_client, NewKeyOf("node-1"), earlierCount: 2);
        await PrepareOverwriteAsync(_client, NewKeyOf("node-1"), earlierCount: 2);
        return overwrite;
    }

    /// <summary>
    /// Includes their commits. It uses neither HTTP nor idempotency keys, because sockets and the threads that look up receipts would
    /// decide which writes share a message.
    /// </summary>
    private async Task<Func<Task>> PrepareConcurrentOverwritesAsync()
    {
        List<string> keys = [.. Enumerable.Range(0, ConcurrentWriteCount).Select(_ => NewKeyOf("node-1"))];
        await OverwriteAllAsync();
        return OverwriteAllAsync;

        async Task OverwriteAllAsync()
        {
            var deadline = Deadline.After(TimeSpan.FromSeconds(5), meter.Clock);
            var engine = cluster.Engines.First();
            var writes = keys.Select(key => engine.Keys.ExecuteAsync(OverwriteOf(key), deadline, CancellationToken.None));
            Assert.True(Array.TrueForAll(await Task.WhenAll(writes), written => written.HasWritten));
            await SendCommitsAsync();
        }
    }

    private async Task<Func<Task>> PrepareTransactionAsync()
    {
        var keys = await WriteKeysOfAllProposersAsync();
        return async () =>
        {
            var transaction = new KeyTransaction();
            keys.ForEach(key => transaction.Overwrite(key, Value));
            Assert.True((await _client.TransactAsync(transaction)).Committed);
            await SendCommitsAsync();
        };
    }

    private async Task<Func<Task>> PrepareAtomicReadAsync()
    {
        var keys = await WriteKeysOfAllProposersAsync();
        return async () =>
        {
            var transaction = new KeyTransaction();
            var gets = keys.ConvertAll(transaction.Get<string>);
            await _client.TransactAsync(transaction);
            Assert.True(gets.TrueForAll(get => get.Result.Exists));
        };
    }

    private async Task<List<string>> WriteKeysOfAllProposersAsync()
    {
        List<string> keys = [.. Enumerable.Range(1, TransactionKeyCount).Select(number => NewKeyOf($"node-{number}"))];
        await Task.WhenAll(keys.Select(key => _client.OverwriteAsync(key, Value)));
        await SendCommitsAsync();
        return keys;
    }

    private async Task<Func<Task>> PrepareStrongReadAsync()
    {
        var key = NewKey();
        await _client.OverwriteAsync(key, Value);
        await SendCommitsAsync();
        return async () => Assert.True((await _client.GetAsync<string>(key, ReadConsistency.Strong)).Exists);
    }

    private async Task<Func<Task>> PrepareRenewalAsync()
    {
        var key = NewKey();
        var expiresAt = (await _client.OverwriteAsync(key, Value, ttl: TimeSpan.FromMinutes(10))).ExpiresAt;
        await SendCommitsAsync();
        return async () => Assert.True((await _client.RenewAsync<string>(key, TimeSpan.FromMinutes(20))).ExpiresAt > expiresAt);
    }

    private async Task<Func<Task>> PrepareRenewalOfCreatedKeyAsync()
    {
        var key = NewKey();
        var expiresAt = (await _client.CreateAsync(key, Value, TimeSpan.FromMinutes(10), quorum: 3)).Current.ExpiresAt;
        return async () => Assert.True((await _client.RenewAsync<string>(key, TimeSpan.FromMinutes(20))).ExpiresAt > expiresAt);
    }

    private async Task ListAsync(string prefix, List<string> expectedKeys) =>
        Assert.Equal(expectedKeys.Count, await _client.ListAsync(prefix).CountAsync());

    private Task<Func<Task>> PrepareListOfValuesAsync(ReadConsistency consistency) => Task.FromResult<Func<Task>>(async () =>
    {
        var options = new ListOptions { IsReversed = true, Limit = ListedKeyCount, Consistency = consistency };
        Assert.Equal(ListedKeyCount, await _client.ListRangeAsync<string>(new("listed/"), options).CountAsync());
    });

    private Task<Func<Task>> PreparePrefixDeleteAsync()
    {
        var prefix = $"{NewKey()}/";
        var keys = CreateKeys(prefix, PrefixDeleteKeyCount);

        // Load the registers, or the threads that read the database would decide which deletes share a message.
        meter.Complete(Task.WhenAll(keys.Select(key => _client.GetAsync<string>(key, ReadConsistency.Strong, quorum: 3))));
        return Task.FromResult<Func<Task>>(async () => Assert.Equal(PrefixDeleteKeyCount, await _client.DeleteAllAsync(prefix)));
    }

    private static async Task<List<BatchOperation<Versioned<string>>>> GetAllAsync(DaprDynamoClient client, List<string> keys)
    {
        var batch = new KeyBatch();
        var gets = keys.ConvertAll(key => batch.Get<string>(key));
        await client.BatchAsync(batch);
        Assert.True(gets.TrueForAll(get => get.Result.Exists));
        return gets;
    }

    private static async Task<Func<Task>> PrepareBatchOfPutsAsync(DaprDynamoClient client, List<string> keys)
    {
        var gets = await GetAllAsync(client, keys);
        return async () =>
        {
            var batch = new KeyBatch();
            var puts = keys.Zip(gets, (key, get) => batch.Put(key, Value, get.Result.Clock!)).ToList();
            await client.BatchAsync(batch);
            Assert.True(puts.TrueForAll(put => put.Succeeded));
        };
    }

    /// <summary>
    /// Measures what one open stream costs for one changed key. The write happens while the stream's node pauses between two polls of the
    /// change logs, and the measurement starts by ending that pause.
    /// </summary>
    private Cost MeasureWatchEvent()
    {
        meter.Complete(SendCommitsAsync());
        var events = _client.WatchAsync("key/").GetAsyncEnumerator();
        var nextEvent = events.MoveNextAsync().AsTask();

        // Wait until the stream's node polls both other nodes. The first write ends those polls, and so begins the first pause.
        Assert.True(SpinWait.SpinUntil(() => meter.Peers.LongPollCount == MeteredCluster.NodeCount - 1, TestTimeout.Max));
        meter.WaitUntilQuiet();
        meter.Complete(_client.CreateAsync(NewKey(), Value));
        meter.Advance(WatchReadDelay);
        meter.Complete(nextEvent);
        return Cost.TypicalOf(SampleCount, () =>
        {
            var key = NewKey();
            meter.Complete(_client.CreateAsync(key, Value));
            var cost = meter.Measure(() =>
            {
                nextEvent = events.MoveNextAsync().AsTask();
                meter.Advance(WatchPollPause);
                meter.Advance(WatchReadDelay);
                meter.Complete(nextEvent);
            });
            Assert.Equal(key, events.Current.Key);
            return cost;
        });
    }
}
