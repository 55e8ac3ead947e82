using DaprDynamo.Client;

namespace DaprDynamo.Benchmarks.Load;

/// <summary>A benchmark client that uses the typed client, as an application does. Its values have no TTL, like those of etcd.</summary>
/// <param name="client">The typed client, which all benchmark clients share.</param>
/// <param name="number">The client's number, from which its keys are derived.</param>
/// <param name="keys">The number of keys.</param>
/// <param name="value">The value of every key.</param>
internal sealed class TypedKeyClient(DaprDynamoClient client, int number, int keys, string value)
    : ITransactionClient, ISessionClient, ICounterClient
{
    private const string SharedKey = "load/shared";
    private const string SharedSessionKey = "session/shared";

    private readonly string[] _clocks = new string[keys];
    private readonly string[] _tags = new string[keys];
    private string? _sharedTag;
    private int _next;
    private int _createdCount;

    /// <summary>The client for increments. A shared one would queue its updates of a key, which separate processes cannot.</summary>
    public DaprDynamoClient? OwnClient { get; init; }

    public bool SupportsRenewals => false;

    /// <summary>Creates a typed client that discovers the other nodes.</summary>
    public static DaprDynamoClient Connect(HttpClient http, IEnumerable<Uri> nodes, bool combinesRequests = false) => new(
        http,
        new DaprDynamoClientOptions
        {
            Nodes = [.. nodes.Select(static node => node.GetLeftPart(UriPartial.Authority))],
            CombineRequests = combinesRequests,
        });

    public async Task CreateKeysAsync()
    {
        foreach (var chunk in Enumerable.Range(0, keys).Chunk(ISessionClient.OverwritesPerBatch))
        {
            var batch = new KeyBatch();
            var creates = Array.ConvertAll(chunk, key => batch.Create(KeyOf(key), value));
            await client.BatchAsync(batch);
            foreach (var (key, create) in chunk.Zip(creates))
            {
                Remember(key, create.Result.Current);
            }
        }
    }

    public Task<int> PutAsync() => TryAsync(async () =>
    {
        var key = NextKey();
        _clocks[key] = await client.PutAsync(KeyOf(key), value, _clocks[key]);

        // A put returns no ETag.
        _tags[key] = "*";
        return 200;
    });

    public Task<int> GetAsync() => ReadValueAsync(KeyOf(NextKey()), ReadConsistency.Eventual);

    public Task<int> CompareAndSwapOwnKeyAsync() => TryAsync(async () =>
    {
        var key = NextKey();
        var result = await client.TryReplaceAsync(KeyOf(key), value, _tags[key]);
        Remember(key, result.Current);
        return result.Replaced ? 200 : 412;
    });

    public Task<int> CompareAndSwapSharedKeyAsync() => TryAsync(async () =>
    {
        _sharedTag ??= (await client.TryCreateAsync(SharedKey, value)).Current.ETag!;
        ReplaceResult<string> result;
        do
        {
            result = await client.TryReplaceAsync(SharedKey, value, _sharedTag);
            _sharedTag = result.Current.ETag!;
        }
        while (!result.Replaced);
        return 200;
    });

    public Task<int> IncrementAsync() => TryAsync(async () => (await (OwnClient ?? client).IncrementAsync("counter")).Applied ? 200 : 409);

    public Task<int> IncrementOwnKeyAsync() =>
        TryAsync(async () => (await client.IncrementAsync($"counter/{number}/{NextKey()}")).Applied ? 200 : 409);

    /// <summary>Overwrites the shared key in a transaction with so many other keys that it stays locked for a while.</summary>
    public Task<int> LockSharedKeyAsync() => TryAsync(async () =>
    {
        var transaction = new KeyTransaction();
        foreach (var key in Enumerable.Range(0, ISessionClient.OverwritesPerBatch).Select(static index => $"locked/{index}"))
        {
            transaction.Overwrite(key, value);
        }

        transaction.Overwrite(SharedSessionKey, value);
        return (await client.TransactAsync(transaction)).Committed ? 200 : 412;
    });

    public Task<int> TransactOnOwnKeysAsync() => TryAsync(async () =>
    {
        var transaction = new KeyTransaction();
        var writes = Enumerable.Range(0, ITransactionClient.KeysPerTransaction).Select(_ => NextKey())
            .ToDictionary(static key => key, key => transaction.TryReplace(KeyOf(key), value, _tags[key]));
        var result = await client.TransactAsync(transaction);
        foreach (var (key, write) in writes.Where(static each => each.Value.Succeeded))
        {
            Remember(key, write.Result);
        }

        return result.Committed ? 200 : 412;
    });

    public async Task CreateSessionsAsync()
    {
        await client.OverwriteAsync(SharedSessionKey, value);
        for (var count = 0; count < keys; count += ISessionClient.OverwritesPerBatch)
        {
            var status = await OverwriteBatchAsync();
            if (status != 200)
            {
                throw new InvalidOperationException($"A session was not created: {status}.");
            }
        }
    }

    public Task<int> CreateNewKeyAsync() => TryAsync(async () => (await client.CreateAsync(NewKey(), value)).Created ? 201 : 409);

    public Task<int> OverwriteNewKeyAsync() => OverwriteAsync(NewKey());

    public Task<int> OverwriteAsync(bool usesSharedKey) => OverwriteAsync(NextSessionKey(usesSharedKey));

    public Task<int> OverwriteBatchAsync() => TryAsync(async () =>
    {
        var batch = new KeyBatch();
        var writes = Enumerable.Range(0, Math.Min(keys, ISessionClient.OverwritesPerBatch))
            .Select(_ => batch.Overwrite(NextSessionKey(usesSharedKey: false), value))
            .ToList();
        await client.BatchAsync(batch);
        return writes.TrueForAll(static write => write.Succeeded) ? 200 : RequestStatistics.NoResponseStatus;
    });

    public Task<int> GetStrongAsync(bool usesSharedKey) => ReadValueAsync(NextSessionKey(usesSharedKey), ReadConsistency.Strong);

    public Task<int> RenewAsync(bool usesSharedKey) => throw new NotSupportedException("The values have no TTL.");

    public void Dispose()
    {
    }

    private static async Task<int> TryAsync(Func<Task<int>> sendAsync)
    {
        try
        {
            return await sendAsync();
        }
        catch (DaprDynamoException failure)
        {
            return (int?)failure.Status ?? RequestStatistics.NoResponseStatus;
        }
    }

    private Task<int> OverwriteAsync(string key) => TryAsync(async () =>
    {
        await client.OverwriteAsync(key, value);
        return 200;
    });

    private Task<int> ReadValueAsync(string key, ReadConsistency consistency) =>
        TryAsync(async () => (await client.GetAsync<string>(key, consistency)).Exists ? 200 : 404);

    private void Remember(int key, Versioned<string> current)
    {
        _clocks[key] = current.Clock!;
        _tags[key] = current.ETag!;
    }

    private int NextKey() => _next++ % keys;

    private string KeyOf(int key) => $"load/{number}/{key}";

    private string NewKey() => $"new/{number}/{_createdCount++}";

    private string NextSessionKey(bool usesSharedKey) => usesSharedKey ? SharedSessionKey : $"session/{number}/{NextKey()}";
}
