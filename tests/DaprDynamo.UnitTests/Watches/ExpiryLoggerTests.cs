using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage;
using DaprDynamo.UnitTests.Cluster;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Watches;

/// <summary>The expiry logger reads the index only when a value is due, and never skips an expiry without reporting the loss.</summary>
public sealed class ExpiryLoggerTests : IAsyncDisposable
{
    private static readonly CancellationToken None = CancellationToken.None;

    private readonly ChangeLog _log = new(new ManualTime(), new());
    private readonly MemoryRecordStore _store = new(OnePartition);
    private readonly ExpiryLogger _logger;
    private Func<Task> _afterRead = static () => Task.CompletedTask;
    private int _readCount;

    public ExpiryLoggerTests() => _logger = new(OnePartition, _log, (query, _) => ReadAsync(query));

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task Renewed_value_is_logged_once_and_the_index_is_read_only_when_it_may_be_due()
    {
        await StoreAsync("session", 1_000);
        await _logger.LogUpToAsync(0, 100, None);
        await StoreAsync("session", 3_000);

        for (var nowMs = 200; nowMs <= 5_000; nowMs += 100)
        {
            await _logger.LogUpToAsync(0, nowMs, None);
        }

        Assert.Equal([3_000UL], LoggedExpiries());
        Assert.Equal((3, 5_000), (_readCount, _logger.LoggedUpToMs));
    }

    [Fact]
    public async Task Value_that_is_stored_during_a_read_of_the_index_is_logged()
    {
        _afterRead = () => StoreAsync("session", 1_000);
        await _logger.LogUpToAsync(0, 100, None);

        await _logger.LogUpToAsync(0, 1_000, None);

        Assert.Equal([1_000UL], LoggedExpiries());
    }

    [Fact]
    public async Task Failed_read_of_the_index_is_repeated()
    {
        await StoreAsync("session", 1_000);
        _afterRead = static () => throw new StoreBusyException("Busy.");
        await Assert.ThrowsAsync<StoreBusyException>(() => _logger.LogUpToAsync(0, 2_000, None).AsTask());
        Assert.Equal(0, _logger.LoggedUpToMs);
        _afterRead = static () => Task.CompletedTask;

        await _logger.LogUpToAsync(0, 3_000, None);

        Assert.Equal([1_000UL], LoggedExpiries());
    }

    [Fact]
    public async Task Clock_that_is_set_back_past_a_logged_expiry_causes_a_gap_and_a_new_entry()
    {
        await StoreAsync("session", 1_000);
        await _logger.LogUpToAsync(0, 5_000, None);

        _logger.RewindTo(2_000);
        Assert.False(_log.Read(after: 1, [], int.MaxValue).WasLogTruncated);

        _logger.RewindTo(500);
        Assert.True(_log.Read(after: 1, [], int.MaxValue).WasLogTruncated);

        var lastEntry = _log.LastEntryNumber;
        await _logger.LogUpToAsync(0, 1_000, None);
        Assert.Equal(lastEntry + 1, _log.LastEntryNumber);
    }

    private async Task StoreAsync(string key, long expiresAtMs) =>
        _logger.OnRecordStored(Key(key), await _store.ChangeAsync(Key(key), _ => RecordWithExpiries(expiresAtMs), None));

    private async IAsyncEnumerable<DuePage> ReadAsync(DueQuery query)
    {
        _readCount++;
        var page = await _store.Index.ReadDueKeysAsync(query, None);
        await _afterRead();
        yield return page;
    }

    private List<ulong> LoggedExpiries()
    {
        var expiries = new List<ulong>();
        var entries = _log.Read(after: 0, [], int.MaxValue).Changes.Span;
        while (PackedChange.TryRead(ref entries, out var entry))
        {
            expiries.Add(entry.RecordDigestOrExpiryMs);
        }

        return expiries;
    }
}
