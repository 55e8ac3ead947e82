using System.Text.Json;
using DaprDynamo.TestKit.Wire;

namespace DaprDynamo.Benchmarks.Load;

/// <summary>
/// A benchmark client for DaprDynamo's key API. It keeps the latest causal context (clock) and ETag of each key for the next write.
/// </summary>
internal sealed class KeyApiClient(KeyClient client, int number, int keys, string value) : IConditionalClient, IBatchClient, ISessionClient
{
    private const string SharedKey = "load/shared";
    private const string SharedSessionKey = "session/shared";
    private const string SessionTtl = "ttl=1200";

    private readonly byte[][] _gets = [.. Enumerable.Range(0, keys).Select(key => WireRequest.ForKey("GET", KeyOf(number, key)))];
    private readonly string[] _clocks = new string[keys];
    private readonly string[] _tags = new string[keys];
    private RoutedKeyClient? _sessionClient;
    private string? _sharedTag;
    private int _next;
    private int _createdCount;

    /// <inheritdoc/>
    public bool SupportsRenewals => true;

    /// <inheritdoc/>
    public async Task CreateKeysAsync()
    {
        for (var key = 0; key < keys; key++)
        {
            var created = await client.SendAsync(WireRequest.ForKey("POST", KeyOf(number, key), $$"""{"value":{{value}}}"""));
            if (created is not { Status: 201 })
            {
                throw new InvalidOperationException($"A key was not created: {created?.Status}.");
            }

            RecordWrite(key, created);
        }
    }

    /// <inheritdoc/>
    public async Task<int> PutAsync()
    {
        var key = _next++ % keys;
        var reply = await client.SendAsync(
            WireRequest.ForKey("PUT", KeyOf(number, key), $$"""{"value":{{value}},"clock":"{{_clocks[key]}}"}"""));
        return RecordWrite(key, reply);
    }

    /// <inheritdoc/>
    public async Task<int> CompareAndSwapOwnKeyAsync()
    {
        var key = _next++ % keys;
        var reply = await client.SendAsync(
            WireRequest.ForKey("PUT", KeyOf(number, key), $$"""{"value":{{value}}}""", $"If-Match: {_tags[key]}"));
        return RecordWrite(key, reply);
    }

    /// <inheritdoc/>
    public async Task<int> CompareAndSwapSharedKeyAsync()
    {
        while (true)
        {
            var reply = await client.SendAsync(_sharedTag is null
                ? WireRequest.ForKey("POST", SharedKey, $$"""{"value":{{value}}}""", "If-None-Match: *")
                : WireRequest.ForKey("PUT", SharedKey, $$"""{"value":{{value}}}""", $"If-Match: {_sharedTag}"));
            if (reply is not { Status: 200 or 201 or 412 })
            {
                return reply?.Status ?? RequestStatistics.NoResponseStatus;
            }

            _sharedTag = reply.Header("ETag");
            if (reply.Status != 412)
            {
                return reply.Status;
            }
        }
    }

    /// <inheritdoc/>
    public Task<int> GetAsync() => ReadValueAsync(client, _gets[_next++ % keys]);

    /// <inheritdoc/>
    public async Task CreateSessionsAsync()
    {
        _sessionClient = await RoutedKeyClient.CreateAsync(client.Node);
        foreach (var key in Enumerable.Range(0, keys).Select(SessionKeyOf).Prepend(SharedSessionKey))
        {
            await _sessionClient.For(key).RequireSuccessAsync(OverwriteOf(key));
        }
    }

    /// <inheritdoc/>
    public Task<int> CreateNewKeyAsync() =>
        SendAsync(client, WireRequest.ForKey("POST", $"new/{number}/{_createdCount++}", $$"""{"value":{{value}}}"""));

    /// <inheritdoc/>
    public Task<int> OverwriteNewKeyAsync()
    {
        var key = $"new/{number}/{_createdCount++}";
        return SendAsync(_sessionClient!.For(key), OverwriteOf(key));
    }

    /// <inheritdoc/>
    public async Task<int> OverwriteBatchAsync()
    {
        var operations = OperationsOf(NextBatch(), key => $$"""{"put":"{{SessionKeyOf(key)}}","value":{{value}}}""");
        var reply = await client.SendAsync(WireRequest.ForBatch(operations, $"?overwrite=true&{SessionTtl}"));
        return reply is { Status: 200 } && reply.Text.Contains("\"status\":5", StringComparison.Ordinal)
            ? RequestStatistics.NoResponseStatus
            : reply?.Status ?? RequestStatistics.NoResponseStatus;
    }

