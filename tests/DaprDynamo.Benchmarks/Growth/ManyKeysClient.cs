using System.Text.Json;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Wire;

namespace DaprDynamo.Benchmarks.Growth;

/// <summary>A benchmark client that sends single gets and puts, but creates its keys in batches, because it has very many.</summary>
internal sealed class ManyKeysClient(KeyClient client, int number, int keys, int valueSizeBytes) : IStoreClient
{
    private const int BatchSize = 250;

    private readonly string _value = '"' + new string('v', valueSizeBytes - 2) + '"';
    private readonly string[] _clocks = new string[keys];
    private int _next;

    /// <inheritdoc/>
    public Task CreateKeysAsync() => SendBatchesAsync(key => $$"""{"create":"{{KeyOf(key)}}","value":{{_value}}}""");

    /// <inheritdoc/>
    public async Task<int> PutAsync()
    {
        var key = _next++ % keys;
        var reply = await client.SendAsync(WireRequest.ForKey("PUT", KeyOf(key), $$"""{"value":{{_value}},"clock":"{{_clocks[key]}}"}"""));
        if (reply is { Status: 200 })
        {
            using var document = JsonDocument.Parse(reply.Body);
            _clocks[key] = document.RootElement.GetProperty("clock").GetString()!;
        }

        return reply?.Status ?? RequestStatistics.NoResponseStatus;
    }

    /// <inheritdoc/>
    public async Task<int> GetAsync() =>
        (await client.SendAsync(WireRequest.ForKey("GET", KeyOf(_next++ % keys))))?.Status ?? RequestStatistics.NoResponseStatus;

    /// <inheritdoc/>
    public void Dispose() => client.Dispose();

    private string KeyOf(int key) => $"load/{number}/{key}";

    private async Task SendBatchesAsync(Func<int, string> operationOf)
    {
        foreach (var batch in Enumerable.Range(0, keys).Chunk(BatchSize))
        {
            var operations = string.Join(',', batch.Select(operationOf));
            var reply = await client.RequireSuccessAsync(WireRequest.ForBatch($$"""{"operations":[{{operations}}]}"""));
            using var document = JsonDocument.Parse(reply.Body);
            foreach (var (key, result) in batch.Zip(document.RootElement.GetProperty("results").EnumerateArray()))
            {
                _clocks[key] = result.GetProperty("status").GetInt32() is 200 or 201
                    ? result.GetProperty("clock").GetString()!
                    : throw new InvalidOperationException($"An operation on {KeyOf(key)} failed: {result}");
            }
        }
    }
}
