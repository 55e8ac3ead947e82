using System.Globalization;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Checks that no node ever sees two concurrent ring changes, unless one was hidden from the other. That needs both a cause and its effect:
/// the leader of the hidden change has crashed or may be isolated, and the other change was proposed without asking that leader.
/// A leader that was restored to a time before its change cannot report it, so then no node that was asked may have known of the change.
/// </summary>
internal sealed class ConcurrentRingChangeMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options) : IMonitor
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly List<string> _violations = [];
    private readonly HashSet<ChangeStep> _overtaken = [];
    private readonly HashSet<ChangeStep> _forgottenByLeader = [];
    private readonly Dictionary<(ChangeStep Start, string ProposerId), Proposal> _latestProposals = [];
    private bool _isOver;

    public IReadOnlyList<string> Violations => _violations;

    public string? Excuse => options.Changes.Kinds.Count == 0 ? Excuses.NoRingChanges : null;

    private bool MayIsolateNodes => options is { LongPartition: not null } or { Faults.MayIsolateNodes: true };

    internal void Start()
    {
        if (Excuse is null)
        {
            cluster.Network.OnRequestSending += RecordProposal;
            cluster.OnRestored += RecordForgottenChanges;
            simulator.Schedule(PollInterval, null, Poll);
        }
    }

    internal void End() => _isOver = true;

    private void RecordProposal(string from, string to, PeerRequest request)
    {
        if (request is not PrepareChange prepare)
        {
            return;
        }

        // All voters of one attempt get the same instance.
        var key = (ChangeStep.Of(prepare.Proposed), from);
        if (!ReferenceEquals(_latestProposals.GetValueOrDefault(key)?.Request, prepare))
        {
            _latestProposals[key] = new(prepare, ProposerId: from, AskedIds: [from], KnownChanges: [.. FindChangesKnownTo(from)]);
        }

        _latestProposals[key].AskedIds.Add(to);
        _latestProposals[key].KnownChanges.UnionWith(FindChangesKnownTo(to));
    }

    private IEnumerable<ChangeStep> FindChangesKnownTo(string nodeId) =>
        FindChangesKnownTo(cluster.Nodes.Where(node => node.NodeId == nodeId));

    private static IEnumerable<ChangeStep> FindChangesKnownTo(IEnumerable<SimulatedNode> nodes) => nodes
        .Where(static node => node.IsUp)
        .SelectMany(static node => node.Engine!.Membership.Current.ChangingMembers).Select(ChangeStep.Of);

    private void RecordForgottenChanges(IReadOnlyList<SimulatedNode> restored, IReadOnlyList<ClusterView> viewsInCopies) =>
        _forgottenByLeader.UnionWith(
            from copy in restored.Zip(viewsInCopies, static (node, view) => (node.NodeId, View: view))
            from proposal in _latestProposals.Keys
            where proposal.ProposerId == copy.NodeId
            where copy.View.Members.GetValueOrDefault(proposal.Start.NodeId)?.RingChangeStepCount < proposal.Start.StepCount
            select proposal.Start);

    private void Poll()
    {
        if (_isOver || _violations.Count > 0)
        {
            return;
        }

        _overtaken.UnionWith(FindOvertakenChanges());
        foreach (var node in cluster.Nodes.Where(node => node.IsUp))
        {
            var changing = node.Engine!.Membership.Current.ChangingMembers;
            if (changing.Any(first => changing.Any(second => first != second && !WasHidden(first, second) && !WasHidden(second, first))))
            {
                var all = string.Join(", ", changing.Select(record => $"{record.NodeId} {record.State}/{record.RingChangePhase}"));
                _violations.Add(string.Create(
                    CultureInfo.InvariantCulture,
                    $"{nameof(ConcurrentRingChangeMonitor)}: at {simulator.Now.TotalSeconds:F3} s {node.NodeId} "
                        + $"sees concurrent ring changes: {all}."));
                return;
            }
        }

        simulator.Schedule(PollInterval, null, Poll);
    }

    private bool WasHidden(MemberRecord change, MemberRecord other) => WasLeaderMissed(change, other) || WasForgotten(change, other);

    private bool WasForgotten(MemberRecord change, MemberRecord other) => StartOf(ChangeStep.Of(change)) is { } start
        && _forgottenByLeader.Contains(start)
        && ProposalsOf(other).Any(proposal => !proposal.KnownChanges.Select(StartOf).Contains(start));

    private bool WasLeaderMissed(MemberRecord change, MemberRecord other) =>
        (MayIsolateNodes || _overtaken.Contains(ChangeStep.Of(change)))
        && ProposalsOf(change).Any(hidden => ProposalsOf(other).Any(proposal => !proposal.AskedIds.Contains(hidden.ProposerId)));

    /// <summary>Returns the last attempt of each node that has proposed the change.</summary>
    private IEnumerable<Proposal> ProposalsOf(MemberRecord change)
    {
        var start = StartOf(ChangeStep.Of(change));
        return _latestProposals.Where(pair => pair.Key.Start == start).Select(static pair => pair.Value);
    }

    /// <summary>Returns the proposed step from which a change has advanced to the given one; null if no proposal was sent.</summary>
    private ChangeStep? StartOf(ChangeStep step) => _latestProposals.Keys.Select(static key => key.Start)
        .Where(start => start.NodeId == step.NodeId && start.Incarnation == step.Incarnation && start.StepCount <= step.StepCount)
        .MaxBy(static start => start.StepCount);

    /// <summary>Returns the changes that crashed nodes had started, if the running nodes know only of other changes.</summary>
    private IEnumerable<ChangeStep> FindOvertakenChanges()
    {
        var known = FindChangesKnownTo(cluster.Nodes).ToHashSet();
        return
            from node in cluster.Nodes
            where !node.IsUp && known.Count > 0
            let own = node.LastView?.Members.GetValueOrDefault(node.NodeId)
            where own is { RingChangePhase: ChangePhase.Copying, IsRemoved: false } && !known.Contains(ChangeStep.Of(own))
            select ChangeStep.Of(own);
    }

    private sealed record Proposal(PrepareChange Request, string ProposerId, HashSet<string> AskedIds, HashSet<ChangeStep> KnownChanges);

    private sealed record ChangeStep(string NodeId, ulong Incarnation, ulong StepCount)
    {
        internal static ChangeStep Of(MemberRecord record) => new(record.NodeId, record.Incarnation, record.RingChangeStepCount);
    }
}
