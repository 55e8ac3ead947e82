using System.Globalization;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;
using DaprDynamo.Simulation.Transactions;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Records the Paxos proposals on all disks. Once all faults have ended, it also checks that the nodes promptly complete every accepted but
/// uncommitted proposal without a client's request, provided that a majority of the replicas has a complete copy of the key's ring
/// partition.
/// </summary>
internal sealed class PaxosRegisterMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options) : IMonitor
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxUncommittedTime = TimeSpan.FromSeconds(10);

    private readonly Dictionary<(string NodeId, Key Key), (ProposalId Id, TimeSpan Since)> _uncommittedProposals = [];
    private readonly Dictionary<(Key Key, Dot Dot), ReadOnlyMemory<byte>> _proposedValues = [];
    private readonly Dictionary<(Key Key, ProposalId Id), Proposal> _proposals = [];
    private readonly Dictionary<(Key Key, ProposalId Id), HashSet<string>> _peerVotes = [];
    private readonly List<string> _violations = [];
    private bool _isOver;

    internal RegisterLog Log { get; } = new();

    public IReadOnlyList<string> Violations => _violations;

    public string? Excuse => options.Clients.Linearizable is null ? Excuses.NoLinearizableOperations : null;

    internal void Start()
    {
        if (Excuse is not null)
        {
            return;
        }

        cluster.Network.OnResponseSending += RecordVote;
        cluster.Network.OnRequestSending += (from, _, request) => RecordCommits(from, request);
        cluster.OnNodeAdded += Watch;
        foreach (var node in cluster.Nodes)
        {
            Watch(node);
        }
    }

    /// <summary>Starts checking that no Paxos proposal stays accepted but uncommitted. Called once all faults have been healed.</summary>
    internal void OnFaultsHealed()
    {
        if (options.Clients.Linearizable is not null)
        {
            Poll();
        }
    }

    /// <summary>Ends the check for open proposals before the last phases, whose requests and faults may leave one open.</summary>
    internal void End() => _isOver = true;

    private void Watch(SimulatedNode node)
    {
        node.Disk.RegisterChanged += (key, before, after) => RecordChange(node.NodeId, key, before, after);
        node.Disk.RecordRemoved += (key, record) =>
        {
            // Record the deletion of a tombstone or an expiring value as reaping only if this node is a current replica of the key. A
            // former owner also deletes its record, but the current owners still have theirs.
            if ((record.Versions.IsTombstone || record.Versions.ExpiresAtMs != 0) && cluster.View.IsReplica(node.NodeId, key))
            {
                Log.RecordReapedTombstone(key, simulator.Now, record.Versions.Context);
            }
        };
    }

    private void RecordCommits(string proposerId, PeerRequest request)
    {
        foreach (var part in request.Unbundle())
        {
            switch (part)
            {
                case AcceptRequest accept:
                    _proposals[(accept.Key, accept.Proposal.Id)] = accept.Proposal;
                    break;
                case CommitRequest commit:
                    RecordChosen(proposerId, commit.Key, commit.Proposal);
                    break;
                case CommitByIdRequest commit:
                    RecordChosen(proposerId, commit.Key, _proposals[(commit.Key, commit.Id)]);
                    break;
            }
        }
    }

    /// <summary>Treats a proposal as chosen once all peers of its proposer have accepted it, because readers do.</summary>
    private void RecordVote(string nodeId, PeerRequest request, PeerResponse response)
    {
        if (request is not AcceptRequest { PeerCount: > 0 } accept
            || response is not AcceptorResponse { IsGranted: true, HasCompletePartitionCopy: true })
        {
            return;
        }

        _peerVotes.TryAdd((accept.Key, accept.Proposal.Id), []);
        var voters = _peerVotes[(accept.Key, accept.Proposal.Id)];
        voters.Add(nodeId);
        if (voters.Count == accept.PeerCount)
        {
            var where = string.Create(CultureInfo.InvariantCulture, $"the votes of all peers at {simulator.Now.TotalSeconds:F3} s");
            Log.RecordChosen(accept.Key, accept.Proposal.NewRecord, where);
        }
    }

    private void RecordChosen(string proposerId, Key key, Proposal proposal) => Log.RecordChosen(
        key,
        proposal.NewRecord,
        string.Create(CultureInfo.InvariantCulture, $"{proposerId}'s commit at {simulator.Now.TotalSeconds:F3} s"));

    private void RecordChange(string nodeId, Key key, StoredKey before, StoredKey after)
    {
        if (!ReferenceEquals(before.Register, after.Register))
        {
            var register = ReadRegister(after.Register);
            simulator.Trace.Write(
                simulator.NowTicks,
                nodeId,
                $"promised {register?.PromisedBallot}, committed {register?.LastCommittedProposalId}, accepted {register?.Accepted?.Id} "
                + $"{register?.Accepted?.NewRecord} ({register?.Accepted?.Receipts.Length} receipts), "
                + $"{register?.Receipts.Length} receipts, for {key}: {after.Record?.Versions}");
            if (register is { Accepted.NewRecord: var proposed })
            {
                _proposals.TryAdd((key, register.Accepted.Id), register.Accepted);
                Log.RecordProposal(key, proposed);
                CheckDotsAreUnique(nodeId, key, proposed);
            }
        }

        // Also log each update of the stored record as a proposal, because a key's only replica skips the Paxos accept phase, so its
        // proposals never appear in the register.
        if (!ReferenceEquals(before.Record, after.Record) && after.Record is { Versions: var record })
        {
            Log.RecordProposal(key, record);
        }
    }

    /// <summary>
    /// Checks that no two proposed values of a key share a dot, even if one is never chosen, because a proposer recognizes its own write by
    /// its dot.
    /// </summary>
    private void CheckDotsAreUnique(string nodeId, Key key, DottedVersionVectorSet proposed)
    {
        foreach (var sibling in proposed.Siblings.Where(static sibling => !sibling.IsValueDropped))
        {
            _proposedValues.TryAdd((key, sibling.Dot), sibling.Value);
            var isReused = !_proposedValues[(key, sibling.Dot)].Span.SequenceEqual(sibling.Value.Span);
            if (isReused && _violations.Count == 0)
            {
                _violations.Add(
                    $"{nameof(PaxosRegisterMonitor)}: a dot is reused: {nodeId} accepted a second value for {sibling.Dot} of key '{key}'.");
            }
        }
    }

    private void Poll()
    {
        if (_isOver)
        {
            return;
        }

        if (!cluster.IsRingStable || !cluster.Nodes.All(node => node.Engine!.NotServingReason is null))
        {
            _uncommittedProposals.Clear();
        }
        else
        {
            foreach (var node in cluster.Nodes)
            {
                CheckNode(node);
            }
        }

        simulator.Schedule(PollInterval, null, Poll);
    }

    private void CheckNode(SimulatedNode node)
    {
        for (var partition = 0; partition < options.Partitions; partition++)
        {
            foreach (var (key, stored) in StoredPages.RegistersOf(node.Disk.DurableStore, partition))
            {
                if (ReadRegister(stored) is not { Accepted: { Id: var id } proposal } || !cluster.View.IsReplica(node.NodeId, partition)
                    || !CanRecover(proposal, partition))
                {
                    _uncommittedProposals.Remove((node.NodeId, key));
                }
                else if (!_uncommittedProposals.TryGetValue((node.NodeId, key), out var known) || known.Id != id)
                {
                    _uncommittedProposals[(node.NodeId, key)] = (id, simulator.Now);
                }
                else if (simulator.Now - known.Since > MaxUncommittedTime && _violations.Count == 0)
                {
                    _violations.Add(string.Create(
                        CultureInfo.InvariantCulture,
                        $"{nameof(PaxosRegisterMonitor)}: key '{key}': at {simulator.Now.TotalSeconds:F3} s {node.NodeId} "
                            + $"has had the proposal {id} open since {known.Since.TotalSeconds:F3} s, though a majority can recover it."));
                }
            }
        }
    }

    private bool CanRecover(Proposal proposal, int partition) => TransactionKeys.AwaitedBy(proposal, cluster)
        .Select(cluster.Settings.Space.PartitionOf).Append(partition).Distinct().All(HasCompleteMajority);

    private bool HasCompleteMajority(int partition) => Majority.IsReachedBy(
        [cluster.View.ReadPlacement.PreferenceListOf(partition).ReplicaIds],
        nodeId => cluster.Nodes.Any(node => node.NodeId == nodeId && node.Engine!.Admin.HasCompleteCopy(partition)));

    private static Register? ReadRegister(StoredRegister? stored) =>
        stored is { Bytes.IsEmpty: false } ? RegisterCodec.Decode(stored.Bytes) : null;
}
