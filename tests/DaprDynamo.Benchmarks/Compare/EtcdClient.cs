using DaprDynamo.Benchmarks.Compare.Etcd;
using DaprDynamo.Benchmarks.Load;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace DaprDynamo.Benchmarks.Compare;

/// <summary>
/// A benchmark client for etcd. It uses etcd's default, linearizable reads. A conditional write is a transaction that compares the key's
/// version.
/// </summary>
internal sealed class EtcdClient(Uri member, int number, int keys, string value) : ITransactionClient, ISessionClient, ICounterClient
{
    private static readonly ByteString SharedKey = ByteString.CopyFromUtf8("load/shared");
    private static readonly ByteString SharedSessionKey = ByteString.CopyFromUtf8("session/shared");

    private readonly GrpcChannel _channel = GrpcChannel.ForAddress(member);
    private readonly ByteString _value = ByteString.CopyFromUtf8(value);

    // The etcd version of each key, which is the number of times that it was written.
    private readonly long[] _versions = new long[keys];
    private KV.KVClient? _client;
    private long _sharedVersion;
    private int _next;
    private int _createdCount;

    /// <inheritdoc/>
    public bool SupportsRenewals => false;

    /// <summary>How long a put waits for its response; null to leave the timeout to the server.</summary>
    public TimeSpan? WriteTimeout { get; init; }

    private KV.KVClient Client => _client ??= new KV.KVClient(_channel);

    /// <inheritdoc/>
    public async Task CreateKeysAsync()
    {
        foreach (var chunk in Enumerable.Range(0, keys).Chunk(ISessionClient.OverwritesPerBatch))
        {
            await WriteAllAsync(chunk.Select(NameOf));
        }

        Array.Fill(_versions, 1);
    }

    /// <inheritdoc/>
    public Task<int> PutAsync() => TryAsync(async () =>
    {
        await WriteAsync(_next++ % keys);
        return 200;
    });

    /// <inheritdoc/>
    public Task<int> GetAsync() => ReadValueAsync(NameOf(_next++ % keys));

    /// <inheritdoc/>
    public async Task CreateSessionsAsync()
    {
        await Client.PutAsync(new PutRequest { Key = SharedSessionKey, Value = _value });
        for (var count = 0; count < keys; count += ISessionClient.OverwritesPerBatch)
        {
            await WriteAllAsync(NextSessionKeys());
        }
    }

    /// <inheritdoc/>
    public Task<int> OverwriteNewKeyAsync() => CreateNewKeyAsync();

    /// <inheritdoc/>
    public Task<int> OverwriteBatchAsync() => TryAsync(async () =>
    {
        await WriteAllAsync(NextSessionKeys());
        return 200;
    });

    /// <inheritdoc/>
    public Task<int> CreateNewKeyAsync() => WriteValueAsync(ByteString.CopyFromUtf8($"new/{number}/{_createdCount++}"));

    /// <inheritdoc/>
    public Task<int> OverwriteAsync(bool usesSharedKey) => WriteValueAsync(NextSessionKey(usesSharedKey));

    /// <inheritdoc/>
    public Task<int> GetStrongAsync(bool usesSharedKey) => ReadValueAsync(NextSessionKey(usesSharedKey));

    /// <inheritdoc/>
    public Task<int> RenewAsync(bool usesSharedKey) => throw new NotSupportedException("etcd renews leases separately from reads.");

    /// <inheritdoc/>
    public Task<int> CompareAndSwapOwnKeyAsync() => TryAsync(async () =>
    {
        var key = _next++ % keys;
        var (isWritten, version) = await CompareAndPutAsync(NameOf(key), _versions[key]);
        _versions[key] = version;
        return isWritten ? 200 : 412;
    });

    /// <inheritdoc/>
    public Task<int> CompareAndSwapSharedKeyAsync() => TryAsync(async () =>
    {
        bool isWritten;
        do
        {
            var result = await CompareAndPutAsync(SharedKey, _sharedVersion);
            isWritten = result.IsWritten;
            _sharedVersion = result.Version;
        }
        while (!isWritten);
        return 200;
    });

    /// <summary>The key's version serves as the count.</summary>
    public Task<int> IncrementAsync() => CompareAndSwapSharedKeyAsync();

    /// <inheritdoc/>
    public Task<int> TransactOnOwnKeysAsync() => TryAsync(async () =>
    {
        var request = new TxnRequest();
        for (var i = 0; i < ITransactionClient.KeysPerTransaction; i++)
        {
            var key = _next++ % keys;
            request.Compare.Add(new Etcd.Compare { Key = NameOf(key), Version = _versions[key] });
            request.Success.Add(new RequestOp { Put = new PutRequest { Key = NameOf(key), Value = _value } });
            _versions[key]++;
        }

        return (await Client.TxnAsync(request)).Succeeded ? 200 : 412;
    });

    /// <inheritdoc/>
    public void Dispose() => _channel.Dispose();

    private static async Task<int> TryAsync(Func<Task<int>> work)
    {
        try
        {
            return await work();
        }
        catch (RpcException)
        {
            return RequestStatistics.NoResponseStatus;
        }
    }

    private ByteString NextSessionKey(bool usesSharedKey) =>
        usesSharedKey ? SharedSessionKey : ByteString.CopyFromUtf8($"session/{number}/{_next++ % keys}");

    private Task<int> ReadValueAsync(ByteString key) => TryAsync(async () =>
    {
        var response = await Client.RangeAsync(new RangeRequest { Key = key });
        return response.Kvs is [var found] && found.Value.Length == _value.Length ? 200 : RequestStatistics.NoResponseStatus;
    });

    private Task<int> WriteValueAsync(ByteString key) => TryAsync(async () =>
    {
        await Client.PutAsync(new PutRequest { Key = key, Value = _value }, deadline: DateTime.UtcNow + WriteTimeout);
        return 200;
    });

    private IEnumerable<ByteString> NextSessionKeys() =>
        Enumerable.Range(0, Math.Min(keys, ISessionClient.OverwritesPerBatch)).Select(_ => NextSessionKey(usesSharedKey: false));

    private async Task WriteAllAsync(IEnumerable<ByteString> names) => await Client.TxnAsync(
        new TxnRequest { Success = { names.Select(key => new RequestOp { Put = new PutRequest { Key = key, Value = _value } }) } });

    private async Task WriteAsync(int key)
    {
        await Client.PutAsync(new PutRequest { Key = NameOf(key), Value = _value });
        _versions[key]++;
    }

    /// <summary>Writes a key only if it still has this version. Returns whether it was written, and the key's current version.</summary>
    private async Task<(bool IsWritten, long Version)> CompareAndPutAsync(ByteString key, long version)
    {
        var response = await Client.TxnAsync(new TxnRequest
        {
            Compare = { new Etcd.Compare { Key = key, Version = version } },
            Success = { new RequestOp { Put = new PutRequest { Key = key, Value = _value } } },
            Failure = { new RequestOp { Range = new RangeRequest { Key = key } } },
        });
        return (response.Succeeded, response.Succeeded ? version + 1 : response.Responses[0].Range.Kvs[0].Version);
    }

    private ByteString NameOf(int key) => ByteString.CopyFromUtf8($"load/{number}/{key}");
}
