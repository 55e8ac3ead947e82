using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;
using DaprDynamo.Storage.Listing;
using DaprDynamo.Storage.Memory;

namespace DaprDynamo.Storage;

public sealed partial class MemoryRecordStore
{
    private const int IndexedKeysPerStep = 1024;

    private readonly List<ValueIndex> _valueIndexes = [];

    private IEnumerable<IndexDefinition> CompleteIndexes =>
        _valueIndexes.Where(static index => index.Unindexed is null).Select(static index => index.Definition);

    /// <inheritdoc/>
    public ValueTask<IndexingStep> RunIndexingStepAsync(ImmutableArray<IndexDefinition> wanted, CancellationToken cancellationToken) =>
        RunLocked(() => RunIndexingStep(wanted), cancellationToken);

    private IndexingStep RunIndexingStep(ImmutableArray<IndexDefinition> wanted)
    {
        _valueIndexes.RemoveAll(index => !wanted.Contains(index.Definition));
        _valueIndexes.AddRange([.. wanted.Except(_valueIndexes.Select(static index => index.Definition)).Select(ValueIndex.Create)]);
        if (_valueIndexes.Find(static index => index.Unindexed is not null) is not { Unindexed: { } range } building)
        {
            return new([.. CompleteIndexes], HasChanged: false);
        }

        List<Key> keys = [.. _liveKeys.Enumerate(range).Take(IndexedKeysPerStep)];
        keys.ForEach(key => building.Terms.Set(key, _partitions[_space.PartitionOf(key)]!.Find(key)!.Versions, isMember: true));
        building.Unindexed = keys.Count < IndexedKeysPerStep ? null : range.ContinueAfter(keys[^1]);
        return new([.. CompleteIndexes], HasChanged: true);
    }

    private void UpdateValueIndexes(Key key, StoredRecord? before, StoredRecord? after)
    {
        foreach (var index in _valueIndexes)
        {
            index.Terms.Set(key, before?.Versions, isMember: false);
            index.Terms.Set(key, after?.Versions, isMember: true);
        }
    }

    private IndexScan? ChooseValueIndex(KeyScanQuery query) => IndexScan.Choose(query, CompleteIndexes, (index, term, range) =>
        _valueIndexes.Find(each => each.Definition == index)!.Terms.Read(term, range, query.Limit));

    private sealed record ValueIndex(IndexDefinition Definition, TermSet Terms)
    {
        /// <summary>The keys that the build has yet to reach; null if the index is complete.</summary>
        public ScanRange? Unindexed { get; set; }

        public static ValueIndex Create(IndexDefinition index) => new(index, new(index)) { Unindexed = new ScanRange(index.Prefix) };
    }
}
