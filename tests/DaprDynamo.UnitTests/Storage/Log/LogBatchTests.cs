using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Counts;
using DaprDynamo.Storage.Database;
using DaprDynamo.Storage.Log;
using Xunit;
using static DaprDynamo.TestKit.Storage.StoreSamples;

namespace DaprDynamo.UnitTests.Storage.Log;

public sealed class LogBatchTests
{
    private const ulong Log = 77;

    private static readonly Dictionary<Key, CachedKeyState> Records = new()
    {
        [Key("a")] = CachedKeyState.Of(Record("1")),
        [Key("gone")] = CachedKeyState.Of((StoredRecord?)null),
        [Key("deleted")] = CachedKeyState.Of(Tombstone()),
        [Key(new string('k', Core.Ring.Key.MaxSizeBytes))] = CachedKeyState.Of(
            Record(new string('x', 5000)) with { ActorEpoch = ulong.MaxValue, ChangedAtMs = -1 }),
    };

    private readonly byte[] _bytes = new byte[LogBatch.SizeBytesOf(ChangesOf(Records))];
    private readonly uint _checksum;

    public LogBatchTests() => _checksum = Write(_bytes, Records);

    [Fact]
    public void Batch_reads_back_as_it_was_written()
    {
        Assert.True(LogBatch.TryRead([.. _bytes, 1, 2, 3], Log, [], out var batch));

        Assert.Equal(
            (_checksum, 5u, _bytes.Length, new RecordCounts(4, 3, 2)),
            (batch.Checksum, batch.PreviousChecksum, batch.SizeBytes, batch.Counts));
        Assert.Equal(Records, batch.Keys);
    }

    [Fact]
    public void Paxos_state_survives_a_round_trip_with_and_without_a_stored_value()
    {
        var keys = new Dictionary<Key, CachedKeyState>
        {
            [Key("both")] = CachedKeyState.Of(Record("1")).OverlayOn(CachedKeyState.Of(Register("promised"))),
            [Key("alone")] = CachedKeyState.Of(Register("accepted")),
            [Key("gone")] = CachedKeyState.Of((StoredRegister?)null),
        };
        var bytes = new byte[LogBatch.SizeBytesOf(ChangesOf(keys))];
        Write(bytes, keys);

        Assert.True(LogBatch.TryRead(bytes, Log, [], out var batch));

        var read = batch.Keys
            .GroupBy(pair => pair.Key, pair => pair.Value)
            .ToDictionary(key => key.Key, key => key.Aggregate((known, other) => known.OverlayOn(other)));
        Assert.Equal(keys.Keys, read.Keys);
        Assert.Equal(keys.Values.Select(known => (known.IsRecordCached, Value(known.Record), known.IsRegisterCached, Text(known.Register))),
            read.Values.Select(known => (known.IsRecordCached, Value(known.Record), known.IsRegisterCached, Text(known.Register))));
    }

    /// <summary>The format must not change, because a node that crashed may be upgraded before it replays its log.</summary>
    [Fact]
    public void Log_batch_without_Paxos_state_is_encoded_as_in_earlier_releases() => Assert.Equal(0xD40BBC45u, _checksum);

    [Fact]
    public void Batch_left_over_from_another_write_ahead_log_is_not_read() => Assert.False(LogBatch.TryRead(_bytes, Log + 1, [], out _));

    [Fact]
    public void Truncated_batch_is_not_read() =>
        Assert.All(Enumerable.Range(0, _bytes.Length), size => Assert.False(LogBatch.TryRead(_bytes.AsSpan(0, size), Log, [], out _)));

    [Fact]
    public void Batch_with_a_flipped_bit_is_not_read() => Assert.All(Enumerable.Range(0, _bytes.Length), at =>
    {
        var flipped = _bytes.ToArray();
        flipped[at] ^= (byte)(1 << (at % 8));
        Assert.False(LogBatch.TryRead(flipped, Log, [], out _));
    });

    private static uint Write(byte[] bytes, Dictionary<Key, CachedKeyState> keys) =>
        LogBatch.Write(bytes, Log, previousChecksum: 5, ChangesOf(keys));

    private static LogChanges ChangesOf(Dictionary<Key, CachedKeyState> keys) => new(keys, Receipts: [], new RecordCounts(4, 3, 2));
}
