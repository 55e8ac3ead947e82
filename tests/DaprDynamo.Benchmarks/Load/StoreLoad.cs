using System.Diagnostics;

namespace DaprDynamo.Benchmarks.Load;

/// <summary>Runs workloads on a set of benchmark clients, either as fast as the store responds or at a steady total rate.</summary>
internal sealed class StoreLoad(IReadOnlyList<IStoreClient> clients) : IDisposable
{
    /// <summary>The maximum number of clients that contend for the shared key.</summary>
    public const int MaxContendingClients = 16;

    /// <summary>The maximum number of clients that send batches of overwrites or create keys. More would overload a cold node.</summary>
    public const int MaxBatchClients = 4;

    private const int RequestsPerWrite = 5;
    private const int LockedKeyClients = 4;

    /// <summary>Whether the clients support conditional writes.</summary>
    public bool SupportsConditionalWrites { get; } = clients.All(static client => client is IConditionalClient);

    /// <summary>Whether the clients support transactions.</summary>
    public bool SupportsTransactions { get; } = clients.All(static client => client is ITransactionClient);

    /// <summary>Whether the clients support creates of new keys, overwrites and strong reads.</summary>
    public bool SupportsSessions { get; } = clients.All(static client => client is ISessionClient);

    /// <summary>Whether the clients support renewals.</summary>
    public bool SupportsRenewals { get; } = clients.All(static client => client is ISessionClient { SupportsRenewals: true });

    /// <summary>Whether the clients support increments.</summary>
    public bool SupportsIncrements { get; } = clients.All(static client => client is ICounterClient);

    /// <summary>Whether the clients share one typed client.</summary>
    public bool UsesTypedClient { get; } = clients[0] is TypedKeyClient;

    /// <summary>The number of keys in each batch, or null if the clients do not support batches.</summary>
    public int? BatchSize { get; } = (clients[0] as IBatchClient)?.BatchSize;

    /// <summary>Creates a load whose clients use DaprDynamo's key API.</summary>
    /// <param name="nodes">The nodes. Each client connects to one of them.</param>
    /// <param name="connections">The number of clients.</param>
    /// <param name="keys">The total number of keys, which is divided among the clients.</param>
    /// <param name="valueSizeBytes">The size of each value in bytes of JSON.</param>
    /// <param name="firstClient">The number of the first client. A client's keys are derived from its number.</param>
    public static StoreLoad OfKeyApi(IReadOnlyList<Uri> nodes, int connections, int keys, int valueSizeBytes, int firstClient = 0)
    {
        var value = '"' + new string('v', valueSizeBytes - 2) + '"';
        var clients = Enumerable.Range(firstClient, connections)
            .Select(number => new KeyApiClient(new KeyClient(nodes, number), number, keys / connections, value));
        return new([.. clients]);
    }

    /// <summary>Creates the keys. This must precede every other workload.</summary>
    public Task CreateKeysAsync() => ForEachClientAsync(static client => client.CreateKeysAsync());

    /// <summary>Creates the session keys. This must precede the workloads that use them.</summary>
    public Task CreateSessionsAsync() => ForEachClientAsync(static client => ((ISessionClient)client).CreateSessionsAsync());

    /// <summary>
    /// Creates the keys, then runs writes and reads for <paramref name="warmUp"/> each, so that the JIT compiler optimizes the store.
    /// </summary>
    public async Task PrepareAsync(TimeSpan warmUp)
    {
        await CreateKeysAsync();
        await MeasurePutsAsync(warmUp);
        await MeasureGetsAsync(warmUp);
    }

    /// <summary>Measures unconditional writes.</summary>
    /// <param name="duration">How long to send.</param>
    /// <param name="rate">The total requests per second, or null to send as fast as responses arrive.</param>
    public Task<RequestStatistics> MeasurePutsAsync(TimeSpan duration, double? rate = null) =>
        MeasureAsync(duration, rate, static (client, _) => client.PutAsync());

    /// <summary>Measures reads. The parameters are those of <see cref="MeasurePutsAsync"/>.</summary>
    public Task<RequestStatistics> MeasureGetsAsync(TimeSpan duration, double? rate = null) =>
        MeasureAsync(duration, rate, static (client, _) => client.GetAsync());

    /// <summary>Measures batches of writes.</summary>
    public Task<RequestStatistics> MeasureBatchPutsAsync(TimeSpan duration) =>
        MeasureAsync(duration, rate: null, static (client, _) => ((IBatchClient)client).PutBatchAsync());

