using System.Text.RegularExpressions;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Health;
using DaprDynamo.Portal.Live;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Snapshots;
using Xunit;

namespace DaprDynamo.HostTests.Node.Telemetry;

/// <summary>Checks that an operator without Prometheus learns of every state that has an alert.</summary>
public sealed partial class AlertCounterpartTests
{
    private static readonly ClusterSnapshot Cluster = TestSnapshots.Of(3);

    private static readonly Dictionary<string, (string Kind, ClusterSnapshot State)> Counterparts = new(StringComparer.Ordinal)
    {
        ["DynamoAllNodesDown"] = (ClusterAssessment.UnreachableKind, Cluster.WithDead("node-1", "node-2", "node-3")),
        ["DynamoNodeNotReady"] = (ClusterProblemKinds.NotReady, OfMember(member => member with { IsReady = false })),
        ["DynamoRequestsFail"] = (ClusterProblemKinds.RequestsFailing, OfMinutes(new(1000, Failures: 11))),
        ["DynamoMemberDown"] = (ClusterProblemKinds.MemberDown, OfMember(member => member with { Health = MemberHealth.Suspect })),
        ["DynamoRemovedMemberRunning"] = (
            ClusterProblemKinds.RemovedMemberRunning,
            OfMember(member => member with { IsRemoved = true, State = MemberState.Left, Warning = "It runs." })),
        ["DynamoDuplicateProcess"] = (ClusterProblemKinds.DuplicateProcess, OfNode(facts => facts with { Duplicate = new("a", "b") })),
        ["DynamoZoneLossNotSurvived"] = (ClusterProblemKinds.ZoneLossNotSurvived, OfNode(facts => facts with
        {
            Members = facts.Members with
            {
                Zones = new() { SurvivesZoneLoss = false, Summary = "", Zones = [new("a", [], 1), new("b", [], 0)] },
            },
        })),
        ["DynamoDiskFaulty"] = (ClusterProblemKinds.DiskFaulty, OfMember(member => member with { Disk = MemberDisk.Stalled })),
        ["DynamoDiskNearlyFull"] = (
            ClusterProblemKinds.DiskNearlyFull,
            OfNode(facts => facts with { Diagnostics = facts.Diagnostics with { Disk = new(new(91, 100), Fsync: null, Fault: null) } })),
        ["DynamoHintsGrow"] = (
            ClusterProblemKinds.HintsPending,
            OfNode(facts => facts with { Hints = new Dictionary<string, long> { ["node-2"] = 10_001 } })),

        // The alert adds up the nodes.
        ["DynamoReapingOverdue"] = (
            ClusterProblemKinds.ReapingOverdue,
            Cluster.WithProblems(facts => facts with { OverdueTombstones = new Dictionary<string, int> { ["node-2"] = 3_334 } })),
        ["DynamoSlow"] = (ClusterProblemKinds.RequestsSlow, OfMinutes(new(1000, SlowRequests: 11))),
        ["DynamoRecordsLost"] = (ClusterProblemKinds.RecordsLost, OfNode(facts => facts with { UnacknowledgedLostRecords = 1 })),
        ["DynamoBackupOld"] = (
            ClusterProblemKinds.BackupOld,
            OfNode(facts => facts with
            {
                BackupAge = TimeSpan.FromHours(26.1),
                MaxBackupAge = TimeSpan.FromHours(new NodeOptions().MaxBackupAgeHours),
            })),
        ["DynamoCertificateExpiring"] = (
            ClusterProblemKinds.CertificateExpiring,
            OfNode(facts => facts with { Tls = TlsRulesTests.WithCertificate("Dynamo:PeerAuthority", lifetimeDays: 365, daysLeft: 29) })),
        ["DynamoTlsBroken"] = (
            ClusterProblemKinds.TlsHandshakeFailed,
            OfNode(facts => facts with
            {
                Tls = TlsFacts.None with { HandshakeFailures = new Dictionary<string, string> { ["node-1"] = "Untrusted." } },
            })),
        ["DynamoLogEventsDropped"] = (ClusterProblemKinds.LogEventsDropped, OfMinutes(new(DroppedLogEvents: 1))),
    };

    /// <summary>The alerts by the kind of problem that reports the same state.</summary>
    internal static ILookup<string, string> AlertsByKind => Counterparts.ToLookup(pair => pair.Value.Kind, pair => pair.Key);

    public static TheoryData<string> Alerts =>
    [
        .. AlertName().Matches(File.ReadAllText(Path.Combine(Programs.RepositoryRoot, "dapr", "observability", "prometheus-alerts.yaml")))
            .Select(match => match.Value),
    ];

    [Theory]
    [MemberData(nameof(Alerts))]
    public void State_of_an_alert_is_unhealthy_in_the_portal_and_has_a_remedy(string alert)
    {
        Assert.True(Counterparts.TryGetValue(alert, out var counterpart), $"Add a rule for {alert} to {nameof(ProblemRules)}, and a case.");

        var health = ClusterHealth.Evaluate(counterpart.State, RecentErrors.None)!;

        Assert.NotEqual(HealthLevel.Healthy, health.Level);
        Assert.NotEmpty(Assert.Single(health.Reasons, reason => reason.ProblemKind == counterpart.Kind).Remedy!);
    }

    private static ClusterSnapshot OfMember(Func<MemberResponse, MemberResponse> change) => Cluster.With("node-2", change).WithProblems();

    private static ClusterSnapshot OfNode(Func<NodeFacts, NodeFacts> change) => Cluster.WithProblems("node-2", change);

    private static ClusterSnapshot OfMinutes(ActivityCounts each) =>
        OfNode(facts => facts with { Minutes = [.. Enumerable.Repeat(each, 10)] });

    [GeneratedRegex(@"(?<=- alert: )\w+")]
    private static partial Regex AlertName();
}
