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

    public async Task<StoredMetadata> ReadMetadataAsync(WorkflowId id, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(id);
        return (await source.ReadAsync([id.MetadataKey], static (_, stored) => StoredMetadata.Of(stored), cancellationToken))[0];
    }

    /// <summary>Reads the segments that a save needs, and plans it.</summary>
    /// <returns>Null if the instance has changed since its head was read, or a segment is missing or corrupt.</returns>
    public async Task<IReadOnlyList<RecordWrite>?> PlanAsync(WorkflowId id, PackedSave save, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(save);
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
        ArgumentNullException.ThrowIfNull(keys);
        ArgumentNullException.ThrowIfNull(convert);
        var results = new T[keys.Count];
        var byNeed = keys.Select(static (key, index) => (Index: index, Parsed: PackableKey.Parse(key)))
            .ToLookup(key => key.Parsed is { Instance: var id } && !isUnpacked(id) ? id : null);

        var plain = await ReadStoredAsync([.. byNeed[null].Select(key => keys[key.Index])], convert, stop);
        foreach (var (key, result) in byNeed[null].Zip(plain))
        {
            results[key.Index] = result;
        }

        var instances = byNeed.Where(static group => group.Key is not null)
            .Select(group => new InstanceRead(group.Key!, [.. group.Select(key => new Wanted(key.Parsed!.Slot, key.Index))], Deliver))
            .ToList();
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
            instances.ConvertAll(static instance => instance.MetadataKey), static (_, read) => StoredMetadata.Of(read), cancellationToken);
        var receiverByKey = instances.Zip(metadata).SelectMany(static pair => pair.First.Locate(pair.Second)).ToDictionary();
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

    /// <param name="Index">The position among the caller's keys.</param>
    private sealed record Wanted(Slot Slot, int Index);

    /// <summary>Tracks which entries of one instance are still to be found.</summary>
    private sealed class InstanceRead(WorkflowId id, List<Wanted> all, Action<int, StateEntry> deliver)
    {
        private readonly string _prefix = id.KeyPrefix;
        private List<Wanted> _missed = [];
        private StateEntry? _previous;

        internal string MetadataKey => _prefix + WorkflowKey.MetadataName;

        internal bool IsComplete => _missed.Count == 0;

        /// <summary>Begins a round, and delivers what the metadata key itself holds.</summary>
        /// <returns>The other keys to read, each with the receiver of its value.</returns>
        internal List<(string Key, Action<StateEntry> Receive)> Locate(StoredMetadata metadata)
        {
            if (_previous is { } unchanged && unchanged.ETag == metadata.Entry.ETag)
            {
                // No save has moved the entries, so their segment is lost. Readers report that as they do for a lost key.
                CompleteWith(StateEntry.Absent);
                return [];
            }

            var isSameExecution = _previous is { } earlier && earlier.Execution == metadata.Entry.Execution;
            var byKey = (isSameExecution ? _missed : all).ToLookup(wanted => metadata.Locate(wanted.Slot));
            _previous = metadata.Entry;
            _missed = [];
            foreach (var wanted in byKey[null])
            {
                deliver(wanted.Index, metadata.ReadOwn(wanted.Slot));
            }

            return [.. byKey.Where(static group => group.Key is not null).Select(group => (_prefix + group.Key, ReceiverOf(group)))];

            Action<StateEntry> ReceiverOf(IEnumerable<Wanted> group) => located => Receive(metadata, located, group);
        }

        internal void CompleteWith(StateEntry entry)
        {
            _missed.ForEach(wanted => deliver(wanted.Index, entry));
            _missed = [];
        }

        private void Receive(StoredMetadata metadata, StateEntry located, IEnumerable<Wanted> group)
        {
            foreach (var (wanted, entry) in group.Zip(metadata.ReadFrom(located, group.Select(static wanted => wanted.Slot))))
            {
                if (entry is { } found)
                {
                    deliver(wanted.Index, found);
                }
                else
                {
                    _missed.Add(wanted);
                }
            }
        }
    }
}
