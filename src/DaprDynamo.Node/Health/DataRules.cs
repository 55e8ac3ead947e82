using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.Text;
using DaprDynamo.HttpApi.Health;
using static DaprDynamo.HttpApi.Health.ProblemText;

namespace DaprDynamo.Node.Health;

/// <summary>Finds the threats to a node's data: losses, a lack of space or backups, and work that has been waiting for too long.</summary>
internal static class DataRules
{
    // A few keys that were written during a sweep are always overdue on a busy cluster.
    private const int MaxOverdueTombstonesOfCluster = 10_000;

    private static readonly TimeSpan MaxIntentAge = TimeSpan.FromSeconds(10);

    internal static IEnumerable<ClusterProblem> List(NodeFacts facts)
    {
        // Each node reaps its own share of the keys.
        var maxOverdue = MaxOverdueTombstonesOfCluster / Math.Max(1, facts.Ring.Members.Count);
        ClusterProblem?[] problems =
        [
            FindLostRecords(facts),
            FindSecondCluster(facts),
            FindNearlyFullDisk(facts),
            FindOldBackup(facts),
            FindStuckTransaction(facts),
            .. facts.Hints.Where(hints => hints.Value > 0).Select(hints => DescribeHints(facts, hints.Key, hints.Value)),
            .. facts.OverdueTombstones.Where(keys => keys.Value > maxOverdue).Select(keys => DescribeOverdue(facts, keys.Key, keys.Value)),
        ];
        return problems.OfType<ClusterProblem>();
    }

    private static ClusterProblem? FindLostRecords(NodeFacts facts) => facts.UnacknowledgedLostRecords == 0 ? null : new()
    {
        Kind = ClusterProblemKinds.RecordsLost,
        Severity = ProblemSeverity.Critical,
        NodeId = facts.NodeId,
        Title = "Records lost",
        Detail = $"{facts.NodeId} has lost {CountText.Of(facts.UnacknowledgedLostRecords, "corrupt record")}.",
        Impact = "The keys read as absent, as no replica could restore them. Backups need --allow-degraded, and the node cannot leave.",
        Remedy = "Run 'daprdynamo lost-records' for the keys. Write them again, or run 'daprdynamo restore BACKUP'. "
            + "Then run 'daprdynamo lost-records --acknowledge', and check the disks.",
    };

    private static ClusterProblem? FindSecondCluster(NodeFacts facts) => facts.OlderClusterSeed is not { } seed ? null : new()
    {
        Kind = ClusterProblemKinds.SecondCluster,
        Severity = ProblemSeverity.Critical,
        NodeId = facts.NodeId,
        Title = "In a second cluster",
        Detail = $"{facts.NodeId} started empty while its seed {seed} was down, and that seed belongs to an older cluster.",
        Impact = "The node has stopped serving. The writes that it has accepted are intact, but the older cluster lacks them.",
        Remedy = "First find out which cluster has your data. If the older one is obsolete, remove its nodes from the seeds. Otherwise "
            + "keep clients away, restart all nodes of this cluster without Dynamo:Seeds or Consul, and run 'daprdynamo backup FILE' with "
            + "only their --address. Then start them all with their usual settings and empty data directories, and run "
            + "'daprdynamo restore FILE'.",
    };

    private static ClusterProblem? FindNearlyFullDisk(NodeFacts facts)
    {
        if (facts.Diagnostics.Disk?.SpaceBytes is not { Used: { } used, Limit: { } size } space || !ProblemLimits.IsNearLimit(space))
        {
            return null;
        }

        return new()
        {
            Kind = ClusterProblemKinds.DiskNearlyFull,
            Severity = ProblemSeverity.Warning,
            NodeId = facts.NodeId,
            Title = "Disk nearly full",
            Detail = $"The volume of {facts.NodeId} is {ProblemLimits.PercentOf(used, size)} % full, and has {Size(size - used)} left.",
            Impact = "Once it is full, the node rejects the writes that need more space.",
            Remedy = ClusterRules.DescribeHowToFreeSpace(facts),
        };
    }

    private static ClusterProblem? FindOldBackup(NodeFacts facts)
    {
        if (facts.BackupAge is not { } age || facts.MaxBackupAge == TimeSpan.Zero || age <= facts.MaxBackupAge)
        {
            return null;
        }

        var ageText = age.Days >= 3 ? CountText.Of(age.Days, "day") : CountText.Of((long)age.TotalHours, "hour");
        return new()
        {
            Kind = ClusterProblemKinds.BackupOld,
            Severity = ProblemSeverity.Warning,
            Title = "The last backup is old",
            Detail = $"It began {ageText} ago.",
            Impact = "A restore would lose all writes since then.",
            Remedy = "Run 'daprdynamo backup FOLDER', and read the output of the scheduled backup. "
                + "If backups are not daily, set Dynamo:MaxBackupAgeHours.",
        };
    }

    private static ClusterProblem? FindStuckTransaction(NodeFacts facts) => facts.OldestIntentAge <= MaxIntentAge ? null : new()
    {
        Kind = ClusterProblemKinds.TransactionStuck,
        Severity = ProblemSeverity.Warning,
        NodeId = facts.NodeId,
        Title = "A transaction does not finish",
        Detail = $"A key on {facts.NodeId} has been locked for {CountText.Of((long)facts.OldestIntentAge.TotalSeconds, "second")}.",
        Impact = "Conditional writes, transactions and strong reads of its keys wait or fail.",
        Remedy = "Start the members that are down, because each of its keys needs a majority. "
            + "If all are up, make the transactions smaller.",
    };

    private static ClusterProblem DescribeHints(NodeFacts facts, string ownerId, long count) => new()
    {
        Kind = ClusterProblemKinds.HintsPending,
        Severity = ProblemSeverity.Warning,
        NodeId = ownerId,
        Title = "Missed writes are pending",
        Detail = $"{facts.NodeId} holds {CountText.Of(count, "hint")} for {ownerId}.",
        Impact = "These writes are not on all their replicas yet.",
        Remedy = "Wait for their delivery, which needs the member to respond and to have disk space.",
    };

    private static ClusterProblem DescribeOverdue(NodeFacts facts, string memberId, int count) => new()
    {
        Kind = ClusterProblemKinds.ReapingOverdue,
        Severity = ProblemSeverity.Warning,
        NodeId = memberId,
        Title = "Holding up the removal of deleted keys",
        Detail = $"{CountText.Of(count, "key")} on {facts.NodeId} wait for {memberId}.",
        Impact = "Deleted and expired keys fill the disks of all nodes.",
        Remedy = $"Start or repair the member. {ClusterRules.DescribeHowToReplace(memberId)}",
    };
}
