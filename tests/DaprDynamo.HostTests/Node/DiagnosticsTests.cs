using DaprDynamo.Client;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Diagnostics;
using DaprDynamo.ServiceDefaults.Logging;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Tests <c>/admin/diagnostics</c> and the measurements behind it.</summary>
public sealed class DiagnosticsTests
{
    [Fact]
    [Trait("Tier", "CI")]
    public async Task Node_reports_its_resources_disk_peers_and_settings()
    {
        await using var cluster = await TestCluster.StartAsync(2, new Dictionary<string, string?> { ["Dynamo:Storage"] = "Sqlite" });
        using var written = await cluster[1].Http.PostAsJsonAsync("/v1/a", new { value = 1 });
        using var admin = new DaprDynamoAdminClient(new SocketsHttpHandler(), timeout: TestTimeout.Max);
        DiagnosticsResponse report = null!;

        await Poll.UntilAsync(
            async () =>
            {
                report = await admin.ReadDiagnosticsAsync(new NodeAddress("node-1", cluster[1].Address));
                return report is { Disk.Fsync.P50Ms: > 0, Peers: [{ NodeId: "node-2", RoundTrip.P50Ms: > 0, IsSuspect: false }] };
            },
            () => $"{report.Disk} {string.Join(' ', report.Peers)}");

        Assert.InRange(report.Process.NodeCount, 2, int.MaxValue);
        Assert.All(
            [report.Process.CpuCores, report.Process.MemoryBytes, report.Process.HeapBytes, report.Disk!.SpaceBytes],
            usage => Assert.True(usage is { Used: > 0, Limit: > 0 }, $"{usage}"));
        Assert.Equal(OperatingSystem.IsLinux(), report.Process.FileDescriptors is { Used: > 0, Limit: > 0 });
        Assert.Null(report.Sidecar);
        Assert.Equal(("Sqlite", "256"), (report.Settings["Dynamo:Storage"], report.Settings["Dynamo:Partitions"]));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Node_reports_the_shortest_round_trip_only_to_another_zone()
    {
        await using var cluster = await TestCluster.StartAsync(2);
        await cluster.AddAsync(3, new Dictionary<string, string?> { ["Dynamo:Zone"] = "far" });
        IReadOnlyList<PeerDiagnostics> peers = [];

        await Poll.UntilAsync(
            async () =>
            {
                peers = (await cluster[1].Http.GetFromJsonAsync<DiagnosticsResponse>("/admin/diagnostics"))!.Peers;
                return peers is [{ RoundTrip: not null, ZoneRoundTripMs: null }, { NodeId: "node-3", ZoneRoundTripMs: > 0 }];
            },
            () => string.Join(' ', peers));
    }

    [Fact]
    public async Task Node_reports_the_passes_of_its_loops_and_lists_a_stuck_one_as_a_problem()
    {
        await using var node = await TestNode.StartAsync();
        var hostLoops = node.Host.Services.GetRequiredService<BackgroundLoops>();
        HashSet<string> pending = ["gossip", "anti-entropy", "store-metrics", "process-monitor"];

        await Poll.UntilAsync(
            async () =>
            {
                var loops = (await node.Http.GetFromJsonAsync<DiagnosticsResponse>("/admin/diagnostics"))!.Loops!;
                Assert.Distinct(loops.Select(loop => loop.Name));
                pending.ExceptWith(loops.Where(loop => loop.LastPassAt is not null).Select(loop => loop.Name));
                return pending.Count == 0;
            },
            () => string.Join(' ', pending));
        _ = hostLoops.RunAsync(new("hanging", (_, _) => new TaskCompletionSource().Task), CancellationToken.None);
        hostLoops.Sample(BackgroundLoop.StuckAfter);

        var problems = await node.Http.GetStringAsync(new Uri("/admin/problems", UriKind.Relative));
        Assert.Contains("The loop hanging has made no progress", problems, StringComparison.Ordinal);
    }

    [Fact]
    public void Shortest_round_trip_outlasts_a_slow_period_but_not_a_day()
    {
        var time = new FakeTimeProvider();
        var table = new RoundTripTable(time);
        table.Record("peer", TimeSpan.FromMilliseconds(40));
        table.Record("peer", TimeSpan.FromMilliseconds(30));

        time.Advance(TimeSpan.FromHours(23));
        table.Record("peer", TimeSpan.FromMilliseconds(90));
        Assert.Equal(TimeSpan.FromMilliseconds(30), table.ReadShortest("peer"));

        time.Advance(TimeSpan.FromHours(2));
        table.Record("peer", TimeSpan.FromMilliseconds(90));
        Assert.Equal(TimeSpan.FromMilliseconds(90), table.ReadShortest("peer"));
    }

    [Fact]
    public async Task Warnings_are_bounded_counted_and_free_of_secrets()
    {
        await using var node = await TestNode.StartAsync(
            new Dictionary<string, string?> { ["Dynamo:ApiToken"] = "s3cr3t-api", ["Seq:ApiKey"] = "s3cr3t-seq" });
        var logger = node.Host.Services.GetRequiredService<ILogger<DiagnosticsTests>>();
        for (var number = 0; number < 50; number++)
        {
            logger.LogWarning("Distinct {Text}", $"warning {number} {new string('x', 1000)}");
            logger.LogWarning("Took {TookMs} ms", number);
        }

        logger.LogError("{Text}", "s3cr3t-api s3cr3t-seq http://ann:s3cr3t@localhost/a http://localhost/b?t=s3cr3t");
        logger.LogInformation("Not a warning");

        var json = await node.Http.GetStringAsync(new Uri("/admin/diagnostics", UriKind.Relative));
        var warnings = (await node.Http.GetFromJsonAsync<DiagnosticsResponse>("/admin/diagnostics"))!.Warnings;

        Assert.DoesNotContain("s3cr3t", json, StringComparison.Ordinal);
        Assert.Equal(RecentWarnings.Capacity, warnings.Count);
        Assert.Equal(
            "(hidden) (hidden) http://(hidden)@localhost/a http://localhost/b?(hidden)",
            warnings.Single(warning => warning.IsError).Message);
        Assert.Equal(50, warnings.Single(warning => warning.Message == "Took 49 ms").Count);
        Assert.Equal(500, warnings.Max(warning => warning.Message.Length));
    }

    [Fact]
    public async Task Failed_requests_for_many_keys_do_not_displace_the_warning_that_explains_them()
    {
        await using var node = await TestNode.StartAsync();
        var logger = node.Host.Services.GetRequiredService<ILogger<DiagnosticsTests>>();

        logger.LogWarning("Slow disk");
        for (var number = 0; number < 50; number++)
        {
            logger.LogWarning("Key {KeyHash} failed at {Coordinator}", $"hash-{number}", $"node-{number}");
        }

        var warnings = (await node.Http.GetFromJsonAsync<DiagnosticsResponse>("/admin/diagnostics"))!.Warnings;
        Assert.Contains(warnings, warning => warning.Message == "Slow disk");
        Assert.Contains(warnings, warning => warning is { Message: "Key hash-49 failed at node-49", Count: 50 });
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Warning_names_its_exception_and_root_cause_without_secrets()
    {
        await using var node = await TestNode.StartAsync(new Dictionary<string, string?> { ["Dynamo:ApiToken"] = "s3cr3t-api" });
        var logger = node.Host.Services.GetRequiredService<ILogger<DiagnosticsTests>>();

        logger.LogError(new IOException("No space left."), "Task failed");
        logger.LogError(new InvalidOperationException("Bad s3cr3t-api.", new FormatException("Bad 'Bearer other'.")), "Task failed");
        logger.LogError(new IOException("Broken."), "Writes fail: {Reason}", "Broken.");

        var warnings = (await node.Http.GetFromJsonAsync<DiagnosticsResponse>("/admin/diagnostics"))!.Warnings;
        Assert.Equal(
            [
                "Writes fail: Broken. (IOException)",
                "Task failed (InvalidOperationException: Bad (hidden).) (FormatException: Bad 'Bearer (hidden)'.)",
                "Task failed (IOException: No space left.)",
            ],
            warnings.Where(warning => warning.IsError).Select(warning => warning.Message));
    }

    [Theory]
    [InlineData("SORT_KEY", "1", "node-1 sent 1")]
    [InlineData("USE_TOKEN", "true", "node-1 sent true")]
    [InlineData("OTHER_KEY", "s3cr3t-key", "node-1 sent (hidden)")]
    [InlineData("Dynamo:ClusterToken", "abc", "node-1 sent (hidden)")]
    [InlineData("DAPR_API_TOKEN", "abc", "node-1 sent (hidden)")]
    [InlineData("Dynamo:Clients:cart:Tokens:0", "abc", "node-1 sent (hidden)")]
    [InlineData("CONSUL_HTTP_AUTH", "ann:abc", "node-1 sent (hidden)")]
    public void Short_value_is_a_secret_only_in_a_setting_that_the_node_reads(string name, string value, string expected)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new(name, value)]).Build();

