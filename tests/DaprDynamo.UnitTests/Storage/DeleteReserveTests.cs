using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage;

/// <summary>Checks that linearizable deletes work in a store that is full of small values.</summary>
public sealed class DeleteReserveTests : IDisposable
{
    private const long CapacityBytes = 1024 * 1024;

    private static readonly StoredKey SmallValue = new(Record(new string('x', 500)), null);

    private readonly StoreFolder _folder = new();

    private long FileSizeBytes => new FileInfo(_folder.DatabasePath).Length;

    public void Dispose() => _folder.Dispose();

    /// <summary>Otherwise SQLite's log can take the space that its checkpoint needs, and only a checkpoint could free that space.</summary>
    [Fact]
    public async Task Committed_pages_have_their_disk_space_before_the_checkpoint()
    {
        await using var store = OpenOnSmallDisk();

        await ChangeAsync(store, StoreKeys.Numbered("k", 100), SmallValue);

        Assert.Equal(4096 * _folder.ReadNumber("PRAGMA page_count"), FileSizeBytes);
    }

    [Fact]
    public async Task Deleted_small_values_free_their_pages_before_they_are_reaped()
    {
        await using var store = OpenOnSmallDisk();
        await ChangeAsync(store, StoreKeys.Numbered("k", 400), SmallValue);

        await ChangeAsync(store, StoreKeys.Numbered("k", 400), new(Tombstone(), null));

        Assert.InRange(_folder.ReadNumber("PRAGMA freelist_count"), 20, 100);
    }

    [Theory]
    [Trait("Tier", "CI")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Large_transaction_of_deletes_fits_after_values_and_their_promises_are_rejected(bool isInMemory)
    {
        await using IRecordStore store = isInMemory ? new MemoryRecordStore(OnePartition, 1, CapacityBytes) : OpenOnSmallDisk();
        var anchor = Key("anchor");
        var promised = Core.Paxos.Register.ForKeyWithoutRegister(ballotNumberFloor: 1);
        var decision = new Proposal(new(promised.PromisedBallot, 1), Tombstone().Versions, [])
        {
            Role = new Decision(1, [.. StoreKeys.Numbered(new string('k', 80), 100).Select(key => new IntentReference(key, 1))]),
        };
        await ChangeAsync(store, [anchor], SmallValue);
        await FillAsync(store, "value", SmallValue);
        await FillAsync(store, new string('p', 200), new(null, RegisterStore.Encode(promised)));

        await store.ChangeRegisterAsync(
            anchor, held => held with { Register = RegisterStore.Encode(promised with { Accepted = decision }) }, CancellationToken.None);

        Assert.True(await store.IsFullAsync(CancellationToken.None));
    }

    /// <returns>Whether all changes have succeeded.</returns>
    private static async Task<bool> ChangeAsync(IRecordStore store, IEnumerable<Key> keys, StoredKey stored)
    {
        var changes = keys.Select(key => new KeyChange(key, _ => stored)).ToList();
        await store.ChangeRegistersAsync(changes);
        return changes.TrueForAll(change => change.Failure is null);
    }

    private static async Task FillAsync(IRecordStore store, string prefix, StoredKey stored)
    {
        var hasSpace = true;
        for (var batch = 0; hasSpace; batch++)
        {
            hasSpace = await ChangeAsync(store, StoreKeys.Numbered($"{prefix}{batch}-", 30), stored);
        }
    }

    private SqliteRecordStore OpenOnSmallDisk() => SqliteStoreFactory.Open(
        new() { Folder = _folder.FullPath }, OnePartition, new FakeTimeProvider(), NullLogger.Instance,
        readVolumeSpace: _ => (CapacityBytes - FileSizeBytes - new FileInfo(_folder.DatabasePath + "-wal").Length, CapacityBytes));
}
