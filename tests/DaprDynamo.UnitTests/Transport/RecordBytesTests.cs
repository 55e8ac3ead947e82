using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Storage;
using DaprDynamo.Storage.Configuration;
using DaprDynamo.UnitTests.Storage;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>
/// A record is encoded once, and those bytes are reused all the way from the coordinator's disk to another replica's disk.
/// </summary>
public sealed class RecordBytesTests : IDisposable
{
    private readonly StoreFolder _coordinator = new();
    private readonly StoreFolder _replica = new();

    [Fact]
    public async Task Write_is_encoded_once_for_all_disks_and_messages()
    {
        // The coordinator encodes the record when it stores it.
        await using var coordinator = await OpenAsync(_coordinator);
        await coordinator.ChangeAsync(Key("a"), Write("0"), CancellationToken.None);
        var written = (await coordinator.ChangeAsync(Key("a"), Write("1"), CancellationToken.None))!.Versions;
        Assert.NotNull(written.CachedEncoding);

        // Check that each message to a replica reuses the record's cached bytes instead of encoding the record again.
        var merge = new MergeReplica(Key("a"), written, MergeCause.Write, default);
        AssertSame(written.CachedEncoding.Value, merge.Encode().LargeValue);
        AssertSame(written.CachedEncoding.Value, merge.Encode().LargeValue);

        // The replica stores the received bytes without encoding the record again.
        var message = merge.Encode().ToArray();
        var arrived = message.AsMemory(message.AsSpan().IndexOf(written.CachedEncoding.Value.Span), written.CachedEncoding.Value.Length);
        var decoded = Assert.IsType<MergeReplica>(PeerRequest.Decode(message, "node-1")).Versions;
        await using var replica = await OpenAsync(_replica);
        await replica.ChangeAsync(Key("a"), Write("0"), CancellationToken.None);
        var stored = await replica.ChangeAsync(
            Key("a"), current => current! with { Versions = current.Versions.Merge(decoded) }, CancellationToken.None);
        AssertSame(arrived, stored!.Versions.CachedEncoding!.Value);
        Assert.Equal("1", Value(await replica.ReadAsync(Key("a"), CancellationToken.None)));
    }

    public void Dispose()
    {
        _coordinator.Dispose();
        _replica.Dispose();
    }

    private static Task<SqliteRecordStore> OpenAsync(StoreFolder folder) => SqliteRecordStore.OpenAsync(
        new SqliteStoreOptions { Folder = folder.FullPath },
        OnePartition,
        TimeProvider.System,
        NullLogger.Instance,
        CancellationToken.None);

    private static void AssertSame(ReadOnlyMemory<byte> expected, ReadOnlyMemory<byte> actual)
    {
        Assert.True(MemoryMarshal.TryGetArray(expected, out var one) && MemoryMarshal.TryGetArray(actual, out var other)
            && ReferenceEquals(one.Array, other.Array) && one.Offset == other.Offset && one.Count == other.Count);
    }
}
