using System.Globalization;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Faults;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Runs;

/// <summary>
/// Checks that a partition's promise holds. Once its proposer has relied on it, a replica that gave it keeps and reports it, even after a
/// restart or a refill. The response to such a promise also shows every lower proposal that the replica has accepted. It applies to runs
/// without ring changes, corruption or disk rollbacks.
/// </summary>
internal sealed class PartitionPromiseMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options)
{
    private static readonly FaultKind[] ExemptingFaults = [FaultKind.BitRot, FaultKind.OlderCopy, FaultKind.RunningCopy];

    private readonly Dictionary<Ballot, HashSet<string>> _promisers = [];
    private readonly Dictionary<(string NodeId, int Partition), Ballot> _binding = [];
    private readonly Dictionary<PeerRequest, Ballot> _bindingWhenSent = new(ReferenceEqualityComparer.Instance);
    private readonly List<string> _violations = [];

    internal IEnumerable<string> Violations => _violations.Concat(
        from promise in _binding
        let node = cluster.Find(promise.Key.NodeId)!
        where HasLostAtMostOneDisk && StoredPromiseOf(node, promise.Key.Partition) < promise.Value
        select $"{nameof(PartitionPromiseMonitor)}: {node.NodeId} has lost {promise.Value} for partition {promise.Key.Partition}.");

    private bool HasLostAtMostOneDisk => cluster.NodesIncludingRetired.Count(node => node.DisksReplaced > 0) <= 1;

    internal void Start()
    {
        if (options is { Clients.Linearizable: not null, Changes.Kinds.Count: 0, LongPartition: null, Restore: null, Quorum.Replicas: 3 }
            && !options.Faults.Kinds.Intersect(ExemptingFaults).Any())
        {
            cluster.Network.OnRequestSending += OnRequest;
            cluster.Network.OnResponseSending += OnResponse;
        }
    }

    private Ballot StoredPromiseOf(SimulatedNode node, int partition)
    {
        var promises = PartitionPromises.OpenAsync(node.Disk.DurableStore, onChanged: static () => { }, options.Partitions, default);
        return promises.GetAwaiter().GetResult().ConfirmedFor(partition);
    }

    private void OnRequest(string from, string to, PeerRequest request)
    {
        if (request is PrepareRequest prepare)
        {
            _bindingWhenSent[request] = _binding.GetValueOrDefault((to, cluster.Settings.Space.PartitionOf(prepare.Key)));
        }
        else if (request is AcceptRequest { Proposal.Id.Ballot: var ballot } accept && _promisers.TryGetValue(ballot, out var promisers))
        {
            var partition = cluster.Settings.Space.PartitionOf(accept.Key);
            foreach (var nodeId in promisers)
            {
                _binding[(nodeId, partition)] = Ballot.Max(ballot, _binding.GetValueOrDefault((nodeId, partition)));
            }
        }
    }

    private void OnResponse(string from, PeerRequest request, PeerResponse response)
    {
        if (request is not PrepareRequest prepare
            || response is not AcceptorResponse { IsGranted: true, HasCompletePartitionCopy: true } grant)
        {
            return;
        }

        if (prepare.CoversPartition)
        {
            _promisers.TryAdd(prepare.Ballot, []);
            _promisers[prepare.Ballot].Add(from);
            CheckShowsLowerProposals(from, prepare, grant.Register);
        }

        var binding = _bindingWhenSent.GetValueOrDefault(request);
        if (grant.Promised < binding && HasLostAtMostOneDisk)
        {
            Report(prepare, $"{from} reported {grant.Promised}, though it had promised {binding} for the partition");
        }
    }

    private void CheckShowsLowerProposals(string nodeId, PrepareRequest prepare, Register shown)
    {
        var stored = StoredPages.RegisterOf(cluster.Find(nodeId)!.Disk.DurableStore, prepare.Key);
        if (stored.Accepted?.Id is { } id && id.Ballot < prepare.Ballot && id > (shown.Accepted?.Id ?? shown.LastCommittedProposalId))
        {
            Report(prepare, $"{nodeId} promised {prepare.Ballot} without showing {id}");
        }
    }

    private void Report(PrepareRequest prepare, string violation)
    {
        if (_violations.Count == 0)
        {
            _violations.Add(string.Create(
                CultureInfo.InvariantCulture,
                $"{nameof(PartitionPromiseMonitor)}: key '{prepare.Key}': at {simulator.Now.TotalSeconds:F3} s {violation}."));
        }
    }
}
