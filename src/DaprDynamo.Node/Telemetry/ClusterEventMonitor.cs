using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.Telemetry;
using DaprDynamo.Core.Membership;
using DaprDynamo.Node.Hosting;

namespace DaprDynamo.Node.Telemetry;

/// <summary>
/// Emits telemetry events for changes in membership, peer health, transfers and hints by polling the node's state twice a second. Member
/// records keep the steps of their changes, so a poll misses none. Any other state that is reverted between two polls produces no event.
/// </summary>
internal sealed class ClusterEventMonitor(RunningNode running, EventViews events, TimeProvider time, BackgroundLoops loops)
    : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<string, MemberRecord> _members = new(StringComparer.Ordinal);
    private readonly ChangeEventSource _changes = new();
    private readonly HashSet<string> _suspectNodeIds = new(StringComparer.Ordinal);
    private readonly Dictionary<string, TransferProgress> _transfers = new(StringComparer.Ordinal);
    private Dictionary<string, long> _hintCountsByOwner = new(StringComparer.Ordinal);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        loops.RunAsync(new("cluster-events", RunAsync), stoppingToken);

    private async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        while (true)
        {
            EmitMemberChangeEvents(running.Membership.Current);
            await PollHintsAsync();
            loop.CompletePass();
            await loop.DelayAsync(PollInterval, stopping);
        }
    }

    private void EmitMemberChangeEvents(ClusterView view)
    {
        foreach (var member in view.Members.Values)
        {
            var previous = _members.GetValueOrDefault(member.NodeId);
            if (previous is null
                || (previous.State, previous.RingChangePhase, previous.IsRemoved)
                    != (member.State, member.RingChangePhase, member.IsRemoved))
            {
                var state = MemberStateMapper.Of(member.State);
                var phase = MemberStateMapper.Of(member.RingChangePhase);
                events.Add(new MemberEvent(member.NodeId, state, phase, member.IsRemoved) { At = time.GetUtcNow() });
            }

            if (!ReferenceEquals(previous, member))
            {
                _changes.TakeNew(running.Node.ClusterId, member, time.GetUtcNow()).ForEach(events.Add);
            }

            _members[member.NodeId] = member;

            // A member that has yet to respond has not stopped responding. When a whole cluster starts, every node would report the others.
            var admin = running.Node.Admin;
            var hasStoppedResponding = admin.IsSuspect(member.NodeId) && admin.HasEverResponded(member.NodeId);
            RecordHealthChange(member.NodeId, member.IsInCluster && hasStoppedResponding);
            RecordTransferProgress(member.NodeId, admin.GetTransferProgress(member.NodeId));
        }
    }

    private void RecordHealthChange(string nodeId, bool isSuspect)
    {
        var hasChanged = isSuspect ? _suspectNodeIds.Add(nodeId) : _suspectNodeIds.Remove(nodeId);
        if (hasChanged)
        {
            events.Add(new HealthEvent(nodeId, isSuspect) { At = time.GetUtcNow() });
        }
    }

    private void RecordTransferProgress(string nodeId, TransferProgress transfer)
    {
        var previous = _transfers.GetValueOrDefault(nodeId, TransferProgress.None);
        if (previous.PartitionsDone != transfer.PartitionsDone
            || previous.PartitionsTotal != transfer.PartitionsTotal
            || previous.SizeBytesDone != transfer.SizeBytesDone)
        {
            _transfers[nodeId] = transfer;
            events.Add(new TransferEvent(nodeId, transfer.PartitionsDone, transfer.PartitionsTotal, transfer.SizeBytesDone)
            {
                At = time.GetUtcNow(),
            });
        }
    }

    private async Task PollHintsAsync()
    {
        var pending = (await running.Node.Admin.CountHintsAsync()).ToDictionary(StringComparer.Ordinal);
        foreach (var ownerId in pending.Keys.Union(_hintCountsByOwner.Keys, StringComparer.Ordinal))
        {
            var count = pending.GetValueOrDefault(ownerId);
            if (count != _hintCountsByOwner.GetValueOrDefault(ownerId))
            {
                events.Add(new HintsEvent(ownerId, count) { At = time.GetUtcNow() });
            }
        }

        _hintCountsByOwner = pending;
    }
}
