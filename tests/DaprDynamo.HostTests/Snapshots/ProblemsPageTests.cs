using System.Xml.Linq;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.Node.Telemetry;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.TestKit.Documentation;
using Xunit;
using static DaprDynamo.Contracts.Admin.ClusterProblemKinds;

namespace DaprDynamo.HostTests.Snapshots;

/// <summary>The page of problems matches the XML documentation of their kinds, and the alerts.</summary>
public class ProblemsPageTests
{
    private static readonly XDocument Documentation =
        XDocument.Load(Path.ChangeExtension(typeof(ClusterProblemKinds).Assembly.Location, "xml"));

    /// <summary>The sections of the manual that explain a remedy further.</summary>
    private static readonly (string Link, string[] Kinds)[] Sections =
    [
        ("[Readiness](procedures.md#readiness)", [NotReady, NotServing, IncompleteCopies]),
        ("[When a change waits](operations-reference.md#when-a-change-waits)", [RingChange]),
        ("[Requests fail](operations.md#requests-fail)", [RequestsFailing, NoQuorum, NoMajority, TooFewCopies]),
        ("[Replace a dead node](operations.md#replace-a-dead-node)", [MemberDown, HintsPending]),
        ("[Recover](procedures.md#recover-from-the-loss-of-a-majority)", [MostMembersDown]),
        ("[Two processes](operations-reference.md#if-two-processes-run-as-one-member)", [DuplicateProcess]),
        ("[If a removed node returns](operations-reference.md#if-a-removed-node-returns)", [RemovedMemberRunning]),
        ("[A second cluster](operations-reference.md#if-a-node-has-created-a-second-cluster)", [SecondCluster]),
        ("[Zones](operations.md#zones)", [ZoneLossNotSurvived, ZoneSettings]),
        ("[Stalled and failing disks](procedures.md#stalled-and-failing-disks)", [DiskFaulty]),
        ("[Disk space](operations.md#disk-space)", [DiskFull, DiskNearlyFull]),
        ("[Full disks](operations-reference.md#full-disks)", [ReapingOverdue]),
        ("[Why is a node slow?](portal.md#why-is-a-node-slow)", [RequestsSlow, ProcessStalled, SlowDisk, SlowLink, HostBusy]),
        ("[Lost records](procedures.md#lost-records)", [RecordsLost]),
        ("[Monitoring backups](backup.md#monitoring)", [BackupOld]),
        ("[Renew certificates](security.md#renew-certificates)", [CertificateExpiring]),
        ("[Certificate checks](security-reference.md#certificate-checks)", [CertificateInvalid, TlsHandshakeFailed]),
        ("[Faults in secret files](security-reference.md#faults-in-secret-files)", [SecretsInvalid]),
        ("[When a destination fails](observability-reference.md#when-a-destination-fails)", [LogEventsDropped]),
        ("[Self-checks](operations-reference.md#self-checks)", [LoopStalled, InvariantViolated]),
    ];

    [Fact]
    public void Page_of_problems_is_up_to_date() => Snapshot.AssertUpToDate("src/docs/problems.md", $"""
        # Problems

        `daprdynamo status`, the portal and the metric `dynamo_problem_severity` name each problem by its kind. A report also has the
        severity, the affected node, and the remedy for that case. This page is generated from the XML documentation of
        `{nameof(ClusterProblemKinds)}`.

        ## {ClusterAssessment.UnreachableKind}

        No node responds. If the nodes run, correct the addresses that the tool, the portal or Prometheus uses, or the
        token of the portal or Prometheus.

        {ReferencesOf(ClusterAssessment.UnreachableKind)}

        ## {HealthReport.UncheckedKind}

        A member may be working, but `daprdynamo status` could not read its problems. Check that `--address` names a node and not a load
        balancer, and that all nodes have the same `Dynamo:ClusterToken`.

        {string.Concat(All.Select(Describe)).TrimEnd()}

        """);

    private static string Describe(string kind)
    {
        var field = typeof(ClusterProblemKinds).GetFields().Single(each => (string?)each.GetRawConstantValue() == kind);
        var name = $"F:{typeof(ClusterProblemKinds).FullName}.{field.Name}";
        var member = Documentation.Descendants("member").Single(each => (string?)each.Attribute("name") == name);
        string[] paragraphs = [$"## {kind}", $"{TextOf(member, "summary")}\n{TextOf(member, "remarks")}", ReferencesOf(kind)];
        return string.Concat(paragraphs.Where(text => text.Length > 0).Select(text => $"{text}\n\n"));
    }

    private static string ReferencesOf(string kind) => string.Join(' ', [
        .. AlertCounterpartTests.AlertsByKind[kind].Select(alert => $"Its alert is `{alert}`."),
        .. Sections.Where(section => section.Kinds.Contains(kind)).Select(section => $"See {section.Link}."),
    ]);

    private static string TextOf(XElement member, string name)
    {
        var element = member.Element(name);
        Assert.True(element is not null, $"{member.Attribute("name")} needs <{name}>.");
        var text = string.Concat(element.Nodes().Select(node => node is XElement code ? $"`{code.Value}`" : ((XText)node).Value));
        return string.Join('\n', text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));
    }
}
