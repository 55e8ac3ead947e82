using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Clients;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Checks that a strong read settles the proposals of other nodes: one that a replica had accepted before the read began is committed or
/// superseded when it ends. It applies to runs with only network faults and crashes.
/// </summary>
internal sealed class RivalProposalMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options, History history) : IMonitor
{
    private static readonly FaultKind[] CoveredFaults = [FaultKind.Crash, FaultKind.CutSomeLines, FaultKind.CutBothWays, FaultKind.Pause];

    private readonly Dictionary<(Key Key, ProposalId Id), TimeSpan> _acceptedAt = [];
    private readonly Dictionary<(Key Key, ProposalId Id), TimeSpan> _settledAt = [];
    private readonly Dictionary<Ballot, string> _proposerIds = [];

    public IReadOnlyList<string> Violations => [.. OpenProposals];

    public string? Excuse => options switch
    {
        { Clients.Linearizable: null } => Excuses.NoLinearizableOperations,
        { Changes.Kinds.Count: > 0 } => Excuses.RingChanges,
        not { LongPartition: null, Restore: null, Focus: null } => Excuses.OtherFaults,
        _ when options.Faults.Kinds.Except(CoveredFaults).Any() => Excuses.OtherFaults,
        _ => null,
    };

    private IEnumerable<string> OpenProposals =>
        from read in history.Entries
        where read is { IsSuccessfulRead: true, Operation.IsLinearizable: true }
        from accepted in _acceptedAt
        where accepted.Value < read.InvokedAt && read.CompletedAt < _settledAt.GetValueOrDefault(accepted.Key, TimeSpan.MaxValue)
        where accepted.Key.Key == read.Key && _proposerIds.GetValueOrDefault(accepted.Key.Id.Ballot) is { } proposerId
            && proposerId != read.Result!.Coordinator
        select $"{nameof(RivalProposalMonitor)}: key '{read.Key}': {accepted.Key.Id} was accepted before {read}, and still open after it.";

    internal void Start()
    {
        if (Excuse is not null)
        {
            return;
        }

        cluster.Network.OnRequestSending += (from, _, request) =>
        {
            foreach (var accept in request.Unbundle().OfType<AcceptRequest>())
            {
                _proposerIds[accept.Proposal.Id.Ballot] = from;
            }
        };
        foreach (var node in cluster.Nodes)
        {
            node.Disk.RegisterChanged += (key, _, after) => Record(key, after.Register);
        }
    }

    private void Record(Key key, StoredRegister? stored)
    {
        var register = stored is null ? Register.Empty : RegisterCodec.Decode(stored.Bytes);
        if (register.Accepted is { } accepted)
        {
            _acceptedAt.TryAdd((key, accepted.Id), simulator.Now);
        }

        // A proposal may also arrive after a newer one was committed elsewhere.
        var committedId = cluster.Nodes.Max(node => StoredPages.RegisterOf(node.Disk.DurableStore, key).LastCommittedProposalId);
        foreach (var proposal in _acceptedAt.Keys.Where(proposal => proposal.Key == key))
        {
            if (proposal.Id <= committedId || proposal.Id <= register.LastCommittedProposalId)
            {
                _settledAt.TryAdd(proposal, simulator.Now);
            }
        }
    }
}
