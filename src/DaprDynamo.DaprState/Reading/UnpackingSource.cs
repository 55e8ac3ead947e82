using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Packing;

namespace DaprDynamo.DaprState.Reading;

/// <summary>
/// Reads keys as Dapr has written them, in either layout: first each instance's metadata key, and then the keys to which it points. A
/// segment holds only current entries, so the read of each key is linearizable. A save in between can move or delete an entry, which is
/// then located again. Failed reads throw a <see cref="Client.DaprDynamoException"/>.
/// </summary>
public sealed class UnpackingSource(IStateSource source)
{
    private const int MaxRounds = 16;

    private static readonly StateEntry Overtaken = new(default, ETag: "") { Problem = "The workflow changes faster than it can be read." };

    public async Task<StoredMetadata> ReadMetadataAsync(WorkflowId id, CancellationToken cancellationToken) =>
        (await source.ReadAsync([id.MetadataKey], static (_, stored) => StoredMetadata.Of(stored), cancellationToken))[0];

    /// <summary>Reads the segments that a save needs, and plans it.</summary>
    /// <returns>Null if the instance has changed since its head was read, or a segment is missing or corrupt.</returns>
    public async Task<IReadOnlyList<RecordWrite>?> PlanAsync(WorkflowId id, PackedSave save, CancellationToken cancellationToken)
    {
        List<string> keys = [.. save.SegmentsToRead.Select(range => id.KeyPrefix + range.First)];
        var segments = await ReadStoredAsync(keys, static (_, entry) => PackedCodec.Decode(entry.Value), cancellationToken);
        return save.Plan(segments, Random.Shared.NextInt64());
    }

    /// <param name="convert">Converts each value as it arrives. It runs again for an instance's keys if another execution begins.</param>
    /// <param name="isUnpacked">Saves the first read for an instance, if the caller itself notices when that is replaced.</param>
    /// <returns>The results in the order of the keys.</returns>
    public async Task<IReadOnlyList<T>> ReadAsync<T>(
        IReadOnlyList<string> keys, Func<string, StateEntry, T> convert, Predicate<WorkflowId> isUnpacked, CancellationToken stop)
    {
        var results = new T[keys.Count];
        List<int> plainIndexes = [];
        var readById = new Dictionary<WorkflowId, InstanceRead>();
        InstanceRead? current = null;
        foreach (var (index, key) in PackableKey.ParseAll(keys).Index())
        {
            if (key is null || isUnpacked(key.Instance))
            {
                plainIndexes.Add(index);
                continue;
            }

            if (key.Instance != current?.Id)
            {
                readById.TryAdd(key.Instance, new(key.Instance, Deliver));
                current = readById[key.Instance];
            }

            current.Add(new(keys[index], key.Slot, index));
        }

        var plain = await ReadStoredAsync(plainIndexes.ConvertAll(index => keys[index]), convert, stop);
        foreach (var (index, result) in plainIndexes.Zip(plain))
        {
            results[index] = result;
        }

        var instances = readById.Values.ToList();
        for (var round = 0; round < MaxRounds && instances.Count > 0; round++)
        {
            await RunRoundAsync(instances, stop);
            instances.RemoveAll(static instance => instance.IsComplete);
        }

        instances.ForEach(static instance => instance.CompleteWith(Overtaken));
        return results;

        void Deliver(int index, StateEntry entry) => results[index] = convert(keys[index], entry);
    }

    private async Task RunRoundAsync(List<InstanceRead> instances, CancellationToken cancellationToken)
    {
        var metadata = await source.ReadAsync(
            instances.ConvertAll(static each => each.Id.MetadataKey), static (_, read) => StoredMetadata.Of(read), cancellationToken);
        var receiverByKey = new Dictionary<string, Action<StateEntry>>(StringComparer.Ordinal);
        foreach (var (key, receive) in instances.Zip(metadata).SelectMany(static pair => pair.First.Locate(pair.Second)))
        {
            receiverByKey[key] = receiverByKey.GetValueOrDefault(key) + receive;
        }

        await ReadStoredAsync([.. receiverByKey.Keys], Receive, cancellationToken);

        ValueTuple Receive(string key, StateEntry located)
        {
            receiverByKey[key](located);
            return default;
        }
    }

    private async Task<IReadOnlyList<T>> ReadStoredAsync<T>(
        List<string> keys, Func<string, StateEntry, T> convert, CancellationToken stop) =>
        keys.Count == 0 ? [] : await source.ReadAsync(keys, (key, stored) => convert(key, StateEntry.Of(stored)), stop);
}
