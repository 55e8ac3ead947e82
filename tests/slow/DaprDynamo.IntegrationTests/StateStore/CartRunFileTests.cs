using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>Runs a copy of <c>dapr/dapr.cart.yaml</c> with the real Dapr CLI. The copy has free ports, and starts built programs.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("Tier", "Release")]
public sealed class CartRunFileTests : IDisposable
{
    private const string WaitScript = "dapr/wait-for-state-store/.dapr/bin/daprd";

    // The first three are the ports of the two nodes that the component file names, and of the sample.
    private static readonly string[] ShippedPorts =
    [
        "5081", "5082", "5070", "3510", "3511", "3512", "9110", "9111", "9112", "9113", "9114", "14010", "14011", "14012",
        "14110", "14111", "14112", "14113", "14114", "14115", "50005", "50006", "6080",
    ];

    private readonly TempFolder _folder = new();

    private string SocketsFolder => Path.Combine(_folder.Path, "sockets");

    [Fact]
    public async Task One_command_starts_all_that_the_workflows_of_the_README_need_and_stops_it()
    {
        DaprApplication.CheckPrerequisites();
        Needs.DaprCli();
        var portalPort = LoopbackPorts.FindFreeRange(1 + ShippedPorts.Length);
        CopyRunFiles(portalPort);
        var variables = StateStoreProcess.VariablesFor(SocketsFolder);
        variables["DAPR_RUNTIME_PATH"] = _folder.Path;
        using var http = new HttpClient { Timeout = TestTimeout.Max };
        var cart = $"http://127.0.0.1:{portalPort + 3}/carts/bob";

        // This is the socket that a killed state store leaves. Nothing listens on it.
        Directory.CreateDirectory(SocketsFolder);
        using var stale = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        stale.Bind(new UnixDomainSocketEndPoint(Path.Combine(SocketsFolder, "daprdynamo.sock")));

        await using var dapr =
            ChildProcess.StartProgram("dapr", Programs.DaprCli!, ["run", "-f", "dapr/dapr.cart.yaml"], _folder.Path, variables);

        await Poll.UntilAsync(async () => await Record.ExceptionAsync(() => http.GetStringAsync(cart)) is null, dapr.Output.ToString);
        (await http.PostAsync($"{cart}/milk", null)).EnsureSuccessStatusCode();
        var stored = await http.GetStringAsync($"http://127.0.0.1:{portalPort + 1}/v1/cart%7C%7Cbob?consistency=strong");
        Assert.Contains("""["milk"]""", stored, StringComparison.Ordinal);
        var responses = await PostReadmeExamplesAsync(http, portalPort + 3);
        Assert.Equal([HttpStatusCode.OK, HttpStatusCode.OK, HttpStatusCode.OK, HttpStatusCode.Conflict], responses);
        dapr.SendInterrupt();
        Assert.Equal(0, await dapr.WaitForExitAsync());
        Assert.False(Regex.IsMatch(dapr.Output.ToString(), @"   at Grpc\.|level=fatal|sidecar is not listening"), dapr.Output.ToString());
        Assert.False(File.Exists(Path.Combine(SocketsFolder, "daprdynamo.sock")));
    }

    public void Dispose() => _folder.Dispose();

    private static async Task<List<HttpStatusCode>> PostReadmeExamplesAsync(HttpClient http, int samplePort)
    {
        List<HttpStatusCode> statuses = [];
        foreach (var path in Regex.Matches(MarkdownPage.At("README.md").Text, @"curl -X POST http://127\.0\.0\.1:5070(\S+)"))
        {
            using var response = await http.PostAsync($"http://127.0.0.1:{samplePort}{((Match)path).Groups[1]}", null);
            statuses.Add(response.StatusCode);
        }

        return statuses;
    }

    private void CopyRunFiles(int portalPort)
    {
        Copy("components/resiliency.yaml", static text => text);
        Copy("dapr/config.mdns.yaml", static _ => StateSidecar.Configuration);
        Copy("dapr/state-store/statestore.yaml", WithFreePorts);
        Copy("dapr/dapr.cart.yaml", text => WithBuiltPrograms(WithFreePorts(WithServiceAddresses(text))));
        Copy("dapr/start-services.sh", WithFreePorts);
        Copy(WaitScript, static text => text);

        // This is the installed daprd. The CLI has no settings that keep these two ports off the network.
        var addresses = "--dapr-internal-grpc-listen-address 127.0.0.1 --metrics-listen-address 127.0.0.1";
        Copy(WaitScript, _ => $"#!/bin/sh\nexec '{Programs.Daprd}' {addresses} \"$@\"\n", target: ".dapr/bin/daprd");
        foreach (var service in new[] { "placement", "scheduler" })
        {
            File.CreateSymbolicLink(Path.Combine(_folder.Path, ".dapr", "bin", service), Needs.DaprService(service));
        }

        // The sample's sidecar would otherwise use the default ports, where this machine may run its own services.
        static string WithServiceAddresses(string text) => text.Replace(
            "    appPort: 5070",
            "    placementHostAddress: 127.0.0.1:50005\n    schedulerHostAddress: 127.0.0.1:50006\n    appPort: 5070",
            StringComparison.Ordinal);

        string WithFreePorts(string text) => Regex.Replace(
            text, $@"\b({string.Join('|', ShippedPorts)})\b", port => $"{portalPort + 1 + Array.IndexOf(ShippedPorts, port.Value)}");

        string WithBuiltPrograms(string text) => Regex
            .Replace(text, @"""run"", ""--project"", ""src/([\w.]+)""", project => $"'{AppContext.BaseDirectory}{project.Groups[1]}.dll'")
            .Replace("\"--\",", $"'--nodes', '2', '--port', '{portalPort}',", StringComparison.Ordinal);
    }

    /// <summary>Copies a file of the repository with its permissions, and changes its text.</summary>
    private void Copy(string path, Func<string, string> change, string? target = null)
    {
        var copy = Path.Combine(_folder.Path, target ?? path);
        Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
        File.Copy(Path.Combine(Programs.RepositoryRoot, path), copy);
        File.WriteAllText(copy, change(File.ReadAllText(copy)));
    }
}
