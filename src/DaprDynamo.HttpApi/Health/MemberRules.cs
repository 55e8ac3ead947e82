using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Text;
using static DaprDynamo.HttpApi.Health.ProblemText;

namespace DaprDynamo.HttpApi.Health;

/// <summary>Finds the members, including this node, whose copies cannot be relied on, and the faults of the ring as a whole.</summary>
internal static class MemberRules
{
    private const string FewerCopies = "Keys have fewer copies, so another failure may make them unavailable.";

    internal static IEnumerable<ClusterProblem> List(ClusterFacts facts, bool hasOutage)
    {
        var members = facts.Members.Members;
        var inCluster = members.Where(member => member.State != MemberState.Left).ToList();
        var lostMajority = FindLostMajority(facts);
        ClusterProblem?[] problems =
        [
            lostMajority,
            .. members.Select(FindRemovedButRunning),
            .. inCluster.Where(member => !member.IsRemoved).Select(member => member.Health == MemberHealth.Suspect
                ? DescribeDown(facts, member, hasOutage, canReplace: lostMajority is null)
                : FindFault(facts, member, hasOutage)),
            .. inCluster.Select(FindRingChange),
            FindTooFewMembers(facts),
            FindZoneProblem(facts),
        ];
        return problems.OfType<ClusterProblem>();
    }

    private static ClusterProblem? FindFault(ClusterFacts facts, MemberResponse member, bool hasOutage) => member switch
    {
        { Disk: MemberDisk.Stalled or MemberDisk.Failing } => DescribeFaultyDisk(facts, member),
        { Disk: MemberDisk.Full } => DescribeFullDisk(facts, member),
        { IncompleteCopies: { } copies } => DescribeIncompleteCopies(member, copies.Partitions),
        { IsSelf: true } when facts.IncompletePartitions.Count > 0 => DescribeIncompleteCopies(member, facts.IncompletePartitions.Count),

        // Without a quorum no node is ready, which the outage already explains.
        _ when AvailabilityRules.IsUnexpectedlyNotReady(member) && !hasOutage => DescribeNotReady(facts, member),
        _ => null,
    };

    private static ClusterProblem DescribeDown(ClusterFacts facts, MemberResponse member, bool hasOutage, bool canReplace) => new()
    {
        Kind = ClusterProblemKinds.MemberDown,
        Severity = ProblemSeverity.Warning,
        NodeId = member.NodeId,
        Title = "Not responding",
        Detail = $"{facts.NodeId} gets no response from {member.NodeId}.",
        Impact = hasOutage ? "The copies there count towards no quorum." : FewerCopies,
        Remedy = "Start the node, or repair its network." + (canReplace ? $" {ClusterRules.DescribeHowToReplace(member.NodeId)}" : ""),
    };

    private static ClusterProblem DescribeFaultyDisk(ClusterFacts facts, MemberResponse member) => new()
    {
        Kind = ClusterProblemKinds.DiskFaulty,
        Severity = ProblemSeverity.Warning,
        NodeId = member.NodeId,
        Title = "Disk stalled or failing",
        Detail = member.IsSelf ? facts.DiskFault : null,
        Impact = FewerCopies,
        Remedy = "Remove the cause that the node's log or the machine's kernel log names, and restart the node. "
            + "If the disk is broken, move the node to a new volume, and keep the old one until the node is ready.",
    };

    private static ClusterProblem DescribeFullDisk(ClusterFacts facts, MemberResponse member) => new()
    {
        Kind = ClusterProblemKinds.DiskFull,
        Severity = ProblemSeverity.Warning,
        NodeId = member.NodeId,
        Title = "Disk full",
        Impact = "The node rejects the writes that need more space. If too few nodes have space, writes fail.",
        Remedy = ClusterRules.DescribeHowToFreeSpace(facts),
    };

    private static ClusterProblem DescribeIncompleteCopies(MemberResponse member, int partitionCount) => new()
    {
        Kind = ClusterProblemKinds.IncompleteCopies,
        Severity = ProblemSeverity.Warning,
        NodeId = member.NodeId,
        Title = "Copying missing data",
        Detail = member.IsSelf ? $"{member.NodeId} lacks data of {CountText.Of(partitionCount, "partition")}." : null,
        Impact = "These copies count towards no majority.",
        Remedy = "Keep the other replicas running. Start those that are down, or remove them if they are lost.",
    };

    private static ClusterProblem DescribeNotReady(ClusterFacts facts, MemberResponse member) => new()
    {
        Kind = ClusterProblemKinds.NotReady,
        Severity = ProblemSeverity.Warning,
        NodeId = member.NodeId,
        Title = "Not ready",
        Detail = member.IsSelf ? facts.Members.NotReadyReason : null,
        Impact = "Its copies may lack recent writes.",
        Remedy = "Keep the other nodes running until it has caught up.",
    };

    private static ClusterProblem? FindRingChange(MemberResponse member) =>
        member is { State: MemberState.Ready, Phase: ChangePhase.None, IsRemoved: false } ? null : new()
        {
            Kind = ClusterProblemKinds.RingChange,
            Severity = ProblemSeverity.Warning,
            NodeId = member.NodeId,
            Title = NameChange(member),
            Detail = member.ChangeWaitsFor,
            Impact = "No node should stop while partitions move.",
            Remedy = "Wait until the change completes; 'daprdynamo members' shows its progress.",
        };

