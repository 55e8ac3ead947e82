using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// Finds keys that have Paxos state (a register) but no stored value or tombstone. That happens when an acceptor promises a ballot and no
/// write follows. The store's index lists such registers. They are scanned once per tombstone grace period, one partition at a time. A
/// register that is unchanged in two consecutive scans is unused, and is reaped.
/// </summary>
internal sealed class UnusedRegisterScanner(NodeContext node, LocalRecords records, RegisterStore registers)
{
    private readonly BackgroundThrottle _throttle = new(node.Time);

    // One hash, of the key and the register's state, for each Paxos register without a record that the previous scan found. A register
    // whose hash is found again has not been used in between.
    private HashSet<ulong> _registerHashesOfPreviousScan = [];
    private HashSet<ulong> _registerHashesOfCurrentScan = [];
    private long _lastScanAt = node.Time.GetTimestamp();
    private long _scannedPartitions;

    /// <summary>
    /// Scans the ring partitions whose turn has come, and deletes the unused Paxos state (registers) of keys that have no stored record.
    /// </summary>
    /// <param name="view">The current view of the cluster.</param>
    /// <param name="reapAsync">Deletes the Paxos state of a batch of keys from all replicas. Each key is passed as an empty
    /// tombstone.</param>
    internal async Task ScanDuePartitionsAsync(ClusterView view, Func<IReadOnlyList<Tombstone>, Task> reapAsync, CancellationToken stopping)
    {
        var count = view.Settings.Space.Count;

        // A running transaction does not change its anchor's register, and must start again if that is reaped.
        var periodMs = Math.Max(node.Options.TombstoneGraceMs, OpenAttempts.Retention.TotalMilliseconds);
        var due = (long)(node.Time.GetElapsedTime(_lastScanAt).TotalMilliseconds * count / periodMs);
        if (due == 0)
        {
            return;
        }

        _lastScanAt = node.Time.GetTimestamp();
        for (var remaining = Math.Min(due, count); remaining > 0; remaining--)
        {
            var partition = (int)(_scannedPartitions % count);
            _scannedPartitions++;
            if (partition == 0)
            {
                _registerHashesOfPreviousScan = _registerHashesOfCurrentScan;
                _registerHashesOfCurrentScan = [];
            }

            if (view.IsReplica(node.SelfId, partition))
            {
                await ScanPartitionAsync(partition, reapAsync, stopping);
            }
        }
    }

    private async Task ScanPartitionAsync(int partition, Func<IReadOnlyList<Tombstone>, Task> reapAsync, CancellationToken stopping)
    {
        await foreach (var page in registers.ReadUnsettledAsync(partition, stopping))
        {
            var started = node.Time.GetTimestamp();
            var unused = new List<Tombstone>();
            foreach (var (key, register) in page)
            {
                if (register is { Accepted: null } && !await records.HasRecordAsync(key, stopping))
                {
                    var wasUsed = TrackAndCheckRecentlyUsed(key, register);
                    if (!wasUsed)
                    {
                        unused.Add(new(key, DottedVersionVectorSet.Empty));
                    }
                }
            }

            foreach (var batch in unused.Chunk(node.Options.Capacity.MaxTombstonesPerMessage))
            {
                await reapAsync(batch);
            }

            await _throttle.PauseAfterStepAsync(started, stopping);
        }
    }

    /// <summary>
    /// Records a Paxos register in the current scan, and returns whether it is new or has changed since the previous scan. The caller keeps
    /// such a register, because it may be used again soon. Returns false if the scan already tracks the maximum number of registers.
    /// </summary>
    private bool TrackAndCheckRecentlyUsed(Key key, Register register)
    {
        // Hash the key and its Paxos state, to detect use since the previous scan. Leave out the promised ballot's proposer ID: an attempt
        // to reap the state changes that ID to invalidate the ballot, and must not count as use.
        var hash =
            key.RingPosition ^ (((register.PromisedBallot.Number << 32) + register.LastCommittedProposalId.Step) * 0x9E3779B97F4A7C15);
        if (_registerHashesOfCurrentScan.Count >= node.Options.Capacity.MaxTrackedUnusedRegisters)
        {
            return false;
        }

        _registerHashesOfCurrentScan.Add(hash);
        return !_registerHashesOfPreviousScan.Contains(hash);
    }
}
