using DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;
using DaprDynamo.Portal.Live;
using Xunit;
using static DaprDynamo.Portal.Tests.Components.Pages.Cluster.TestDiagnostics;

namespace DaprDynamo.Portal.Tests.Components.Pages.Cluster;

public sealed class DiagnosisRulesTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(50)]
    public void Healthy_cluster_has_no_findings(int nodeCount) => AssertCauses("", Healthy(nodeCount));

    [Theory]
    [InlineData(100, 40, 50, "node-2 SlowDisk")]
    [InlineData(100, 2, 400, "node-2 SlowDisk")]
    [InlineData(100, 15, 30, "")]
    [InlineData(2, 900, 900, "")]
    public void Disk_is_slow_if_enough_samples_are_much_worse_than_on_peers(int samples, double p50Ms, double p90Ms, string causes) =>
        AssertCauses(causes, Healthy(3).WithFsync("node-2", new(samples, p50Ms, p90Ms)));

    [Theory]
    [InlineData(0.5, "")]
    [InlineData(0.97, "node-2 BusyHost")]
    public void Saturated_host_is_named_although_the_node_uses_little_CPU(double share, string causes) =>
        AssertCauses(causes, Healthy(3).WithProcess("node-2", process => process with { HostCpuShare = share }));

    [Theory]
    [InlineData(30, "")]
    [InlineData(150, "node-1 SlowDisk, node-2 SlowDisk")]
    public void Equal_disks_are_named_only_if_they_are_slow_by_any_standard(double ms, string causes) =>
        AssertCauses(causes, Healthy(2).WithFsync("node-1", new(100, ms, ms)).WithFsync("node-2", new(100, ms, ms)));

    [Theory]
    [InlineData(3, 60.0)]
    [InlineData(4, 60.0)]
    [InlineData(50, 60.0)]
    [InlineData(5, null)]
    public void Badly_connected_node_is_named_and_its_peers_are_not(int nodeCount, double? roundTripMs) =>
        AssertCauses("node-3 SlowLink", Healthy(nodeCount).WithLinks("node-3", roundTripMs));

    [Fact]
    public void Single_slow_link_is_named_at_both_ends_with_its_evidence()
    {
        var reports = Healthy(5).WithLinks("node-2", 80, onlyPeerId: "node-4");

        AssertCauses("node-2 SlowLink, node-4 SlowLink", reports);
        Assert.Equal(
            "Heartbeat round trips are slow between this node and node-4 (80 ms). The cluster's faster links take under 1 ms. "
                + "Neither end is paused.",
            DiagnosisRules.Diagnose(reports)["node-2"][0].Evidence);
    }

    [Theory]
    [InlineData(30, "")]
    [InlineData(280, "")]
    [InlineData(600, "node-3 SlowLink")]
    public void Steady_latency_between_zones_is_no_fault_if_distance_can_explain_it(double roundTripMs, string causes) =>
        AssertCauses(causes, Healthy(3).WithFarZone(roundTripMs, "node-3"));

    [Theory]
    [InlineData("node-4", 45.0, "")]
    [InlineData("node-4", 70.0, "node-1 SlowLink, node-4 SlowLink")]
    [InlineData("node-4", null, "node-1 SlowLink, node-4 SlowLink")]
    [InlineData("node-2", 30.0, "node-1 SlowLink, node-2 SlowLink")]
    public void Slow_link_is_still_named_in_a_cluster_of_two_regions(string peerId, double? roundTripMs, string causes) =>
        AssertCauses(causes, Healthy(6).WithFarZone(30, "node-4", "node-5", "node-6").WithLinks("node-1", roundTripMs, peerId));

    [Fact]
    public void Nearly_full_heap_is_named_although_the_container_has_free_memory()
    {
        var reports = Healthy(1).WithProcess("node-1", process => process with { MemoryBytes = new(600, 1000), HeapBytes = new(460, 500) });

        Assert.Equal(
            new Finding(Cause.MemoryLimit, "In use on the managed heap: 460 B of 500 B."),
            Assert.Single(DiagnosisRules.Diagnose(reports)["node-1"]));
    }

    [Fact]
    public void Stalled_process_is_not_mistaken_for_a_slow_disk_or_link()
    {
        var symptoms = Healthy(3).WithFsync("node-2", new(50, 800, 900)).WithLinks("node-2", 700);

        AssertCauses("node-2 SlowDisk, node-2 SlowLink", symptoms);
        AssertCauses("node-2 PausedProcess", symptoms.WithProcess("node-2", process => process with { ProcessPauses = new(1500, 1500) }));
        AssertCauses("node-2 PausedProcess", symptoms.WithProcess("node-2", process => process with { ProcessPauses = new(9000, 300) }));
        AssertCauses("node-2 GarbageCollection", symptoms.WithProcess("node-2", process => process with { GcPauses = new(9000, 300) }));
        AssertCauses("node-2 CpuLimit", symptoms.WithProcess("node-2", process => process with { CpuCores = new(1.9, 2) }));
        AssertCauses(
            "node-2 CpuLimit",
            symptoms.WithProcess("node-2", process => process with { CpuThrottledShare = 0.6, ProcessPauses = new(9000, 300) }));
    }

    [Theory]
    [InlineData(ReportFailure.TimedOut, null, "node-2 Unresponsive")]
    [InlineData(ReportFailure.TimedOut, 1.0, "node-2 Unreachable")]
    [InlineData(ReportFailure.Failed, null, "node-2 Unreachable")]
    public void Node_without_a_report_causes_no_slow_link_at_its_peers(ReportFailure failure, double? roundTripMs, string causes) =>
        AssertCauses(causes, Healthy(3).WithLinks("node-2", roundTripMs).WithFailure("node-2", failure));

    [Fact]
    public void Sidecar_outage_is_not_mistaken_for_a_slow_link() => AssertCauses(
        "node-2 SidecarOutage", Healthy(2).WithLinks("node-2", null).With("node-2", node => node with { Sidecar = new("Down.") }));

    [Fact]
    public void Faults_and_nearly_exhausted_resources_are_named() => AssertCauses(
        "node-1 SidecarOutage, node-1 DiskFault, node-1 MemoryLimit, node-1 FileDescriptorLimit, node-1 DiskSpaceLimit",
        Healthy(3).With("node-1", node => node with { Sidecar = new("Down."), Disk = new(new(95, 100), null, "Stalled.") })
            .WithProcess("node-1", process => process with { MemoryBytes = new(95, 100), FileDescriptors = new(95, 100) }));

    [Fact]
    public void Unknown_usage_or_limit_is_no_finding() => AssertCauses(
        "", Healthy(3).WithProcess("node-1", process => process with { MemoryBytes = new(95, null), FileDescriptors = new(null, 100) }));

    private static void AssertCauses(string expected, List<NodeReport> reports) => Assert.Equal(
        expected,
        string.Join(", ", DiagnosisRules.Diagnose(reports)
            .SelectMany(node => node.Value.Select(finding => $"{node.Key} {finding.Cause}"))));
}