        Assert.Equal(expected, new SecretRedactor(configuration, () => []).Redact($"node-1 sent {value}"));
    }

    [Fact]
    public void Text_settings_are_hidden_unless_they_are_known_to_be_harmless()
    {
        var options = new NodeOptions();
        foreach (var property in typeof(NodeOptions).GetProperties().Where(property => property.PropertyType == typeof(string)))
        {
            property.SetValue(options, "http://ann:s3cr3t@localhost");
        }

        var shown = EffectiveSettings.Of(options).Where(setting => setting.Value.Contains("s3cr3t", StringComparison.Ordinal));

        Assert.Equal(
            ["Dynamo:NodeId", "Dynamo:ClusterName", "Dynamo:Zone", "Dynamo:Replaces", "Dynamo:DataDirectory", "Dynamo:SecretsPath"],
            shown.Select(setting => setting.Key));
    }

    [Theory]
    [InlineData("node-1=http://127.0.0.1:5081/", true)]
    [InlineData("[::1]:5081", true)]
    [InlineData("ann:s3cr3t@localhost:8500", false)]
    [InlineData("http://localhost:8500/?token=s3cr3t", false)]
    [InlineData("http://localhost/s3cr3t", false)]
    public void Address_setting_is_shown_only_if_it_is_a_bare_host_and_port(string address, bool isShown) =>
        Assert.Equal(isShown ? address : "(hidden)", EffectiveSettings.Of(new NodeOptions { Seeds = [address] })["Dynamo:Seeds"]);

    [Fact]
    public void Late_tick_is_a_process_pause_only_as_far_as_GC_does_not_explain_it()
    {
        var time = new FakeTimeProvider();
        var log = new PauseLog(time);

        log.RecordTick(TimeSpan.FromMilliseconds(150), gcPause: TimeSpan.Zero);
        log.RecordTick(TimeSpan.FromMilliseconds(2100), gcPause: TimeSpan.FromSeconds(2));
        log.RecordTick(TimeSpan.FromMilliseconds(3600), gcPause: TimeSpan.FromMilliseconds(500));

        Assert.Equal((new PauseSummary(2500, 2000), new PauseSummary(3000, 3000)), (log.GcPauses, log.ProcessPauses));
        var pause = new ProcessPause(time.GetUtcNow(), 3000);
        time.Advance(TimeSpan.FromSeconds(61));
        Assert.Equal((new PauseSummary(0, 0), pause), (log.ProcessPauses, log.LatestLongPause));
    }

    [Fact]
    public void Recent_durations_are_bounded_by_their_spacing_and_window()
    {
        var time = new FakeTimeProvider();
        var durations = new RecentDurations(time, TimeSpan.FromSeconds(1));

        for (var tick = 0; tick < 3000; tick++)
        {
            durations.Record(TimeSpan.FromMilliseconds(tick));
            time.Advance(TimeSpan.FromMilliseconds(100));
        }

        Assert.Equal(Enumerable.Range(240, 60).Select(second => TimeSpan.FromMilliseconds(second * 10)), durations.ReadSorted());
    }

    [Fact]
    public void Lowest_limit_of_a_version_2_control_group_or_its_ancestors_applies() => AssertLimits(
        new CpuQuota(0.5, 100, 40),
        1000,
        ("proc/self/cgroup", "0::/pod/app"),
        ("sys/fs/cgroup/pod/cpu.max", "50000 100000"),
        ("sys/fs/cgroup/pod/cpu.stat", "usage_usec 5\nnr_periods 100\nnr_throttled 40"),
        ("sys/fs/cgroup/pod/memory.max", "2000"),
        ("sys/fs/cgroup/pod/app/cpu.max", "max 100000"),
        ("sys/fs/cgroup/pod/app/memory.max", "1000"));

    [Fact]
    public void Memory_limit_at_which_the_kernel_throttles_the_group_applies() => AssertLimits(
        quota: null,
        800,
        ("proc/self/cgroup", "0::/app"),
        ("sys/fs/cgroup/memory.high", "max"),
        ("sys/fs/cgroup/app/memory.high", "800"),
        ("sys/fs/cgroup/app/memory.max", "1000"));

    [Fact]
    public void Throttling_is_read_from_the_container_if_its_pod_has_the_same_quota() => AssertLimits(
        new CpuQuota(0.5, 100, 40),
        memoryBytes: null,
        ("proc/self/cgroup", "0::/pod/app"),
        ("sys/fs/cgroup/pod/cpu.max", "50000 100000"),
        ("sys/fs/cgroup/pod/cpu.stat", "nr_periods 100\nnr_throttled 0"),
        ("sys/fs/cgroup/pod/app/cpu.max", "50000 100000"),
        ("sys/fs/cgroup/pod/app/cpu.stat", "nr_periods 100\nnr_throttled 40"));

    [Fact]
    public void Version_1_control_group_that_is_mounted_as_the_root_is_found() => AssertLimits(
        new CpuQuota(2, null, null),
        4096,
        ("proc/self/cgroup", "4:memory:/docker/1\n2:cpu,cpuacct:/docker/1\n0::/"),
        ("proc/meminfo", "MemTotal:       4 kB"),
        ("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "200000"),
        ("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000"),
        ("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712"));

    [Fact]
    public void Limits_are_unknown_without_control_groups() => AssertLimits(quota: null, memoryBytes: null);

    [Fact]
    public void Host_is_busy_unless_it_is_idle_or_waits_for_a_disk()
    {
        using var root = new TempFolder();
        var group = new ControlGroup(root.Path);
        Assert.Null(group.ReadHostCpuTicks());
        Directory.CreateDirectory(Path.Combine(root.Path, "proc"));

        File.WriteAllText(Path.Combine(root.Path, "proc/stat"), "cpu  150 10 20 515 5 0 0 100 70 0\ncpu0 1 1 1 1 1 1 1 1 1 1\n");

        Assert.Equal(0.9, group.ReadHostCpuTicks()!.BusyShareSince(new(Busy: 100, Total: 600)));
    }

    private static void AssertLimits(CpuQuota? quota, double? memoryBytes, params (string Path, string Text)[] files)
    {
        using var root = new TempFolder();
        foreach (var (path, text) in files)
        {
            var file = new FileInfo(Path.Combine(root.Path, path));
            file.Directory!.Create();
            File.WriteAllText(file.FullName, text);
        }

        var group = new ControlGroup(root.Path);

        Assert.Equal((quota, memoryBytes), (group.ReadCpuQuota(), group.ReadMemoryLimitBytes()));
    }
}
