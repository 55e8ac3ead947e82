using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Text;
using static DaprDynamo.Contracts.Admin.ClusterProblemKinds;
using static DaprDynamo.Contracts.Admin.ProblemSeverity;
using static DaprDynamo.HttpApi.Health.ProblemFactory;
using static DaprDynamo.HttpApi.Health.ProblemText;

namespace DaprDynamo.HttpApi.Health;

/// <summary>Reports the condition of each member that is not simply ready, and the faults of the ring as a whole.</summary>
internal static class MemberRules
{
    private const string FewerCopies = "Keys have fewer copies, so another failure may make them unavailable.";

    internal static IEnumerable<ClusterProblem> List(ClusterFacts facts, bool hasOutage)
    {
        var members = facts.Members.Members;
        var lostMajority = FindLostMajority(facts);
        ClusterProblem?[] problems =
        [
            lostMajority,
            .. members.Select(FindRemovedButRunning),
            .. members.Select(member => FindFault(facts, member, hasOutage, canReplace: lostMajority is null)),
            .. members.Select(FindRingChange),
            .. members.Select(FindWaitingLeave),
            FindTooFewMembers(facts),
            FindZoneProblem(facts),
        ];
        return problems.OfType<ClusterProblem>();
    }

    private static ClusterProblem? FindFault(ClusterFacts facts, MemberResponse member, bool hasOutage, bool canReplace)
    {
        var nodeId = member.NodeId;
        var condition = MemberConditions.Of(member);
        return condition switch
        {
            MemberCondition.NotResponding => Create(
                MemberDown, condition, nodeId,
                detail: $"{facts.NodeId} gets no response from {nodeId}.",
                impact: hasOutage ? "The copies there count towards no quorum." : FewerCopies,
                [new("Start the node, or repair its network."), .. canReplace ? ClusterRules.DescribeHowToReplace(facts, nodeId) : []]),
            MemberCondition.DiskStalled or MemberCondition.DiskFailing => Create(
                DiskFaulty, condition, nodeId, detail: member.IsSelf ? facts.DiskFault : null, impact: FewerCopies,
                [
                    new("Remove the cause that the node's log or the machine's kernel log names, and restart the node."),
                    new("If the disk is broken, move the node to a new volume, and keep the old one until the node is ready."),
                ]),
            MemberCondition.DiskFull => Create(
                DiskFull, condition, nodeId, detail: null,
                impact: "The node rejects the writes that need more space. If too few nodes have space, writes fail.",
                ClusterRules.DescribeHowToFreeSpace(facts)),
            MemberCondition.CopyingMissingData => DescribeIncompleteCopies(member, member.IncompleteCopies!.Partitions),
            _ when member.IsSelf && facts.IncompletePartitions.Count > 0 && condition < MemberCondition.BeingRemoved =>
                DescribeIncompleteCopies(member, facts.IncompletePartitions.Count),

            // Without a quorum no node is ready, which the outage already explains.
            MemberCondition.NotReady when !hasOutage => Create(
                NotReady, condition, nodeId,
                detail: member.IsSelf ? facts.Members.NotReadyReason : null,
                impact: "Its copies may lack recent writes.",
                [new("Keep the other nodes running until it has caught up.")]),
            _ => null,
        };
    }

    private static ClusterProblem DescribeIncompleteCopies(MemberResponse member, int partitionCount) => Create(
        IncompleteCopies, MemberCondition.CopyingMissingData, member.NodeId,
        detail: member.IsSelf ? $"{member.NodeId} lacks data of {CountText.Of(partitionCount, "partition")}." : null,
        impact: "These copies count towards no majority.",
        [new("Keep the other replicas running."), new("Start those that are down, or remove them if they are lost.")]);

    private static ClusterProblem? FindRingChange(MemberResponse member)
    {
        var stage = MemberConditions.StageOf(member);
        RemedyStep[] cancel = stage == MemberCondition.Leaving && member is { Phase: ChangePhase.Copying, Health: MemberHealth.Up }
            ? [Run("If it cannot complete, run {0}.", $"leave {member.NodeId} --cancel")]
            : [];
        return !stage.IsChange() && stage != MemberCondition.WaitingToJoin ? null : Create(
            RingChange, stage, member.NodeId, detail: member.ChangeWaitsFor, impact: "No node should stop while partitions move.",
            [Run("Wait until the change completes; {0} shows its progress.", "members"), .. cancel]);
    }

