using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.ServiceDefaults;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Portal.Live;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Settings = System.Collections.Generic.Dictionary<string, string?>;
using Xunit;

namespace DaprDynamo.HostTests.Node;

/// <summary>Tests what an operator learns about certificates, while turning TLS on and while they age.</summary>
public sealed class CertificateHealthTests : IDisposable
{
    private const string Expiring = "certificate-expiring";
    private const string Invalid = "certificate-invalid";
    private const string HandshakeFailed = "tls-handshake-failed";
    private const string AuthoritySetting = "Dynamo:PeerAuthority";

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Served_and_trusted_certificates_are_reported_before_they_expire()
    {
        var old = new TestCertificateAuthority("cluster", _folder, hasIntermediate: true, ageDays: 89);
        await using var node = await TestNode.StartAsync(new Settings(old.CreatePeerSettings())
        {
            ["Dynamo:NodeId"] = "aging",
            ["Dynamo:Discovery"] = "Consul",
            ["Dynamo:AdvertisedAddress"] = $"http://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}",
            ["Dynamo:ConsulAddress"] = $"https://127.0.0.1:{LoopbackPorts.FindFreeRange(1)}",
            ["CONSUL_CACERT"] = old.File,
            ["CONSUL_CLIENT_CERT"] = old.NodeCertificate,
            ["CONSUL_CLIENT_KEY"] = old.NodeKey,
        });

        var problems = await ReadProblemsAsync(node);
        var metrics = PrometheusText.Parse(await node.Http.GetStringAsync("/metrics"))
            .Where(sample => sample.Labels.ContainsValue("aging")).ToLookup(sample => sample.Name);

        // Consul and the peer port each have a CA, an intermediate and a leaf.
        Assert.Equal(6, problems.Count(problem => problem is { Kind: Expiring, Severity: ProblemSeverity.Warning }));
        Assert.Equal(6, Assert.Single(metrics["dynamo_certificates_expiring"]).Value);
        Assert.Equal(
            ["CONSUL_CACERT", "CONSUL_CLIENT_CERT", AuthoritySetting, "Kestrel:Endpoints:Peer:Certificate"],
            metrics["dynamo_certificate_expiry_seconds"].Select(sample => sample.Labels["setting"]).Order(StringComparer.Ordinal));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Renewal_that_is_not_valid_yet_takes_effect_when_it_is()
    {
        var files = new TestCertificateAuthority("cluster", _folder);
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await using var node = await TestNode.StartAsync(files.CreatePeerSettings(), services => services.AddSingleton(
            provider => ActivatorUtilities.CreateInstance<RenewedCertificates>(provider, time)));
        ICertificateSource certificates = node.Host.Services.GetRequiredService<RenewedCertificates>();
        var first = Served();

        _ = new TestCertificateAuthority("cluster", _folder, ageDays: -1);
        await Poll.UntilAsync(() => certificates.FileError is not null || Served() != first, () => node.Output(100));
        Assert.Equal(first, Served());

        time.Advance(TimeSpan.FromHours(25));
        await Poll.UntilAsync(() => Served() != first, () => node.Output(100));

        string Served() => node.Host.Services.GetRequiredService<PeerEndpoint>().Certificate!.TargetCertificate.Thumbprint;
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Portal_reports_its_own_certificate()
    {
        var old = new TestCertificateAuthority("portal", _folder, ageDays: 89);
        await using var cluster = await TestCluster.StartAsync(1);
        await using var portal = await TestPortal.StartAsync(
        [
            $"--Portal:Nodes:0={cluster[1].Address}", "--urls=https://127.0.0.1:0",
            $"--Kestrel:Certificates:Default:Path={old.NodeCertificate}", $"--Kestrel:Certificates:Default:KeyPath={old.NodeKey}",
        ]);
        var snapshots = portal.Host.Services.GetRequiredService<SnapshotPublisher>();

        await Poll.UntilAsync(
            () => snapshots.Current.Health?.Reasons.Any(reason => reason.ProblemKind == Expiring) == true, () => portal.Output(20));
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Node_is_not_safe_to_stop_while_a_peer_would_reject_its_next_connection()
    {
        var authority = new TestCertificateAuthority("cluster", _folder);
        var trustedByThird = Path.Combine(_folder.Path, "third.pem");
        File.Copy(authority.File, trustedByThird);
        var settings = authority.CreatePeerSettings();

        // Without mutual TLS, only node-3 can know that it rejects node-1.
        settings.Remove("Kestrel:Endpoints:Peer:ClientCertificateMode");
        await using var cluster = await TestCluster.StartAsync(2, settings);
        await cluster.JoinAsync(3, new Settings { [AuthoritySetting] = trustedByThird });
        await WaitForVerdictAsync(cluster[1], SafetyVerdict.Safe);

        File.Copy(new TestCertificateAuthority("other", _folder).File, trustedByThird, overwrite: true);
        await WaitForProblemAsync(cluster[3], HandshakeFailed, "node-1");
        Assert.Equal([SafetyVerdict.Unsafe], await ReadVerdictsAsync(cluster[1]));
        Assert.Equal([SafetyVerdict.Unsafe], await ReadVerdictsAsync(cluster[3]));

        File.Copy(authority.File, trustedByThird, overwrite: true);
        await WaitForVerdictAsync(cluster[3], SafetyVerdict.Safe);

        await File.WriteAllTextAsync(trustedByThird, "not a certificate");
        await WaitForProblemAsync(cluster[3], Invalid, "node-3");
        Assert.Equal([SafetyVerdict.Unsafe], await ReadVerdictsAsync(cluster[3]));
        await WaitForVerdictAsync(cluster[1], SafetyVerdict.Safe);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public async Task Running_node_admits_a_peer_of_a_CA_that_was_added_to_its_file()
    {
        var first = new TestCertificateAuthority("first", _folder);
        var second = new TestCertificateAuthority("second", _folder);
        await using var cluster = await TestCluster.StartAsync(1, first.CreatePeerSettings());

        await File.AppendAllTextAsync(first.File, "\n" + await File.ReadAllTextAsync(second.File));
        await cluster.JoinAsync(2, new Settings(second.CreatePeerSettings()) { [AuthoritySetting] = first.File });

        using var created = await cluster[1].Http.PostAsJsonAsync("/v1/key?quorum=2", new { value = 1 });
        Assert.True(created.IsSuccessStatusCode);
    }

    [Theory]
    [InlineData(false, "Certificate:", 1, "node-3")]
    [InlineData(true, "Certificate", 1, "node-3")]
    [InlineData(true, "Certificate:", 3, "node-1")]
    [InlineData(true, "PeerTlsOnly", 3, "node-1")]
    [Trait("Tier", "Release")]
    public async Task Step_out_of_order_is_a_failed_handshake_and_no_reason_to_replace_a_node(
        bool hasAuthority, string addedSettings, int reporter, string unreachableId)
    {
        var tls = new TestCertificateAuthority("cluster", _folder).CreatePeerSettings();
        await using var cluster = await StartDurableAsync(hasAuthority ? tls[AuthoritySetting] : "");

        await RestartAsync(cluster, 3, new(tls.Where(setting => setting.Key.Contains(addedSettings, StringComparison.Ordinal))));
        await WaitForProblemAsync(cluster[reporter], ClusterProblemKinds.MemberDown, unreachableId);

        await Poll.ForValueAsync(
            async () => string.Join('\n', (await ReadStatusAsync(cluster)).Problems),
            status => status.Contains(HandshakeFailed, StringComparison.Ordinal)
                && !status.Contains("Dynamo:Replaces", StringComparison.Ordinal)
                && !status.Contains("daprdynamo recover", StringComparison.Ordinal),
            "The status blames the node instead of the handshake.");
    }

    [Fact]
    [Trait("Tier", "Release")]
    public async Task Rounds_of_the_manual_turn_TLS_on_while_the_cluster_serves()
    {
        var tls = new TestCertificateAuthority("cluster", _folder).CreatePeerSettings();
        var rounds = MarkdownPage.At("src/docs/security.md").Text.Split('\n').Select(line => line.Split('|'))
            .Where(cells => cells.Length > 2 && int.TryParse(cells[1], out _))
            .GroupBy(cells => cells[1], cells => cells[2].Split('`').Where(tls.ContainsKey).Select(name => (Name: name, Advice: cells[3])))
            .Select(rows => rows.SelectMany(row => row).ToDictionary(
                row => row.Name, row => row.Advice.Contains("`false`", StringComparison.Ordinal) ? "false" : tls[row.Name]))
            .ToList();
        Assert.Equal(tls.Keys.Order(), rounds.SelectMany(round => round.Keys).Distinct().Order());
        await using var cluster = await StartDurableAsync(authority: "");

        foreach (var (round, settings) in rounds.Index())
        {
            for (var number = 3; number > 0; number--)
            {
                await WaitForVerdictAsync(cluster[number], SafetyVerdict.Safe);
                await RestartAsync(cluster, number, settings);
                await cluster[number].WaitUntilReadyAsync();
                using var created = await cluster[number].Http.PostAsJsonAsync($"/v1/key-{round}-{number}", new { value = 1 });
                Assert.True(created.IsSuccessStatusCode, cluster.Output(20));
            }
        }

        await WaitForVerdictAsync(cluster[3], SafetyVerdict.Safe);
    }

    private static Task<TestCluster> StartDurableAsync(string? authority) => TestCluster.StartAsync(
        3, new Settings { ["Dynamo:Storage"] = "Sqlite", ["Dynamo:HeartbeatIntervalMs"] = "100", [AuthoritySetting] = authority });

    private static async Task RestartAsync(TestCluster cluster, int number, Settings settings)
    {
        await cluster.StopAsync($"node-{number}");
        await cluster.RestartAsync($"node-{number}", settings: settings);
    }

    private static async Task<IReadOnlyList<ClusterProblem>> ReadProblemsAsync(TestNode node) =>
        (await node.Http.GetFromJsonAsync<StatsResponse>("/admin/stats"))!.Problems!;

    private static async Task<ClusterAssessment> ReadStatusAsync(TestCluster cluster) => ClusterAssessment.Of(
        await Task.WhenAll(cluster.Nodes.Select(async node => HealthReport.Of(node.Key, await ReadProblemsAsync(node.Value)))),
        members: null,
        ring: null);

    private static Task WaitForProblemAsync(TestNode node, string kind, string nodeId) => Poll.UntilAsync(
        async () => (await ReadProblemsAsync(node)).Any(problem => problem.Kind == kind && problem.NodeId == nodeId),
        () => $"{kind} is not reported for {nodeId}.\n{node.Output(20)}");

    /// <summary>Returns the distinct verdicts on stopping the node and on erasing its disk.</summary>
    private static async Task<List<SafetyVerdict>> ReadVerdictsAsync(TestNode node)
    {
        var full = (await node.Http.GetFromJsonAsync<OkToStopResponse>("/admin/ok-to-stop"))!;
        return [.. new[] { full.Stop.Verdict, full.LoseDisk.Verdict, await ReadStopVerdictAsync(node) }.Distinct()];
    }

    private static async Task<SafetyVerdict> ReadStopVerdictAsync(TestNode node) =>
        (await node.Http.GetFromJsonAsync<OkToStopResponse>("/admin/ok-to-stop?check=stop"))!.Stop.Verdict;

    private static Task WaitForVerdictAsync(TestNode node, SafetyVerdict expected) =>
        Poll.ForValueAsync(() => ReadStopVerdictAsync(node), verdict => verdict == expected, $"The verdict is not {expected}.");
}
