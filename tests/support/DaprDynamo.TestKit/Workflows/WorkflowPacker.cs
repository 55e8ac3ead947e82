using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Packing;
using DaprDynamo.DaprState.Values;

namespace DaprDynamo.TestKit.Workflows;

/// <summary>Converts Dapr's transactions into the writes of a state store that packs. The tiny default limit makes many segments.</summary>
public sealed class WorkflowPacker(int headLimitBytes = 4)
{
    private readonly Dictionary<string, ReadOnlyMemory<byte>> _stored = new(StringComparer.Ordinal);
    private long _saveCount;

    /// <summary>The keys of all heads and segments.</summary>
    public IEnumerable<string> Keys => _stored.Keys;

    /// <returns>Null if the key has no value.</returns>
    public PackedRecord? Read(string key) => PackedCodec.Decode(_stored.GetValueOrDefault(key));

    /// <param name="writes">Writes of any number of instances. A null value is a delete.</param>
    public Dictionary<string, RawJson?> Pack(IEnumerable<KeyValuePair<string, RawJson?>> writes)
    {
        var packed = new Dictionary<string, RawJson?>(StringComparer.Ordinal);
        foreach (var instance in writes.GroupBy(write => PackableKey.Parse(write.Key)!.Instance))
        {
            var prefix = instance.Key.KeyPrefix;
            var changes = instance.ToDictionary(
                write => PackableKey.Parse(write.Key)!.Slot,
                write => write.Value is { } value ? StateValue.Decode(value) : (ReadOnlyMemory<byte>?)null);
            var save = new PackedSave(Read(instance.Key.MetadataKey), changes) { HeadLimitBytes = headLimitBytes };
            _saveCount++;
            foreach (var (name, record) in save.Plan([.. save.SegmentsToRead.Select(range => Read(prefix + range.First))], _saveCount)!)
            {
                packed.Add(prefix + name, Store(prefix + name, record));
            }
        }

        return packed;
    }

    private RawJson? Store(string key, PackedRecord? record)
    {
        if (record is null)
        {
            _stored.Remove(key);
            return null;
        }

        _stored[key] = PackedCodec.Encode(record);
        return StateValue.Encode(_stored[key]);
    }
}
