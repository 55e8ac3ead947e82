using System.Collections.Immutable;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Rebalancing;

/// <summary>
/// Copies what the node takes over: the partitions it gains by a change of the ring, or all of its own when its disk was
/// lost. Begins when no request anywhere uses a view from before the change, so that what is written from then on comes by
/// itself. How a partition is copied <see cref="PartitionCopy"/> says.
/// </summary>
internal sealed class OwnershipTransfer(
    NodeContext node, TransferLedger ledger, HintStore hints, Confirmations confirmations, PartitionCopy copy, CopyCompletion completion, LeaveHandoff leaveHandoff)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RestAfterFailure = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// What a lost disk had promised or accepted may still be on its way to the others, with a proposer that counts the lost word. It gives up before
    /// this time is over, so that what is copied then is all that can have been decided.
    /// </summary>
    private static readonly TimeSpan RestBeforeRefill = AcceptorRound.MaxTimeToGrant * 1.25;

    private (long Number, long SeenAt)? _refill;
    private long _sizeBytesDone;
    private long _sizeBytesAtStart;
    private long _startedAt;
    private int _partitionsTotal;
    private int _partitionsDone;

    /// <summary>The change for which this node has copied all it gains, and handed over what others lack; 0 for none.</summary>
    internal ulong CopiedEpoch { get; private set; }

    internal TransferProgress Progress
    {
        get
        {
            var total = Volatile.Read(ref _partitionsTotal);
            var done = Volatile.Read(ref _sizeBytesDone);
            return total == 0 ? TransferProgress.None
                : new(Volatile.Read(ref _partitionsDone), total, done, (done - Volatile.Read(ref _sizeBytesAtStart)) / Math.Max(0.001, node.Time.GetElapsedTime(Volatile.Read(ref _startedAt)).TotalSeconds));
        }
    }

    /// <summary>Counts the partitions that the node has lost with its disk and can still copy from a live replica.</summary>
    internal int CountPartitionsToRefill(ClusterView view) => !ledger.IsRefilling ? 0 : Enumerable.Range(0, view.Settings.Space.Count)
        .Count(partition => view.IsReplica(node.SelfId, partition) && ledger.Lacks(partition) && !copy.HasNoLiveSource(partition));

    /// <summary>What a record weighs on its way, more or less.</summary>
    internal static long SizeBytesOf(Key key, DottedVersionVectorSet versions) =>
        key.Utf8.Length + versions.ValuesSizeBytes + (32L * (versions.Siblings.Length + versions.Context.Ranges.Length));

    /// <summary>What a register weighs on its way, more or less.</summary>
    internal static long SizeBytesOf(Key key, Register register) =>
        SizeBytesOf(key, register.Accepted?.Change ?? DottedVersionVectorSet.Empty)
        + (16L * (4 + register.Receipts.Length + (register.Accepted?.Receipts.Length ?? 0)));

    internal async Task RunAsync(CancellationToken stopping)
    {
        while (true)
        {
            try
            {
                await WorkAsync(stopping);
            }
            catch (StoreException failure)
            {
                node.Logger.LogWarning(failure, "Failed to copy a partition; retrying");
                await Task.Delay(RestAfterFailure, node.Time, stopping);
            }

            await node.Members.Changed.WaitAsync(node.Members.Current.Changing.IsEmpty && !ledger.IsRefilling ? IdleInterval : PollInterval, stopping);
        }
    }

    private async Task WorkAsync(CancellationToken stopping)
    {
        var view = node.Members.Current;
        if (ledger.Current is { IsRefill: true } refill)
        {
            _refill = _refill?.Number == refill.Number ? _refill : (refill.Number, node.Time.GetTimestamp());
            if (node.Time.GetElapsedTime(_refill.Value.SeenAt) >= RestBeforeRefill && await CopyAsync(view, refill, [.. Enumerable.Range(0, view.Settings.Space.Count).Where(partition => view.IsReplica(node.SelfId, partition))], stopping))
            {
                await ledger.EndAsync(refill);
                node.Logger.LogInformation("{NodeId} has recovered all its partitions", node.SelfId);
            }
        }
        else if (view.Changing.Any(record => record.Phase == ChangePhase.Copying) && CopiedEpoch != view.Epoch && confirmations.AreAllSettled(view, view.Epoch))
        {
            if (await ledger.BeginAsync(view) is { IsRefill: false } task && await CopyAsync(view, task, view.Ring.Moves.GainsOf(node.SelfId), stopping)
                && await leaveHandoff.HandOverAsync(view, stopping) && !await StandsInForOthersAsync(view, stopping))
            {
                CopiedEpoch = view.Epoch;
            }
        }
        else if (!view.Ring.IsChanging)
        {
            Volatile.Write(ref _partitionsTotal, 0);
            await completion.CompleteAsync(view, stopping);
        }
    }

    /// <summary>
    /// Whether the node keeps hints of keys that it takes over, for others that can have them: its one disk would count twice when the old owner
    /// lets go. They are on their way.
    /// </summary>
    private async ValueTask<bool> StandsInForOthersAsync(ClusterView view, CancellationToken stopping)
    {
        var gains = view.Ring.Moves.GainsOf(node.SelfId);
        return !gains.IsEmpty && await hints.AnyAsync(
            ownerId => view.Present.Contains(ownerId) && !confirmations.IsDown(ownerId),
            key => gains.Contains(view.Settings.Space.PartitionOf(key)),
            node.Options.Capacity.PageRecords,
            stopping);
    }

    /// <summary>Copies partitions, several at a time.</summary>
    /// <returns>Whether all are copied; false when some have to be tried again, or the ring has changed meanwhile.</returns>
    private async Task<bool> CopyAsync(ClusterView view, TransferLedger.TransferTask task, ImmutableArray<int> wanted, CancellationToken stopping)
    {
        var left = new Queue<int>(wanted.Where(partition => !task.Done.Contains(partition)));
        if (left.Count == wanted.Length || Volatile.Read(ref _partitionsTotal) == 0)
        {
            Volatile.Write(ref _startedAt, node.Time.GetTimestamp());
            Volatile.Write(ref _sizeBytesAtStart, task.SizeBytesDone);
            Volatile.Write(ref _sizeBytesDone, task.SizeBytesDone);
            node.Logger.Log(wanted.IsEmpty ? LogLevel.Debug : LogLevel.Information, "{NodeId} is copying {Left} of {Total} partitions", node.SelfId, left.Count, wanted.Length);
        }

        Volatile.Write(ref _partitionsDone, wanted.Length - left.Count);
        Volatile.Write(ref _partitionsTotal, wanted.Length);
        var (failed, isAnyLeft) = (false, left.Count > 0);
        await Task.WhenAll(Enumerable.Range(0, Math.Min(node.Options.MaxTransfers, left.Count)).Select(_ => CopyOneByOneAsync()));
        if (failed || node.Members.Current.Epoch != view.Epoch)
        {
            return false;
        }

        // Once: what follows the copying may have to be tried again for a while.
        if (isAnyLeft)
        {
            node.Logger.LogInformation(
                "{NodeId} copied {Partitions} partitions ({SizeBytes} bytes) in {TookSeconds:0.0} s",
                node.SelfId, wanted.Length, Volatile.Read(ref _sizeBytesDone), node.Time.GetElapsedTime(Volatile.Read(ref _startedAt)).TotalSeconds);
        }

        return true;

        async Task CopyOneByOneAsync()
        {
            while (NextPartition() is { } partition)
            {
                var sizeBytes = 0L;
                if (await copy.CopyAsync(view, partition, size => sizeBytes += size, stopping) is { } sources)
                {
                    await ledger.SetSourcesAsync(partition, sources);
                    // Together, as how much is left is judged by what the copied ones held.
                    await ledger.AddAsync(task, partition, Interlocked.Add(ref _sizeBytesDone, sizeBytes), wasEmpty: sizeBytes == 0);
                    Interlocked.Increment(ref _partitionsDone);
                }
                else
                {
                    failed = true;
                    await Task.Delay(RestAfterFailure, node.Time, stopping);
                }
            }
        }

        int? NextPartition()
        {
            lock (left)
            {
                return node.Members.Current.Epoch == view.Epoch && left.TryDequeue(out var partition) ? partition : null;
            }
        }
    }
}
