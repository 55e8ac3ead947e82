using DaprDynamo.Cluster.Records;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Tests reads that run after a commit has reached the database, but before it has reached the cache.</summary>
public sealed class ReadDuringCommitTests : IDisposable
{
    private const int CacheSizeBytes = 1024 * 1024;

    private static readonly CancellationToken None = CancellationToken.None;

    private readonly StoreFolder _folder = new();
    private readonly DatabaseWriterClock _clock = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(10)]
    [InlineData(CacheSizeBytes)]
    public async Task New_register_is_never_read_together_with_the_old_record(int proposalSizeBytes)
    {
        var options = new SqliteStoreOptions { Folder = _folder.FullPath, MaxLogSizeBytes = 0, MaxCacheSizeBytes = CacheSizeBytes };
        await using var store = await SqliteRecordStore.OpenAsync(options, OnePartition, _clock, NullLogger.Instance, None);
        await store.ChangeRegisterAsync(Key("k"), _ => new StoredKey(Record("old"), Register(new('p', proposalSizeBytes))), None);
        var seen = new List<(bool IsCommitted, string? Value)>();
        _clock.OnRead = () => seen.Add(ReadLikeAnAcceptorAsync(store).GetAwaiter().GetResult());

        await store.ChangeRegisterAsync(Key("k"), _ => new StoredKey(Record("new"), Register("committed")), None);

        _clock.OnRead = null;
        Assert.True(seen.Count >= 2, "The key must be read both before and after the database's commit.");
        Assert.DoesNotContain((IsCommitted: true, Value: "old"), seen);
        Assert.Equal((true, "new"), await ReadLikeAnAcceptorAsync(store));
    }

    private static async Task<(bool IsCommitted, string? Value)> ReadLikeAnAcceptorAsync(SqliteRecordStore store)
    {
        var register = await store.ReadRegisterAsync(Key("k"), None);
        return (Text(register) == "committed", Value(await store.ReadAsync(Key("k"), None)));
    }

    /// <summary>Runs a callback when the database writer reads the clock, which it does before and after each transaction.</summary>
    private sealed class DatabaseWriterClock : FakeTimeProvider
    {
        public Action? OnRead { get; set; }

        public override long GetTimestamp()
        {
            if (Thread.CurrentThread.Name == "database writer")
            {
                OnRead?.Invoke();
            }

            return base.GetTimestamp();
        }
    }
}