    /// <summary>Measures batches of reads.</summary>
    public Task<RequestStatistics> MeasureBatchGetsAsync(TimeSpan duration) =>
        MeasureAsync(duration, rate: null, static (client, _) => ((IBatchClient)client).GetBatchAsync());

    /// <summary>Measures a mix of four reads for every write. The parameters are those of <see cref="MeasurePutsAsync"/>.</summary>
    public Task<RequestStatistics> MeasureReadWriteMixAsync(TimeSpan duration, double? rate = null) =>
        MeasureAsync(duration, rate, static (client, sent) => sent % RequestsPerWrite == 0 ? client.PutAsync() : client.GetAsync());

    /// <summary>Measures conditional writes without contention: each client writes its own keys.</summary>
    public Task<RequestStatistics> MeasureUncontendedCasAsync(TimeSpan duration) =>
        MeasureAsync(duration, rate: null, static (client, _) => ((IConditionalClient)client).CompareAndSwapOwnKeyAsync());

    /// <summary>
    /// Measures conditional writes under contention: up to <see cref="MaxContendingClients"/> clients write the same key.
    /// </summary>
    public Task<RequestStatistics> MeasureContendedCasAsync(TimeSpan duration) =>
        MeasureAsync(
            duration, rate: null, static (client, _) => ((IConditionalClient)client).CompareAndSwapSharedKeyAsync(), MaxContendingClients);

    /// <summary>Measures increments of one key by all clients.</summary>
    public Task<RequestStatistics> MeasureIncrementsAsync(TimeSpan duration) =>
        MeasureAsync(duration, rate: null, static (client, _) => ((ICounterClient)client).IncrementAsync());

    /// <summary>Measures transactions without contention.</summary>
    public Task<RequestStatistics> MeasureTransactionsAsync(TimeSpan duration) =>
        MeasureAsync(duration, rate: null, static (client, _) => ((ITransactionClient)client).TransactOnOwnKeysAsync());

    /// <summary>Measures one kind of request of <see cref="ISessionClient"/>.</summary>
    public Task<RequestStatistics> MeasureSessionsAsync(TimeSpan duration, Func<ISessionClient, Task<int>> sendAsync) =>
        MeasureAsync(duration, rate: null, (client, _) => sendAsync((ISessionClient)client));

    /// <summary>Measures overwrites, while further callers of the same typed client overwrite a key that transactions lock.</summary>
    public async Task<RequestStatistics> MeasureBesideLockedKeyAsync(TimeSpan duration)
    {
        var typed = (TypedKeyClient)clients[0];
        var rivals = SteadyLoad.SendAsync(
            LockedKeyClients, rate: null, duration, number => number == 0 ? typed.LockSharedKeyAsync() : typed.OverwriteAsync(true));
        var tally = await MeasureSessionsAsync(duration, static client => client.OverwriteAsync(usesSharedKey: false));
        await rivals;
        return tally;
    }

    /// <summary>Measures batches of overwrites, from up to <see cref="MaxBatchClients"/> clients.</summary>
    public Task<RequestStatistics> MeasureBatchOverwritesAsync(TimeSpan duration) =>
        MeasureAsync(duration, rate: null, static (client, _) => ((ISessionClient)client).OverwriteBatchAsync(), MaxBatchClients);

    /// <summary>Closes the minimal clients' connections. Unlike the others, they notice a restart only by a failed request.</summary>
    public void Disconnect() => clients.OfType<KeyApiClient>().ToList().ForEach(static client => client.Disconnect());

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var client in clients)
        {
            client.Dispose();
        }
    }

    private Task ForEachClientAsync(Func<IStoreClient, Task> sendAsync) => Parallel.ForEachAsync(
        clients,
        new ParallelOptions { MaxDegreeOfParallelism = UsesTypedClient ? MaxBatchClients : clients.Count },
        async (client, _) => await sendAsync(client));

    private async Task<RequestStatistics> MeasureAsync(
        TimeSpan duration, double? rate, Func<IStoreClient, int, Task<int>> sendAsync, int maxClients = int.MaxValue)
    {
        var tally = new RequestStatistics();
        var latencies = clients.Take(maxClients).Select(_ => tally.CreateLatencyList()).ToList();
        await SteadyLoad.SendAsync(latencies.Count, rate, duration, async number =>
        {
            var sent = Stopwatch.GetTimestamp();
            tally.RecordStatus(await sendAsync(clients[number], latencies[number].Count));
            latencies[number].Add(Stopwatch.GetTimestamp() - sent);
        });
        tally.Stop();
        return tally;
    }
}