    /// <inheritdoc/>
    public Task<int> OverwriteAsync(bool usesSharedKey)
    {
        var key = NextSessionKey(usesSharedKey);
        return SendAsync(_sessionClient!.For(key), OverwriteOf(key));
    }

    /// <inheritdoc/>
    public Task<int> GetStrongAsync(bool usesSharedKey) => ReadSessionAsync(NextSessionKey(usesSharedKey), "?consistency=strong");

    /// <inheritdoc/>
    public Task<int> RenewAsync(bool usesSharedKey) => ReadSessionAsync(NextSessionKey(usesSharedKey), $"?{SessionTtl}");

    /// <inheritdoc/>
    public int BatchSize { get; } = Math.Min(keys, ISessionClient.OverwritesPerBatch);

    /// <inheritdoc/>
    public async Task<int> PutBatchAsync()
    {
        var first = NextBatch();
        var operations = OperationsOf(first, key => $$"""{"put":"{{KeyOf(number, key)}}","value":{{value}},"clock":"{{_clocks[key]}}"}""");
        var reply = await client.SendAsync(WireRequest.ForBatch(operations));
        if (reply is not { Status: 200 })
        {
            return reply?.Status ?? RequestStatistics.NoResponseStatus;
        }

        using var document = JsonDocument.Parse(reply.Body);
        var status = 200;
        var key = first;
        foreach (var result in document.RootElement.GetProperty("results").EnumerateArray())
        {
            if (result.GetProperty("status").GetInt32() is not 200 and var failed)
            {
                status = failed;
            }
            else
            {
                _clocks[key % keys] = result.GetProperty("clock").GetString()!;
                _tags[key % keys] = result.GetProperty("etag").GetString()!;
            }

            key++;
        }

        return status;
    }

    /// <inheritdoc/>
    public async Task<int> GetBatchAsync()
    {
        var operations = OperationsOf(NextBatch(), key => $$"""{"get":"{{KeyOf(number, key)}}"}""");
        var reply = await client.SendAsync(WireRequest.ForBatch(operations));
        return reply is { Status: 200, Body.Length: var length } && length < value.Length * BatchSize
            ? RequestStatistics.NoResponseStatus
            : reply?.Status ?? RequestStatistics.NoResponseStatus;
    }

    /// <inheritdoc/>
    public void Dispose() => Disconnect();

    /// <inheritdoc cref="KeyClient.Disconnect"/>
    public void Disconnect()
    {
        client.Disconnect();
        _sessionClient?.Disconnect();
    }

    private string SessionKeyOf(int key) => $"session/{number}/{key}";

    private string NextSessionKey(bool usesSharedKey) => usesSharedKey ? SharedSessionKey : SessionKeyOf(_next++ % keys);

    private byte[] OverwriteOf(string key) =>
        WireRequest.ForKey("PUT", key, $$"""{"value":{{value}}}""", query: $"?overwrite=true&{SessionTtl}");

    private Task<int> ReadSessionAsync(string key, string query) =>
        ReadValueAsync(_sessionClient!.For(key), WireRequest.ForKey("GET", key, query: query));

    private static async Task<int> SendAsync(KeyClient connection, byte[] request) =>
        (await connection.SendAsync(request))?.Status ?? RequestStatistics.NoResponseStatus;

    /// <summary>Sends a read. A response that lacks the value counts as no response.</summary>
    private async Task<int> ReadValueAsync(KeyClient connection, byte[] request)
    {
        var reply = await connection.SendAsync(request);
        return reply is { Status: 200, Body.Length: var length } && length < value.Length
            ? RequestStatistics.NoResponseStatus
            : reply?.Status ?? RequestStatistics.NoResponseStatus;
    }

    private int NextBatch()
    {
        var first = _next;
        _next += BatchSize;
        return first;
    }

    private string OperationsOf(int first, Func<int, string> operation) =>
        $$"""{"operations":[{{string.Join(',', Enumerable.Range(first, BatchSize).Select(key => operation(key % keys)))}}]}""";

    private static string KeyOf(int client, int key) => $"load/{client}/{key}";

    /// <summary>Stores the causal context (clock) and ETag of a successful write, and returns the response's status.</summary>
    private int RecordWrite(int key, WireReply? reply)
    {
        if (reply is { Status: 200 or 201 })
        {
            using var document = JsonDocument.Parse(reply.Body);
            _clocks[key] = document.RootElement.GetProperty("clock").GetString()!;
            _tags[key] = reply.Header("ETag")!;
        }

        return reply?.Status ?? RequestStatistics.NoResponseStatus;
    }
}
