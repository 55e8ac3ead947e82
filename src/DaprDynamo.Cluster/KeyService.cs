using System.Collections.Immutable;
using DaprDynamo.Cluster.Listing;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Operations;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster;

/// <summary>Reads, writes and lists keys for a node's clients.</summary>
public sealed class KeyService
{
    /// <summary>The maximum number of keys in a page.</summary>
    public const int MaxKeysPerPage = KeyLister.MaxKeysPerPage;

    private readonly MemberTable _members;
    private readonly OperationRouter _router;
    private readonly BatchExecutor _batchExecutor;
    private readonly TransactionCoordinator _transactions;
    private readonly ClusterScan _scan;
    private readonly FilterTurns _filterTurns;
    private readonly HintCounter _hints;
    private readonly UnresponsiveReplicas _unresponsive;

    internal KeyService(
        MemberTable members, OperationRouter router, BatchExecutor batches, TransactionCoordinator transactions, ClusterScan scan,
        FilterTurns filterTurns, HintCounter hints, UnresponsiveReplicas unresponsive)
    {
        _members = members;
        _router = router;
        _batchExecutor = batches;
        _transactions = transactions;
        _scan = scan;
        _filterTurns = filterTurns;
        _hints = hints;
        _unresponsive = unresponsive;
    }