    private static string NameChange(MemberResponse member) => member switch
    {
        { IsRemoved: true } => "Being removed",
        { State: MemberState.Leaving } => "Leaving",
        { State: MemberState.Ready } => "Rebalancing",
        { State: MemberState.New } => "Waiting to join",
        _ => "Joining",
    };

    private static ClusterProblem? FindRemovedButRunning(MemberResponse member) => member.Warning is null ? null : new()
    {
        Kind = ClusterProblemKinds.RemovedMemberRunning,
        Severity = ProblemSeverity.Critical,
        NodeId = member.NodeId,
        Title = "Removed, but running",
        Detail = member.Warning,
        Impact = "Clients that use it fail, or write to a second cluster.",
        Remedy = "Stop its process, and empty its data directory before you start it again.",
    };

    /// <summary>Finds out whether no member can be replaced or removed without force, which needs a majority of the others.</summary>
    private static ClusterProblem? FindLostMajority(ClusterFacts facts)
    {
        var voters = facts.Members.Members
            .Where(member => member is { IsRemoved: false, State: MemberState.Ready or MemberState.Leaving }).ToList();
        var downIds = voters.Where(member => member.Health != MemberHealth.Up).Select(member => member.NodeId).ToList();
        var upCount = voters.Count - downIds.Count;
        return upCount * 2 >= voters.Count ? null : new()
        {
            Kind = ClusterProblemKinds.MostMembersDown,
            Severity = ProblemSeverity.Critical,
            Title = "Most members are down",
            Detail = $"Responding: {upCount} of {voters.Count}.",
            Impact = "No node can join, leave or be replaced.",
            Remedy = $"Start or resume {ListNodes(downIds)}, or repair their network. "
                + "If they are permanently lost, make sure that they cannot start again. Then run "
                + $"'daprdynamo recover --address {DescribeOwnUrl(facts)}' (with --cluster-token if there is one), and add new nodes.",
        };
    }

    // A node that advertises only its Dapr app ID has no address that the tool can use.
    private static string DescribeOwnUrl(ClusterFacts facts) =>
        facts.Members.Members.Where(member => member.IsSelf).Select(member => new Uri(member.Address))
            .FirstOrDefault(url => !url.IsDefaultPort || url.Host != facts.NodeId)?.ToString().TrimEnd('/') ?? "URL-OF-A-SURVIVOR";

    private static ClusterProblem? FindTooFewMembers(ClusterFacts facts)
    {
        var ring = facts.Ring;
        var ownerCount = ring.Members.Count(member => member.ReplicaPartitions > 0);
        return ownerCount == 0 || ownerCount >= ring.Replicas ? null : new()
        {
            Kind = ClusterProblemKinds.TooFewMembers,

            // A single local node is a choice. Two are more likely what remains of a larger cluster.
            Severity = ownerCount == 1 ? RateMissingRedundancy(facts) : ProblemSeverity.Warning,
            Title = "Too few members",
            Detail = $"Every key has {CountText.Of(ownerCount, "replica")} instead of the configured {ring.Replicas}.",
            Impact = "The failure of one node makes keys unavailable.",
            Remedy = facts.IsLocalCluster
                ? "To try out failures, add nodes with 'daprdynamo join'."
                : "Start more nodes with the cluster's seeds. 'daprdynamo members' shows their progress.",
        };
    }

    private static ProblemSeverity RateMissingRedundancy(ClusterFacts facts) =>
        facts.IsLocalCluster ? ProblemSeverity.Info : ProblemSeverity.Warning;

    /// <summary>A cluster in one zone was never meant to survive its loss, so that is no problem.</summary>
    private static ClusterProblem? FindZoneProblem(ClusterFacts facts) => facts.Members.Zones switch
    {
        { Zones.Count: > 1 } zones when zones.Zones.Any(zone => zone.PartitionsAtRisk > 0) => DescribeZoneRisk(facts, zones),
        { Warning: { } warning } => DescribeZoneSettings(warning),
        _ => null,
    };

    private static ClusterProblem DescribeZoneRisk(ClusterFacts facts, ZonesResponse zones) => new()
    {
        Kind = ClusterProblemKinds.ZoneLossNotSurvived,
        Severity = RateMissingRedundancy(facts),
        Title = "The cluster would not survive the loss of a zone",
        Detail = string.Join(' ', zones.Zones.Where(zone => zone.PartitionsAtRisk > 0)
            .Select(zone => $"Without zone {zone.Zone}, {Partitions(zone.PartitionsAtRisk, facts.Ring)} have no majority.")),
        Impact = "Conditional writes, transactions and strong reads of their keys would fail.",
        Remedy = zones.Warning ?? "Spread the nodes over three or more zones: add nodes with another Dynamo:Zone, or move some there and "
            + "restart them with that setting. Then run 'daprdynamo rebalance'.",
    };

    private static ClusterProblem DescribeZoneSettings(string warning) => new()
    {
        Kind = ClusterProblemKinds.ZoneSettings,
        Severity = ProblemSeverity.Info,
        Title = "The zones need attention",
        Impact = "The loss of a zone may do more harm than intended.",
        Remedy = warning,
    };
}
