using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using DaprDynamo.TestKit.Processes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Xunit;

namespace DaprDynamo.IntegrationTests.Kubernetes;

/// <summary>How the chart gives nodes their zones before Kubernetes 1.35, and spreads them.</summary>
[Trait("Tier", "Release")]
public sealed class ChartZoneTests
{
    private const string Name = "store-daprdynamo";

    private static readonly string[] Lookup =
        ["nodes.zoneLookup.enabled=true", "nodes.zoneLookup.image=curl", "serviceAccount.create=true"];

    [Theory]
    [InlineData("secret", """{"metadata":{"labels":{"topology.kubernetes.io/zone":"eu-1a","z":"y"}}}""", "zone-eu-1a")]
    [InlineData("secret", "{\n  \"topology.kubernetes.io/zone\": \"eu-1a\",\n  \"f:topology.kubernetes.io/zone\": {}\n}", "zone-eu-1a")]
    [InlineData("secret", """{"metadata":{"labels":{}}}""", "zone-")]
    [InlineData("expired", "{}", null)]
    public async Task Init_container_writes_the_zone_of_its_machine_or_fails(string token, string machine, string? zone)
    {
        var chart = await RenderedChart.RenderForAsync("1.34", Lookup);
        var command = PodOf(chart)["initContainers"]![0]!["command"]!.AsArray().Select(part => (string)part!).ToList();
        using var folder = new TempFolder();
        using var certificate = CreateLoopbackCertificate();
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "ca.crt"), certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "token"), token);
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(certificate)));
        await using var api = builder.Build();
        api.MapGet("/api/v1/nodes/machine-1", (HttpRequest request) =>
            request.Headers.Authorization == "Bearer secret" ? Results.Text(machine) : Results.Unauthorized());
        await api.StartAsync();
        var settings = Path.Combine(folder.Path, "appsettings.json");
        string[] variables =
        [
            "no_proxy=*", "KUBERNETES_SERVICE_HOST=127.0.0.1", $"KUBERNETES_SERVICE_PORT={new Uri(api.Urls.First()).Port}",
            "MACHINE=machine-1", $"ACCOUNT={folder.Path}", $"SETTINGS={settings}",
        ];

        await using var container = ChildProcess.StartProgram("zone", "/usr/bin/env", [.. variables, .. command], folder.Path);

        Assert.True((await container.WaitForExitAsync() == 0) == (zone is not null), container.Output.ToString());
        Assert.Equal(
            zone, File.Exists(settings) ? (string?)JsonNode.Parse(await File.ReadAllTextAsync(settings))!["Dynamo"]!["Zone"] : null);
    }

    [Theory]
    [InlineData("1.34", true)]
    [InlineData("1.35", false)]
    public async Task Lookup_and_its_role_exist_only_where_Kubernetes_does_not_label_the_pod(string kubernetes, bool isNeeded)
    {
        var chart = await RenderedChart.RenderForAsync(kubernetes, Lookup);

        var mounts = PodOf(chart)["containers"]![0]!["volumeMounts"]!.AsArray().Select(mount => (string?)mount!["name"]).ToList();
        Assert.Equal((isNeeded, false), (mounts.Contains("zone"), mounts.Contains("zone-lookup")));
        Assert.Equal(isNeeded ? [Name] : [], chart.All("ClusterRoleBinding").Select(binding => (string?)binding["subjects"]![0]!["name"]));
    }

    [Theory]
    [InlineData("nodes.zoneLookup.image=", "nodes.zoneLookup.image")]
    [InlineData("serviceAccount.create=false", "serviceAccount.create")]
    [InlineData("nodes.zone=rack", "nodes.zone.")]
    public async Task Lookup_that_cannot_work_is_rejected(string value, string named)
    {
        var (exitCode, output) = await RenderedChart.HelmAsync(
            "template", RenderedChart.Folder, "--kube-version", "1.34", "--set", string.Join(',', Lookup), "--set", value);

        Assert.NotEqual(0, exitCode);
        Assert.Contains(named, output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("false", "ScheduleAnyway")]
    [InlineData("true", "DoNotSchedule")]
    public async Task Strict_spreading_applies_to_zones_but_not_to_machines(string isStrict, string policy)
    {
        var chart = await RenderedChart.RenderAsync($"nodes.strictZoneSpread={isStrict}");

        Assert.Equal(
            ["ScheduleAnyway", policy],
            PodOf(chart)["topologySpreadConstraints"]!.AsArray().Select(constraint => (string?)constraint!["whenUnsatisfiable"]));
    }

    private static JsonNode PodOf(RenderedChart chart) => chart.One("StatefulSet", Name)["spec"]!["template"]!["spec"]!;

    private static X509Certificate2 CreateLoopbackCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=kubernetes", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }
}
