using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Storage;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Cluster;

/// <summary>Tests how records are removed from the local store, and what happens to their Paxos registers.</summary>
public sealed class LocalRecordsTests : IAsyncDisposable
{
    private static readonly CancellationToken None = CancellationToken.None;

    private readonly MemoryRecordStore _store = new(OnePartition);
    private readonly LocalRecords _records;

    public LocalRecordsTests() =>
        _records = new(_store, OnePartition, TimeProvider.System, new ClusterTime(TimeProvider.System), new());

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task Removing_the_stored_value_of_a_key_keeps_its_Paxos_state()
    {
        await PutAsync("k");

        Assert.False(await _records.RemoveAsync(Key("k"), _ => false));
        Assert.True(await _records.RemoveAsync(Key("k"), record => Value(record) == "v"));

        Assert.Null(await _records.ReadAsync(Key("k"), None));
        Assert.Equal("promised", Text(await _store.ReadRegisterAsync(Key("k"), None)));
    }

    [Fact]
    public async Task ChangeAsync_throws_if_the_callback_removes_the_record()
    {
        await PutAsync("k");

        await Assert.ThrowsAsync<InvalidOperationException>(() => _records.UpdateRecordAsync(Key("k"), _ => null).AsTask());

        Assert.Equal("v", Value(await _records.ReadAsync(Key("k"), None)));
    }

    [Fact]
    public async Task RemoveAllAsync_deletes_all_records_and_registers()
    {
        await Task.WhenAll(Enumerable.Range(0, 200).Select(i => PutAsync($"k{i}")));
        await _records.RemoveAsync(Key("k7"), _ => true);

        await _records.RemoveAllAsync(None);

        Assert.Empty(await _store.ReadPageAsync(0, null, 1, None));
        Assert.Empty(await _store.ReadRegistersAsync(0, null, 1, None));
    }

    private async Task PutAsync(string key) =>
        await _store.ChangeRegisterAsync(Key(key), held => new(Write("v")(held.Record), Register("promised")), None);
}
