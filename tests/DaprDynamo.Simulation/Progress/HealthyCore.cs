using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Ring;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Transactions;

namespace DaprDynamo.Simulation.Progress;

/// <summary>
/// The nodes that the <see cref="ProgressCheck"/> has healed, and what they must serve. A request is excused only by the state of its own
/// keys, or of the keys of a transaction that has locked them.
/// </summary>
/// <param name="messagesOutliveAnAttempt">See <see cref="ProgressOptions.MessagesOutliveAnAttempt"/>.</param>
internal sealed class HealthyCore(SimulatedCluster cluster, bool messagesOutliveAnAttempt = true)
{
    internal const string NoMajority = "no majority outside the faulty nodes";
    internal const string MissingData = "copies that wait for a faulty node";
    internal const string Corruption = "too few intact copies";

    internal Dictionary<SimulatedNode, LastingFault> Faulty { get; } = [];

    internal List<SimulatedNode> Nodes => [.. cluster.Nodes.Except(Faulty.Keys)];

    /// <summary>Whether the core is a majority of the members, and of each partition's replicas.</summary>
    internal bool HasAllMajorities => IsMajorityOfMembers(static _ => true) && HasMajorities(AllPartitions, static (_, _) => true);

    /// <summary>Whether the core has recovered so far that waiting longer would end no excuse.</summary>
    internal bool HasRecovered => !FindStuckNodes().Any() && HasMajorities(AllPartitions, CanVote);

    /// <summary>Whether the right clocks outvote the others. If not, the cluster time may be unknown.</summary>
    internal bool MustKnowTime => IsMajorityOfMembers(static node => node.WallClock.Skew == TimeSpan.Zero);

    private IEnumerable<int> AllPartitions => Enumerable.Range(0, cluster.Settings.Space.Count);

    /// <summary>A purge or the repair of a copy may need every member, but must end if all are healthy.</summary>
    private bool IsMemberMissing => cluster.View.MemberIds.Any(nodeId => Find(nodeId) is null);

    // A ring change continues for the core if only a faulty node knows that it was aborted.
    private IEnumerable<RingTransition> Rings => Nodes.Select(static node => node.Engine?.Membership.Current.Ring).OfType<RingTransition>()
        .Where(static ring => ring.IsChanging)
        .Append(cluster.View.Ring);

    internal static bool IsServing(SimulatedNode node) => node.Engine is { NotServingReason: null };

    /// <summary>Returns the members in the core that reject clients, although they wait for no data of a faulty node.</summary>
    internal IEnumerable<SimulatedNode> FindStuckNodes() =>
        Nodes.Where(node => !IsServing(node) && cluster.View.MemberIds.Contains(node.NodeId) && !(HasLostData(node) && IsMemberMissing));

    /// <returns>Why the probe may fail now; null if it must succeed.</returns>
    internal string? ExcuseFor(Probe probe)
    {
        var ownKeys = probe.OtherKeys.Add(probe.Key);
        var proposals = ownKeys.SelectMany(key => TransactionKeys.OpenProposalsOf(key, cluster)).ToList();
        var keys = ownKeys.Union(proposals.SelectMany(open => TransactionKeys.AwaitedBy(open, cluster))).ToList();
        var partitions = probe.Kind == ProbeKind.List ? AllPartitions : keys.Select(cluster.Settings.Space.PartitionOf).Distinct();

        // A delete or renewal goes to the proposer while a slow replica can vote. Its attempt may then outlast a short message lifetime.
        var mayWaitForSlowVote = probe.Kind is ProbeKind.Delete or ProbeKind.Renewal
            && !messagesOutliveAnAttempt && HasSlowVoter(cluster.Settings.Space.PartitionOf(probe.Key));
        var needsVotes = probe.IsLinearizable || proposals.Count > 0 || mayWaitForSlowVote;
        var mayLackData = IsMemberMissing;
        return probe switch
        {
            _ when !HasMajorities(partitions, static (_, _) => true) => NoMajority,
            _ when !HasMajorities(partitions, HasData) => MissingData,
            _ when !keys.TrueForAll(HasIntactMajority) => Corruption,
            _ when !MustKnowTime && (probe.SetsExpiry || keys.Exists(HasExpiry)) => Excuses.WrongClocks,
            _ => null,
        };

        bool HasData(SimulatedNode node, int partition) => !mayLackData || CanVote(node, partition) || (!needsVotes && !HasLostData(node));

        bool HasIntactMajority(Key key) => HasMajorities(
            [cluster.Settings.Space.PartitionOf(key)], (node, partition) => HasData(node, partition) && !node.Disk.HasCorruptCopyOf(key));
    }

    private static bool HasLostData(SimulatedNode node) => node.Engine?.Admin.GetHealth(node.NodeId) is { IsRefilling: true };

    /// <summary>A new owner votes before it has its copy, because each round also needs a majority of the old owners.</summary>
    private static bool CanVote(SimulatedNode node, int partition) => node.Engine is { NotServingReason: null } engine
        && (engine.Admin.HasCompleteCopy(partition) || engine.Membership.Current.Ring.IsBeingAcquiredBy(node.NodeId, partition));

    private bool HasSlowVoter(int partition) => Faulty.Any(pair => pair.Value == LastingFault.DiskSlow && CanVote(pair.Key, partition));

    private bool HasExpiry(Key key) => cluster.Nodes.Select(static node => node.Disk.DurableStore)
        .SelectMany(store => StoredPages.ProposedRecordOf(store, key).Siblings
            .AddRange(StoredPages.RecordOf(store, key)?.Versions.Siblings ?? []))
        .Any(static sibling => sibling.ExpiresAtMs != 0);

    private SimulatedNode? Find(string nodeId) => cluster.Find(nodeId) is { } node && !Faulty.ContainsKey(node) ? node : null;

    private bool IsMajorityOfMembers(Func<SimulatedNode, bool> counts) =>
        Majority.IsReachedBy([cluster.View.MemberIds], nodeId => Find(nodeId) is { } node && counts(node));

    private bool HasMajorities(IEnumerable<int> partitions, Func<SimulatedNode, int, bool> counts) =>
        Rings.All(ring => partitions.All(partition => Majority.IsReachedBy(
            [ring.OldRing.PreferenceListOf(partition).ReplicaIds, ring.NewRing.PreferenceListOf(partition).ReplicaIds],
            nodeId => Find(nodeId) is { } node && counts(node, partition))));
}
