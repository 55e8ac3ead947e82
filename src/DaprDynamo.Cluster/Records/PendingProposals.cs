using System.Collections.Immutable;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Records;

/// <summary>
/// Tells readers for which keys this replica holds an accepted but uncommitted proposal, whose write may already be acknowledged. Ask
/// before reading the record, because a commit moves the write there and then clears the mark. After a restart, each partition's
/// proposals are loaded from the store's index. Thread-safe.
/// </summary>
internal sealed class PendingProposals(RegisterStore registers, IRecordIndex index, PartitionSpace space, int replicaCount)
{
    private readonly bool _hasMarks = UncommittedWrite.IsPossibleWith(replicaCount);
    private readonly bool[] _isLoaded = new bool[space.Count];

    /// <summary>Returns whether all proposals of a partition are known, and would be found again after a restart.</summary>
    internal bool IsTracking(int partition) => _hasMarks && IsLoaded(partition) && IsIndexed(partition);

    /// <summary>Returns whether <see cref="RegisterStore.InProgress"/> includes a partition's proposals from before the restart.</summary>
    internal bool IsLoaded(int partition) => Volatile.Read(ref _isLoaded[partition]);

    /// <summary>Returns whether a key has a proposal, or may have one because its register is unreadable.</summary>
    internal ValueTask<bool> MayExistForAsync(Key key)
    {
        var isKnownToBeSettled = IsLoaded(space.PartitionOf(key)) && !registers.InProgress.Contains(key);
        return _hasMarks && !isKnownToBeSettled ? registers.MayHaveProposalAsync(key) : new(false);
    }

    /// <summary>Returns the keys of some partitions that may have a proposal, in any order.</summary>
    /// <exception cref="StoreException">The proposals from before a restart could not be loaded.</exception>
    internal async ValueTask<List<Key>> ListAsync(ImmutableArray<int> partitions, CancellationToken cancellationToken)
    {
        if (!_hasMarks)
        {
            return [];
        }

        foreach (var partition in partitions)
        {
            await LoadAsync(partition, cancellationToken);
        }

        var keys = registers.InProgress.ToArray().Select(static pair => pair.Key);
        return [.. keys.Where(key => partitions.Contains(space.PartitionOf(key)))];
    }

    /// <summary>
    /// Loads a partition's proposals from before the restart, unless that is done or the store is building its index. No write is
    /// acknowledged before its commit during that time; see <see cref="IsTracking"/>.
    /// </summary>
    internal async ValueTask LoadAsync(int partition, CancellationToken cancellationToken)
    {
        if (IsLoaded(partition) || !IsIndexed(partition))
        {
            return;
        }

        await foreach (var page in registers.ReadUnsettledAsync(partition, cancellationToken))
        {
            foreach (var (corruptKey, _) in page.Where(static pair => pair.Value is null))
            {
                registers.InProgress.AddUnknown(corruptKey);
            }
        }

        Volatile.Write(ref _isLoaded[partition], true);
    }

    private bool IsIndexed(int partition) => index.HasSummary(partition);
}
