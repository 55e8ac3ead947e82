using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Packing;

namespace DaprDynamo.DaprState.Reading;

/// <summary>One of the keys that a caller reads.</summary>
/// <param name="Index">Its position among them.</param>
internal sealed record WantedEntry(string Key, Slot Slot, int Index);

/// <summary>A key to read from the nodes, with the receiver of its value.</summary>
internal sealed record LocatedKey(string Key, Action<StateEntry> Receive);

/// <summary>Decides where the entries of one instance are, and which are still to be found, without I/O.</summary>
/// <param name="deliver">Receives an entry's index and its value.</param>
internal sealed class InstanceRead(WorkflowId id, Action<int, StateEntry> deliver)
{
    private readonly List<WantedEntry> _all = [];
    private List<WantedEntry> _missed = [];
    private StateEntry? _metadata;

    internal WorkflowId Id => id;

    internal bool IsComplete => _missed.Count == 0;

    internal void Add(WantedEntry wanted) => _all.Add(wanted);

    /// <summary>Begins a round, and delivers what the metadata key itself holds.</summary>
    internal List<LocatedKey> Locate(StoredMetadata stored)
    {
        var metadata = stored.Entry;
        if (_metadata is { } unchanged && unchanged.ETag == metadata.ETag)
        {
            // No save has moved the entries, so their segment is lost. Readers report that as they do for a lost key.
            CompleteWith(StateEntry.Absent);
            return [];
        }

        var wanted = _metadata is { } earlier && earlier.Execution == metadata.Execution ? _missed : _all;
        _metadata = metadata;
        _missed = [];
        return stored.Head is { } head ? LocatePacked(wanted, metadata, head) : LocateUnpacked(wanted, metadata);
    }

    internal void CompleteWith(StateEntry entry)
    {
        _missed.ForEach(wanted => deliver(wanted.Index, entry));
        _missed = [];
    }

    private static StateEntry? Find(PackedRecord record, Slot slot, StateEntry metadata) =>
        record.Entries.TryGetValue(slot, out var value) ? metadata with { Value = value } : null;

    private List<LocatedKey> LocateUnpacked(List<WantedEntry> entries, StateEntry metadata)
    {
        var located = new List<LocatedKey>(entries.Count);
        foreach (var wanted in entries)
        {
            if (wanted.Slot == Slot.Metadata || metadata.Problem is not null)
            {
                deliver(wanted.Index, metadata);
            }
            else
            {
                // Treat a packed record as a miss: it is a segment of an instance that was created after the metadata was read.
                located.Add(new(wanted.Key, entry => Receive(wanted, PackedCodec.IsPacked(entry.Value.Span) ? null : entry)));
            }
        }

        return located;
    }

    private List<LocatedKey> LocatePacked(List<WantedEntry> entries, StateEntry metadata, PackedRecord head)
    {
        var bySegment = entries.ToLookup(wanted => head.FindSegment(wanted.Slot)?.First);
        foreach (var wanted in bySegment[null])
        {
            deliver(wanted.Index, Find(head, wanted.Slot, metadata) ?? StateEntry.Absent);
        }

        var prefix = id.KeyPrefix;
        return [.. bySegment.Where(static group => group.Key is not null)
            .Select(group => new LocatedKey(prefix + group.Key, stored => ReceiveSegment(group, PackedCodec.Decode(stored.Value))))];

        void ReceiveSegment(IEnumerable<WantedEntry> group, PackedRecord? segment)
        {
            foreach (var wanted in group)
            {
                Receive(wanted, segment?.Execution == head.Execution ? Find(segment, wanted.Slot, metadata) : null);
            }
        }
    }

    /// <param name="entry">Null if it was not where the metadata has pointed.</param>
    private void Receive(WantedEntry wanted, StateEntry? entry)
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