    private static ClusterProblem? FindWaitingLeave(MemberResponse member)
    {
        if (!member.IsWaitingToLeave())
        {
            return null;
        }

        var problem = Create(
            LeaveWaiting, Warning, member.NodeId, "Waiting to leave", detail: member.ChangeWaitsFor,
            impact: "The leave starts by itself as soon as it can.",
            [Run("To keep the node, run {0}.", $"leave {member.NodeId} --cancel")]);
        return problem with { Condition = MemberCondition.Leaving };
    }

    private static ClusterProblem? FindRemovedButRunning(MemberResponse member) => member.Warning is null ? null : Create(
        RemovedMemberRunning, Critical, member.NodeId, "Removed, but running", detail: member.Warning,
        impact: "Clients that use it fail, or write to a second cluster.",
        [new("Stop its process, and empty its data directory before you start it again.")]);

    private static ClusterProblem? FindLostMajority(ClusterFacts facts)
    {
        var majority = MemberMajority.Of(facts.Members);
        var downIds = facts.Members.Members
            .Where(member => MemberMajority.OwnsPartitions(member) && MemberConditions.Of(member) == MemberCondition.NotResponding)
            .Select(member => member.NodeId).ToList();
        var title = majority.Responding * 2 == majority.Owners ? "Half of the members are down" : "Most members are down";
        return majority.IsReached || downIds.Count == 0 ? null : Create(
            MostMembersDown, Critical, nodeId: null, title,
            detail: $"Responding: {majority.Responding} of {majority.Owners}.",
            impact: "No node can join or leave.",
            [
                new($"Start or resume {ListNodes(downIds)}, or repair their network."),
                .. ClusterRules.WarnOfLostWrites(facts),
                new("If they are permanently lost, make sure that they cannot start again."),
                Run("Then run {0} (with --cluster-token if there is one), and add new nodes.", $"recover --address {OwnUrlOf(facts)}"),
            ]);
    }

    // A node that advertises only its Dapr app ID has no address that the tool can use.
    private static string OwnUrlOf(ClusterFacts facts) =>
        facts.Members.Members.Where(member => member.IsSelf).Select(member => new Uri(member.Address))
            .FirstOrDefault(url => !url.IsDefaultPort || url.Host != facts.NodeId)?.ToString().TrimEnd('/') ?? "URL-OF-A-SURVIVOR";

    private static ClusterProblem? FindTooFewMembers(ClusterFacts facts)
    {
        var ring = facts.Ring;
        var ownerCount = ring.Members.Count(member => member.ReplicaPartitions > 0);

        // Rate one owner apart from several: a single local node is a choice, but two are more likely what remains of a larger cluster.
        return ownerCount == 0 || ownerCount >= ring.Replicas ? null : Create(
            TooFewMembers, ownerCount == 1 ? RateMissingRedundancy(facts) : Warning, nodeId: null, "Too few members",
            detail: $"Every key has {CountText.Of(ownerCount, "replica")} instead of the configured {ring.Replicas}.",
            impact: "The failure of one node makes keys unavailable.",
            facts.IsLocalCluster
                ? [Run("To try out failures, add nodes with {0}.", "join")]
                : [new("Start more nodes with the cluster's seeds."), Run("{0} shows their progress.", "members")]);
    }

    private static ProblemSeverity RateMissingRedundancy(ClusterFacts facts) => facts.IsLocalCluster ? Info : Warning;

    /// <summary>A cluster in one zone was never meant to survive its loss, so that is no problem.</summary>
    private static ClusterProblem? FindZoneProblem(ClusterFacts facts) => facts.Members.Zones switch
    {
        { Zones.Count: > 1 } zones when zones.Zones.Any(zone => zone.PartitionsAtRisk > 0) => Create(
            ZoneLossNotSurvived, RateMissingRedundancy(facts), nodeId: null, "The cluster would not survive the loss of a zone",
            detail: string.Join(' ', zones.Zones.Where(zone => zone.PartitionsAtRisk > 0)
                .Select(zone => $"Without zone {zone.Zone}, {Partitions(zone.PartitionsAtRisk, facts.Ring)} have no majority.")),
            impact: "Conditional writes, transactions and strong reads of their keys would fail.",
            zones.Warning is { } warning ? [new(warning)] :
            [
                new("Spread the nodes over three or more zones: add nodes with another Dynamo:Zone, or move some there and restart them "
                    + "with that setting."),
                Run("Then run {0}.", "rebalance"),
            ]),
        { Warning: { } warning } => Create(
            ZoneSettings, Info, nodeId: null, "The zones need attention", detail: null,
            impact: "The loss of a zone may do more harm than intended.", [new(warning)]),
        _ => null,
    };
}
