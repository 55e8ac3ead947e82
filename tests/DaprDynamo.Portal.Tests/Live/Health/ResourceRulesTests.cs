using DaprDynamo.HttpApi.Health;
using DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;
using DaprDynamo.Portal.Live.Health;
using DaprDynamo.TestKit.Snapshots;
using Xunit;
using static DaprDynamo.TestKit.Snapshots.TestDiagnostics;

namespace DaprDynamo.Portal.Tests.Live.Health;

public sealed class ResourceRulesTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(50)]
    public void Healthy_cluster_has_no_findings(int nodeCount) => AssertCauses("", Healthy(nodeCount));

    [Theory]
    [InlineData(100, 40, 50, "node-2 Slow disk")]
    [InlineData(100, 2, 400, "node-2 Slow disk")]
    [InlineData(100, 30, 60, "")]
    [InlineData(2, 900, 900, "")]
    public void Disk_is_slow_if_enough_samples_are_slow(int samples, double p50Ms, double p90Ms, string causes) =>
        AssertCauses(causes, Healthy(3).WithFsync("node-2", new(samples, p50Ms, p90Ms)));

    [Theory]
    [InlineData(0.5, "")]
    [InlineData(0.97, "node-2 Host CPU saturated")]
    public void Saturated_host_is_named_although_the_node_uses_little_CPU(double share, string causes) =>
        AssertCauses(causes, Healthy(3).WithProcess("node-2", process => process with { HostCpuShare = share }));

    [Theory]
    [InlineData(null)]
    [InlineData("node-3")]
    public void Saturated_host_is_not_mistaken_for_a_slow_link(string? onlyPeerId) => AssertCauses(
        "node-2 Host CPU saturated",
        Healthy(3).WithLinks("node-2", 80, onlyPeerId).WithProcess("node-2", process => process with { HostCpuShare = 0.97 }));

    [Theory]
    [InlineData(3, 60.0)]
    [InlineData(4, 60.0)]
    [InlineData(50, 60.0)]
    public void Badly_connected_node_is_named_and_its_peers_are_not(int nodeCount, double roundTripMs) =>
        AssertCauses("node-3 Slow link", Healthy(nodeCount).WithLinks("node-3", roundTripMs));

    [Fact]
    public void Single_slow_link_is_named_at_both_ends_with_its_evidence()
    {
        var reports = Healthy(5).WithLinks("node-2", 80, onlyPeerId: "node-4");

        AssertCauses("node-2 Slow link, node-4 Slow link", reports);
        var status = TestProblems.Of(reports).Assess();
        Assert.Equal(HealthLevel.Healthy, status.Level);
        Assert.Contains("node-4 takes 80 ms", Assert.Single(status.Problems).Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(30, "")]
    [InlineData(280, "")]
    [InlineData(600, "node-3 Slow link")]
    public void Steady_latency_between_zones_is_no_fault_if_distance_can_explain_it(double roundTripMs, string causes) =>
        AssertCauses(causes, Healthy(3).WithFarZone(roundTripMs, "node-3"));

    [Theory]
    [InlineData("node-4", 45.0, "")]
    [InlineData("node-4", 70.0, "node-1 Slow link, node-4 Slow link")]
    [InlineData("node-2", 30.0, "node-1 Slow link, node-2 Slow link")]
    public void Slow_link_is_still_named_in_a_cluster_of_two_regions(string peerId, double roundTripMs, string causes) =>
        AssertCauses(causes, Healthy(6).WithFarZone(30, "node-4", "node-5", "node-6").WithLinks("node-1", roundTripMs, peerId));

    [Fact]
    public void Nearly_full_heap_is_named_although_the_container_has_free_memory()
    {
        var reports = Healthy(3).WithProcess("node-1", process => process with { MemoryBytes = new(600, 1000), HeapBytes = new(460, 500) });

        Assert.Equal("Degraded: memory-low node-1", TestProblems.Of(reports).Summarize());
    }

    [Fact]
    public void Stalled_process_is_not_mistaken_for_a_slow_disk_or_link()
    {
        var symptoms = Healthy(3).WithFsync("node-2", new(50, 800, 900)).WithLinks("node-2", 700);

        AssertCauses("node-2 Slow disk, node-2 Slow link", symptoms);
        AssertCauses("node-2 Paused process", symptoms.WithProcess("node-2", process => process with { ProcessPauses = new(1500, 1500) }));
        AssertCauses("node-2 Paused process", symptoms.WithProcess("node-2", process => process with { ProcessPauses = new(9000, 300) }));
        AssertCauses("node-2 Garbage collection", symptoms.WithProcess("node-2", process => process with { GcPauses = new(9000, 300) }));
        AssertCauses("node-2 CPU limit", symptoms.WithProcess("node-2", process => process with { CpuCores = new(1.9, 2) }));
        AssertCauses(
            "node-2 CPU limit",
            symptoms.WithProcess("node-2", process => process with { CpuThrottledShare = 0.6, ProcessPauses = new(9000, 300) }));
    }

    [Theory]
    [InlineData(ReportFailure.TimedOut, 700.0, "node-2 Not responding (paused or cut off)")]
    [InlineData(ReportFailure.Failed, null, "node-2 Not responding")]
    public void Node_without_a_report_causes_no_slow_link_at_its_peers(ReportFailure failure, double? roundTripMs, string causes) =>
        AssertCauses(causes, Healthy(3).WithLinks("node-2", roundTripMs).WithFailure("node-2", failure));

    [Fact]
    public void Sidecar_outage_is_not_mistaken_for_a_slow_link() => AssertCauses(
        "node-2 Sidecar unavailable", Healthy(3).WithLinks("node-2", 700).With("node-2", node => node with { Sidecar = new("Down.") }));

    [Theory]
    [InlineData("err: no healthy services found with AppID 'node-1'", true)]
    [InlineData("err: failed to query healthy consul services: connection refused", true)]
    [InlineData("Connection refused", false)]
    public void Unreachable_cluster_names_Consul_if_the_error_of_Dapr_comes_from_it(string error, bool namesConsul)
    {
        var problem = Assert.Single(ClusterAssessment.Of([], members: null, ring: null, error).Problems);

        Assert.All([problem.Title, problem.Remedy], text => Assert.Equal(namesConsul, text.Contains("Consul", StringComparison.Ordinal)));
    }

    [Fact]
    public void Nearly_exhausted_resources_are_named() => AssertCauses(
        "node-1 Disk nearly full, node-1 File descriptors nearly exhausted, node-1 Memory nearly exhausted, node-1 Sidecar unavailable",
        Healthy(3).With("node-1", node => node with { Sidecar = new("Down."), Disk = new(new(95, 100), null, null) })
            .WithProcess("node-1", process => process with { MemoryBytes = new(95, 100), FileDescriptors = new(95, 100) }));

    [Fact]
    public void Unknown_usage_or_limit_is_no_finding() => AssertCauses(
        "", Healthy(3).WithProcess("node-1", process => process with { MemoryBytes = new(95, null), FileDescriptors = new(null, 100) }));

    private static void AssertCauses(string expected, List<NodeReport> reports) => Assert.Equal(
        expected,
        string.Join(", ", SlownessCauses.Of(TestProblems.Of(reports)).OrderBy(node => node.Key, StringComparer.Ordinal)
            .SelectMany(node => node.Order(StringComparer.Ordinal).Select(title => $"{node.Key} {title}"))));
}