    /// <summary>Executes an operation on this node, or forwards it to a replica of its key.</summary>
    /// <param name="response">Grows before the operation loads a large record that its result may contain. If it gets no memory in time,
    /// the operation ends with <see cref="OperationStatus.Overloaded"/> and has changed nothing.</param>
    /// <param name="deadline">When the client stops waiting.</param>
    /// <param name="cancellationToken">Cancels a read. A write that has begun continues.</param>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<OperationResult> ExecuteAsync(
        KeyOperation operation, MemoryLease? response, Deadline deadline, CancellationToken cancellationToken) =>
        _router.ExecuteAsync(operation, response, deadline, cancellationToken);

    /// <summary>Executes an operation for a caller that needs no memory for the result, or has reserved it already.</summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<OperationResult> ExecuteAsync(KeyOperation operation, Deadline deadline, CancellationToken cancellationToken) =>
        _router.ExecuteAsync(operation, deadline, cancellationToken);

    /// <summary>Executes independent operations concurrently, and combines their requests to each peer into fewer messages.</summary>
    /// <param name="operations">The operations. The writes to one key apply in order; see <see cref="BatchOrder"/>.</param>
    /// <param name="maxReadSizeBytes">The maximum total size of the values in the results; the first result may exceed it. Once the limit
    /// is reached, reads end with <see cref="OperationStatus.LeftOut"/>, and writes return <see cref="OperationResult.AreValuesOmitted"/>.
    /// The result of a successful put or create may lack its values even below the limit.</param>
    /// <param name="deadline">When the client stops waiting.</param>
    /// <param name="cancellationToken">Cancels the reads. A write that has begun continues.</param>
    /// <returns>The results, in the order of the operations.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<IReadOnlyList<OperationResult>> ExecuteAllAsync(
        IReadOnlyList<KeyOperation> operations, long maxReadSizeBytes, Deadline deadline, CancellationToken cancellationToken) =>
        ExecuteAllAsync(operations, maxReadSizeBytes, response: null, deadline, cancellationToken);

    /// <summary>
    /// Executes a batch, and grows <paramref name="response"/> for the values in its results. Operations that get no memory in time end
    /// with <see cref="OperationStatus.Overloaded"/> and have changed nothing.
    /// </summary>
    /// <returns>The results, in the order of the operations.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<IReadOnlyList<OperationResult>> ExecuteAllAsync(
        IReadOnlyList<KeyOperation> operations, long maxReadSizeBytes, MemoryLease? response, Deadline deadline,
        CancellationToken cancellationToken) =>
        _batchExecutor.ExecuteAsync(operations, maxReadSizeBytes, response, deadline, cancellationToken);

    /// <summary>Executes operations on any keys, so that all or none of them take effect, even if the client disconnects.</summary>
    /// <param name="response">Grows for the values in the result; null if the caller has reserved that memory already.</param>
    /// <param name="deadline">When the client stops waiting.</param>
    /// <exception cref="ArgumentException">There is no operation, or gets are mixed with writes.</exception>
    public Task<TransactionResult> TransactAsync(Transaction transaction, MemoryLease? response, Deadline deadline) =>
        _transactions.ExecuteAsync(transaction, response, deadline);

    /// <summary>Lists one page of keys with the cluster's read quorum.</summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<KeyPage> ListKeysAsync(
        ScanRange range, int limit, ScanEffort effort, Deadline deadline, CancellationToken cancellationToken) =>
        ListKeysAsync(range, limit, effort, consistency: default, deadline, cancellationToken);

    /// <summary>Lists one page of the cluster's keys that have a value.</summary>
    /// <param name="range">The keys and their order.</param>
    /// <param name="limit">The maximum number of keys, from 1 to <see cref="MaxKeysPerPage"/>.</param>
    /// <param name="effort">How thorough the scan is.</param>
    /// <param name="consistency">How many replicas must list each partition.</param>
    /// <param name="deadline">When the scan ends. The page reports the partitions that were not read by then.</param>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<KeyPage> ListKeysAsync(
        ScanRange range, int limit, ScanEffort effort, ListConsistency consistency, Deadline deadline,
        CancellationToken cancellationToken) => FindKeysAsync(range, filter: null, limit, effort, consistency, deadline, cancellationToken);

    /// <summary>Lists one page of the keys that have a matching value. Candidates may include keys whose value no longer matches.</summary>
    /// <param name="filter">Null for all keys.</param>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<KeyPage> FindKeysAsync(
        ScanRange range, ValueFilter? filter, int limit, ScanEffort effort, ListConsistency consistency, Deadline deadline,
        CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, MaxKeysPerPage);
        return _scan.ReadPageAsync(new ListKeys([], range, limit) { Filter = filter }, effort, consistency, deadline, cancellationToken);
    }

    /// <summary>Returns the replicas of partitions that are down or silent now, to explain why a listing has failed.</summary>
    public ImmutableArray<string> FindUnresponsiveReplicas(IEnumerable<int> partitions) => _unresponsive.Of(_members.Current, partitions);

    /// <summary>Returns the replicas of a listed key that were down or silent when its read or delete failed.</summary>
    public ImmutableArray<string> FindUnresponsiveReplicas(Key key, OperationResult failure)
    {
        var view = _members.Current;
        return _unresponsive.AddTo(failure, view, [view.Settings.Space.PartitionOf(key)]).UnresponsiveIds;
    }

    /// <summary>Reads keys returned by a listing, as one batch. Unlike an ordinary read, none depends on a fallback node.</summary>
    /// <param name="maxSizeBytes">The values' maximum total size. Further reads end with <see cref="OperationStatus.LeftOut"/>.</param>
    /// <returns>The results, in the order of the keys.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public async Task<OperationResult[]> ReadListedAsync(
        IReadOnlyList<Key> keys, ListConsistency consistency, long maxSizeBytes, Deadline deadline, CancellationToken cancellationToken)
    {
        var view = _members.Current;
        List<KeyOperation> reads = [.. keys.Select(key => ClusterScan.ReadOf(key, consistency))];
        var results = await ExecuteAllAsync(reads, maxSizeBytes, deadline, cancellationToken);
        return [.. keys.Zip(results, (key, read) => ClusterScan.Confirm(view, key, consistency, read))];
    }

    /// <inheritdoc cref="FilterTurns.ApplyAsync"/>
    public Task<List<OperationResult>> ApplyFilterAsync(
        IReadOnlyList<OperationResult> reads, ValueFilter filter, Deadline deadline, CancellationToken cancellationToken) =>
        _filterTurns.ApplyAsync(reads, filter, deadline, cancellationToken);

    /// <summary>Reads a key from all of its replicas that respond, so that the result includes writes that only one of them has.</summary>
    /// <param name="downNodeIds">Replicas that the read does not wait for, because the caller already reports them as unread.</param>
    /// <param name="deadline">When the client stops waiting.</param>
    /// <returns>The result, and the other replicas that did not contribute to it.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<(OperationResult Result, ImmutableArray<string> UnreadReplicaIds)> ReadFromAllReplicasAsync(
        Key key, IReadOnlySet<string> downNodeIds, Deadline deadline, CancellationToken cancellationToken) =>
        _scan.ReadFromAllReplicasAsync(key, downNodeIds, deadline, cancellationToken);

    /// <summary>
    /// Reads several keys from all of their replicas that respond. While no node is down, the reads are sent as one batch, which needs
    /// far fewer messages. Only the keys that the batch could not read from every replica are then read individually.
    /// </summary>
    /// <param name="downNodeIds">Replicas that the reads do not wait for, because the caller already reports them as unread.</param>
    /// <param name="maxBatchSizeBytes">The maximum total size of the values that the batch loads.</param>
    /// <param name="deadline">When the client stops waiting.</param>
    /// <returns>For each key, the result and the other replicas that did not contribute to it.</returns>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public async Task<(OperationResult Result, ImmutableArray<string> UnreadReplicaIds)[]> ReadManyFromAllReplicasAsync(
        IReadOnlyList<Key> keys, IReadOnlySet<string> downNodeIds, long maxBatchSizeBytes, Deadline deadline,
        CancellationToken cancellationToken)
    {
        List<KeyOperation> reads = [.. keys.Select(static key => new ReadKey(key, Quorum: int.MaxValue))];
        var batched = downNodeIds.Count == 0 ? await ExecuteAllAsync(reads, maxBatchSizeBytes, deadline, cancellationToken) : null;
        return await Task.WhenAll(keys.Select((key, index) => batched?[index] is { } read && _scan.IsFromAllReplicas(key, read)
            ? Task.FromResult((read, ImmutableArray<string>.Empty))
            : ReadFromAllReplicasAsync(key, downNodeIds, deadline, cancellationToken)));
    }

    /// <summary>
    /// Counts the hints on all members. If there are none, a later listing with <see cref="ScanEffort.AllReplicas"/> finds every write that
    /// was acknowledged before this call.
    /// </summary>
    /// <exception cref="OperationCanceledException">The token was cancelled.</exception>
    public Task<PendingHintCount> CountHintsAsync(Deadline deadline, CancellationToken cancellationToken) =>
        _hints.CountInClusterAsync(deadline, cancellationToken);

    /// <summary>
    /// Deletes a key returned by a listing. Unlike an ordinary operation, it does not trust "not found" from a fallback replica.
    /// </summary>
    public Task<OperationResult> DeleteListedKeyAsync(
        Key key, ListConsistency consistency, Deadline deadline, CancellationToken cancellationToken) =>
        _scan.DeleteListedKeyAsync(key, consistency, deadline, cancellationToken);
}
