using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Text;
using DaprDynamo.HttpApi.Health;
using static DaprDynamo.Contracts.Admin.ClusterProblemKinds;
using static DaprDynamo.Contracts.Admin.ProblemSeverity;
using static DaprDynamo.HttpApi.Health.ProblemFactory;
using static DaprDynamo.HttpApi.Health.ProblemText;

namespace DaprDynamo.Node.Health;

/// <summary>Finds the threats to a node's data: losses, a lack of space or backups, and work that has been waiting for too long.</summary>
internal static class DataRules
{
    // A few keys that were written during a sweep are always overdue on a busy cluster.
    private const int MaxOverdueTombstonesOfCluster = 10_000;

    private static readonly TimeSpan MaxIntentAge = TimeSpan.FromSeconds(10);

    // A follower saves nothing while a node is down, so this allows for a restart.
    private static readonly TimeSpan MaxFollowerDelay = TimeSpan.FromHours(1);

    private static readonly RemedyStep[] OldBackupSteps =
    [
        Run("Run {0}, and read the output of the scheduled backup.", "backup FOLDER"),
        new("If backups are not daily, set Dynamo:MaxBackupAgeHours."),
    ];

    private static readonly RemedyStep[] StalledFollowerSteps =
    [
        new("Read the output of the continuous backup, and restart it if it has ended."),
        Run("If you have stopped it for good, run {0}.", "backup FOLDER --forget-follower"),
    ];

    internal static IEnumerable<ClusterProblem> List(NodeFacts facts)
    {
        // Each node reaps its own share of the keys.
        var maxOverdue = MaxOverdueTombstonesOfCluster / Math.Max(1, facts.Ring.Members.Count);
        ClusterProblem?[] problems =
        [
            FindLostRecords(facts),
            FindSecondCluster(facts),
            FindDuplicate(facts),
            FindNearlyFullDisk(facts),
            FindOldBackup(facts),
            FindStuckTransaction(facts),
            .. facts.Hints.Where(hints => hints.Value > 0).Select(hints => DescribeHints(facts, hints.Key, hints.Value)),
            .. facts.OverdueTombstones.Where(keys => keys.Value > maxOverdue).Select(keys => DescribeOverdue(facts, keys.Key, keys.Value)),
        ];
        return problems.OfType<ClusterProblem>();
    }

    private static ClusterProblem? FindLostRecords(NodeFacts facts) => facts.UnacknowledgedLostRecords == 0 ? null : Create(
        RecordsLost, Critical, facts.NodeId, "Records lost",
        detail: $"{facts.NodeId} has lost {CountText.Of(facts.UnacknowledgedLostRecords, "corrupt record")}.",
        impact: "The keys read as absent, as no replica could restore them. Backups need --allow-degraded, and the node cannot leave.",
        [
            Run("Run {0} for the keys.", "lost-records"),
            Run("Write them again, or run {0}.", "restore BACKUP"),
            Run("Then run {0}, and check the disks.", "lost-records --acknowledge"),
        ]);

    private static ClusterProblem? FindSecondCluster(NodeFacts facts) => facts.OlderClusterSeed is not { } seed ? null : Create(
        SecondCluster, Critical, facts.NodeId, "In a second cluster",
        detail: $"{facts.NodeId} started empty without finding {seed}, which belongs to an older cluster.",
        impact: "The node has stopped serving. The writes that it has accepted are intact, but the older cluster lacks them.",
        [
            new("First find out which cluster has your data."),
            new("If the older one is obsolete, stop its nodes, remove them from the seeds, and restart this node. If it has no seed but "
                + "itself, also set Dynamo:CreateCluster=IfNoneFound."),
            Run("Otherwise keep clients away, restart all nodes of this cluster with Dynamo:CreateCluster=IfNoneFound and without "
                + "Dynamo:Seeds or Consul, and run {0} with only their --address.", "backup FILE"),
            Run("Then start them all with seeds or Consul and empty data directories, and run {0}.", "restore FILE --keep-existing"),
        ]);

    private static ClusterProblem? FindDuplicate(NodeFacts facts) => facts.Duplicate is not { } duplicate ? null : Create(
        DuplicateProcess, Critical, facts.NodeId, "Two processes run as one member",
        detail: $"{facts.NodeId} runs at {duplicate.ContinuingLocation}, and a duplicate at {duplicate.YieldedLocation}.",
        impact: "The duplicate neither votes nor serves, so requests that Dapr or a load balancer sends to it get 503. "
            + "If it restarts while the member is down, it takes the member's place.",
        [
            new("Stop the duplicate, and keep it from starting again."),
            new("For a restore drill, give the copies their own Dynamo:ClusterToken."),
        ]);

    private static ClusterProblem? FindNearlyFullDisk(NodeFacts facts)
    {
        if (facts.Diagnostics.Disk?.SpaceBytes is not { Used: { } used, Limit: > 0 and var size })
        {
            return null;
        }

        var percent = ProblemLimits.DiskPercentOf(used, size);
        return !ProblemLimits.IsDiskNearlyFull(percent) ? null : Create(
            DiskNearlyFull, MemberCondition.DiskNearlyFull, facts.NodeId,
            detail: $"The volume of {facts.NodeId} is {percent} % full, and has {Size(size - used)} left.",
            impact: "Once it is full, the node rejects the writes that need more space.",
            ClusterRules.DescribeHowToFreeSpace(facts));
    }

    private static ClusterProblem? FindOldBackup(NodeFacts facts)
    {
        if (facts.BackupAge is not { } age || facts.MaxBackupAge == TimeSpan.Zero)
        {
            return null;
        }

        var hasStalled = age > facts.BackupInterval + MaxFollowerDelay;
        if (age <= facts.MaxBackupAge && !hasStalled)
        {
            return null;
        }

        var ageText = age.Days >= 3 ? CountText.Of(age.Days, "day") : CountText.Of((long)age.TotalHours, "hour");
        return Create(
            BackupOld, Warning, nodeId: null, "The last backup is old",
            detail: $"It began {ageText} ago.",
            impact: "A restore would lose all writes since then.",
            hasStalled ? StalledFollowerSteps : OldBackupSteps);
    }

    private static ClusterProblem? FindStuckTransaction(NodeFacts facts) => facts.OldestIntentAge <= MaxIntentAge ? null : Create(
        TransactionStuck, Warning, facts.NodeId, "A transaction does not finish",
        detail: $"A key on {facts.NodeId} has been locked for {CountText.Of((long)facts.OldestIntentAge.TotalSeconds, "second")}.",
        impact: "Conditional writes, transactions and strong reads of its keys wait or fail.",
        [
            new("Start the members that are down, because each of its keys needs a majority."),
            new("If all are up, make the transactions smaller."),
        ]);

    private static ClusterProblem DescribeHints(NodeFacts facts, string ownerId, long count) => Create(
        HintsPending, Warning, ownerId, "Missed writes are pending",
        detail: $"{facts.NodeId} holds {CountText.Of(count, "hint")} for {ownerId}.",
        impact: "These writes are not on all their replicas yet.",
        [new("Wait for their delivery, which needs the member to respond and to have disk space.")]);

    private static ClusterProblem DescribeOverdue(NodeFacts facts, string memberId, int count) => Create(
        ReapingOverdue, Warning, memberId, "Holding up the removal of deleted keys",
        detail: $"{CountText.Of(count, "key")} on {facts.NodeId} wait for {memberId}.",
        impact: "Deleted and expired keys fill the disks of all nodes.",
        [new("Start or repair the member."), .. ClusterRules.DescribeHowToReplace(facts, memberId)]);
}
