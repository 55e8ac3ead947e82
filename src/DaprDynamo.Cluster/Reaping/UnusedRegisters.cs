using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// Finds the registers of keys that have no record: something was promised for them, and nothing written. Within the grace of tombstones
/// it looks through all registers once, partition by partition; those that are the same the next time have not been used for so long. Keys
/// that never saw a condition have none, and cost nothing.
/// </summary>
internal sealed class UnusedRegisters(NodeContext node, LocalReplica local)
{
    private readonly BackgroundThrottle _throttle = new(node.Time);

    // By a number for each key and what its register says: what was found in the last look through all, and what in this one.
    private HashSet<ulong> _foundBefore = [];
    private HashSet<ulong> _found = [];
    private long _lookedAt = node.Time.GetTimestamp();
    private long _looks;

    /// <summary>Has those reaped that are found in the partitions whose turn has come.</summary>
    /// <param name="view">The cluster.</param>
    /// <param name="reapAsync">Reaps some keys, each with an empty tombstone.</param>
    /// <param name="stopping">Cancels the operation.</param>
    internal async Task LookAsync(ClusterView view, Func<IReadOnlyList<Tombstone>, Task> reapAsync, CancellationToken stopping)
    {
        var count = view.Settings.Space.Count;
        var due = (long)(node.Time.GetElapsedTime(_lookedAt).TotalMilliseconds * count / Math.Max(1, node.Options.TombstoneGraceMs));
        if (due == 0)
        {
            return;
        }

        _lookedAt = node.Time.GetTimestamp();
        for (var left = Math.Min(due, count); left > 0; left--)
        {
            var partition = (int)(_looks++ % count);
            if (partition == 0)
            {
                (_foundBefore, _found) = (_found, []);
            }

            if (view.IsReplica(node.SelfId, partition))
            {
                await LookThroughAsync(partition, reapAsync, stopping);
            }
        }
    }

    private async Task LookThroughAsync(int partition, Func<IReadOnlyList<Tombstone>, Task> reapAsync, CancellationToken stopping)
    {
        var limit = node.Options.Capacity.PageRecords;
        Key? after = null;
        while (true)
        {
            var started = node.Time.GetTimestamp();
            var page = await local.Registers.ReadPageAsync(partition, after, limit, stopping);
            var unused = new List<Tombstone>();
            foreach (var (key, register) in page)
            {
                if (register is null)
                {
                    local.Records.Damaged.Add(key);
                }
                else if (register.Accepted is null && !await HasRecordAsync(key, stopping) && !IsNew(key, register))
                {
                    unused.Add(new(key, DottedVersionVectorSet.Empty));
                }
            }

            foreach (var few in unused.Chunk(node.Options.Capacity.Tombstones))
            {
                await reapAsync(few);
            }

            if (page.Count < limit)
            {
                return;
            }

            after = page[^1].Key;
            await _throttle.RestAfterAsync(started, stopping);
        }
    }

    /// <summary>Whether the register was used since the last look: then it may soon be used again.</summary>
    private bool IsNew(Key key, Register register)
    {
        // Closing it is no use.
        var number = key.Position ^ (((register.Promised.Number << 32) + register.Committed.Step) * 0x9E3779B97F4A7C15);
        if (_found.Count >= node.Options.Capacity.UnusedRegisters)
        {
            return false;
        }

        _found.Add(number);
        return !_foundBefore.Contains(number);
    }

    private async Task<bool> HasRecordAsync(Key key, CancellationToken stopping)
    {
        try
        {
            return await local.Records.ReadAsync(key, stopping) is not null;
        }
        catch (StoreDamagedException damage) when (damage.Key is not null)
        {
            return true;
        }
    }
}
