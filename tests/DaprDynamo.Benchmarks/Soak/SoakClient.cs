using System.Diagnostics;
using DaprDynamo.Benchmarks.Load;
using DaprDynamo.TestKit.Wire;
using static System.FormattableString;

namespace DaprDynamo.Benchmarks.Soak;

/// <summary>
/// One connection of the soak's load. Of ten requests, three create a session, one renews the newest session, four overwrite a hot key, one
/// creates three keys in a transaction, and one deletes those of an earlier transaction. Every write has an idempotency key, and none is
/// retried.
/// </summary>
/// <param name="number">Distinguishes the keys of this client from those of the others.</param>
/// <param name="lifetime">The TTL of a session, and the time after which a transaction's keys are deleted.</param>
/// <param name="statistics">Receives the status of each request.</param>
internal sealed class SoakClient(KeyClient connection, int number, int valueSizeBytes, TimeSpan lifetime, RequestStatistics statistics)
    : IDisposable
{
    private const int HotKeys = 50;
    private const int KeysPerTransaction = 3;
    private const int MaxPrintedFailures = 10;

    private readonly string _value = '"' + new string('v', valueSizeBytes - 2) + '"';
    private readonly string _ttl = Invariant($"ttl={lifetime.TotalSeconds:0}");
    private readonly Queue<(long Id, long CreatedAt)> _transactions = [];
    private long _requestCount;
    private long _writeCount;
    private long _overwriteCount;

    /// <summary>The number of requests so far. Thread-safe.</summary>
    public long RequestCount => Interlocked.Read(ref _requestCount);

    /// <summary>The number of keys that have been put or deleted. Thread-safe.</summary>
    public long WriteCount => Interlocked.Read(ref _writeCount);

    private bool IsDeleteDue => _transactions.TryPeek(out var oldest) && Stopwatch.GetElapsedTime(oldest.CreatedAt) >= lifetime;

    public Task SendNextAsync() => (RequestCount % 10) switch
    {
        0 or 3 or 6 => PutAsync(Invariant($"session/{number}/{RequestCount}"), $"?overwrite=true&{_ttl}"),
        7 => SendAsync(WireRequest.ForKey("GET", Invariant($"session/{number}/{RequestCount - 1}"), query: $"?{_ttl}"), writes: 0),
        4 => CreateInTransactionAsync(),
        9 when IsDeleteDue => DeleteAsync(KeysOf(_transactions.Dequeue().Id)),
        _ => OverwriteHotKeyAsync(),
    };

    /// <summary>Deletes the keys that would not expire.</summary>
    public async Task DeleteRemainingAsync()
    {
        while (_transactions.Count > 0)
        {
            await DeleteAsync(KeysOf(_transactions.Dequeue().Id));
        }

        await DeleteAsync([.. Enumerable.Range(0, HotKeys).Select(index => HotKeyOf(index))]);
    }

    public void Dispose() => connection.Dispose();

    private string HotKeyOf(long index) => Invariant($"hot/{number}/{index % HotKeys}");

    private List<string> KeysOf(long transactionId) =>
        [.. Enumerable.Range(0, KeysPerTransaction).Select(index => Invariant($"order/{number}/{transactionId}/{index}"))];

    private Task OverwriteHotKeyAsync()
    {
        _overwriteCount++;
        return PutAsync(HotKeyOf(_overwriteCount), "?overwrite=true");
    }

    private Task CreateInTransactionAsync()
    {
        _transactions.Enqueue((RequestCount, Stopwatch.GetTimestamp()));
        return TransactAsync(KeysOf(RequestCount).ConvertAll(key => $$"""{"create":"{{key}}","value":{{_value}}}"""));
    }

    private Task DeleteAsync(List<string> keys) => TransactAsync(keys.ConvertAll(static key => $$"""{"delete":"{{key}}"}"""));

    private Task PutAsync(string key, string query) =>
        SendAsync(WireRequest.ForKey("PUT", key, $$"""{"value":{{_value}}}""", query: query), writes: 1);

    private Task TransactAsync(List<string> operations) =>
        SendAsync(WireRequest.ForBatch($$"""{"atomic":true,"operations":[{{string.Join(',', operations)}}]}"""), operations.Count);

    private async Task SendAsync(byte[] request, int writes)
    {
        var reply = await connection.SendAsync(request);
        statistics.RecordStatus(reply?.Status ?? RequestStatistics.NoResponseStatus);
        if (reply is not { Status: >= 200 and < 300 } && statistics.Failures <= MaxPrintedFailures)
        {
            Console.WriteLine($"  A request failed: {reply?.Text ?? "no response"}");
        }

        Interlocked.Increment(ref _requestCount);
        Interlocked.Add(ref _writeCount, writes);
    }
}
