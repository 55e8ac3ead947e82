using System.Collections.Concurrent;
using System.Runtime.Versioning;
using System.Text.Json;
using System.Text.RegularExpressions;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HostTests.StateStore;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.Cluster;

/// <summary>Rotates every token by the commands of the manual, on three nodes, a portal and a state store that are under load.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("Tier", "Release")]
public sealed partial class TokenRotationTests : IDisposable
{
    private const string Manual = "src/docs/security.md";
    private const string ClientTokens = "Dynamo__Clients__cart__Tokens";

    // The table in the manual: each token's file, and its list.
    private readonly Dictionary<string, string> _lists = TableRow().Matches(File.ReadAllText(Path.Combine(Programs.RepositoryRoot, Manual)))
        .ToDictionary(row => row.Groups[1].Value, row => row.Groups[2].Value);

    // The value that callers currently send for each token.
    private readonly ConcurrentDictionary<string, string> _sent = new();
    private readonly SecretsFolder _secrets = new();
    private readonly TempFolder _sockets = new();

    private IEnumerable<string> Tokens => _lists.Keys.Append(ClientTokens);

    public void Dispose()
    {
        _secrets.Dispose();
        _sockets.Dispose();
    }

    [Fact]
    public async Task Every_token_is_rotated_under_load_without_a_failed_request()
    {
        Needs.Unix("the manual's commands need a shell, and the state store a Unix socket");
        Assert.Equal(6, _lists.Count);
        _secrets.Write(_lists.Keys.Select(token => (token, (string?)Old(token))));
        _secrets.Write(($"{ClientTokens}__0", Old(ClientTokens)), ("Dynamo__Clients__cart__Write__0", "cart"));
        SendEverywhere(Old);
        await using var cluster = await NodeCluster.StartAsync(new()
        {
            AdminToken = Old("Dynamo__ClusterToken"),
            MoreArguments = [$"--Dynamo:SecretsPath={_secrets.Path}"],
        });
        await using var portal = await PortalProcess.StartAsync(cluster.Http, cluster.Nodes, $"--Portal:SecretsPath={_secrets.Path}");
        await Poll.ForValueAsync(
            () => cluster.Http.GetAsync(new Uri(portal.Address, "/healthz/ready")), ready => ready.IsSuccessStatusCode, "No portal.");
        await using var stateStore = await StateStoreProcess.StartAsync(_sockets.Path);
        using var sidecar = new FakeSidecar(Path.Combine(_sockets.Path, "daprdynamo.sock"), "statestore");
        await sidecar.InitAsync(cluster.Nodes[0].Address, Old(ClientTokens));
        await using var load = StartLoad([.. cluster.Nodes.Select(node => node.Address)], portal.Address, sidecar);

        await RunStepAsync(0);
        _secrets.Write(($"{ClientTokens}__1", New(ClientTokens)));
        await WaitForAsync(New, (usages, hosts) => usages.Count == hosts);

        await RunStepAsync(1);
        SendEverywhere(New);
        using var restartedSidecar = new FakeSidecar(Path.Combine(_sockets.Path, "daprdynamo.sock"), "statestore");
        await restartedSidecar.InitAsync(cluster.Nodes[0].Address, New(ClientTokens));
        await WaitForAsync(Old, (usages, _) => usages.All(usage => usage is { OpenConnections: 0, IdleSeconds: null or > 3 }));

        await RunStepAsync(2);
        _secrets.Write(($"{ClientTokens}__0", null));
        await WaitForAsync(Old, (usages, _) => usages.Count == 0);

        var output = $"{cluster.Output(1000)}{portal.Output(1000)}{stateStore.Output}";
        Assert.DoesNotContain("secret-", output, StringComparison.Ordinal);
        Assert.DoesNotContain("Rejected a connection", output, StringComparison.Ordinal);
        using var tool = new ToolRun(("DAPRDYNAMO_CLUSTER_TOKEN", New("Dynamo__ClusterToken")));
        var shown = (await tool.RunAsync("tokens", "--json", "--address", cluster.Nodes[0].Address.ToString())).ShouldSucceed().Json;
        Assert.Equal([3, 3, 3, 3], shown.EnumerateArray().Select(token => token.GetProperty("nodes").GetArrayLength()));

        // Waits until a value of every token meets a condition on the hosts that accept the token, and checks the load meanwhile.
        async Task WaitForAsync(Func<string, string> valueOf, Func<List<TokenUsage>, int, bool> condition)
        {
            List<TokenUsage> all = [];
            await Poll.UntilAsync(
                async () =>
                {
                    Assert.True(load.Failures.IsEmpty, $"{string.Join('\n', load.Failures)}\n{cluster.Output(20)}\n{portal.Output(20)}");
                    var reports = await Task.WhenAll(cluster.Nodes.Select(node => ReadAsync(node.Address, "Dynamo__ClusterToken"))
                        .Append(ReadAsync(portal.Address, "Portal__Token")));
                    all = [.. reports.SelectMany(report => report.Tokens)];
                    return Tokens.All(token => condition(
                        all.FindAll(usage => usage.Fingerprint == SecretsFolder.FingerprintOf(valueOf(token))),
                        token.StartsWith("Portal", StringComparison.Ordinal) ? 1 : 3));
                },
                () => string.Join('\n', all));
            await load.WaitForProgressAsync();
            Assert.Empty(load.Failures);
        }

        async Task<TokensResponse> ReadAsync(Uri host, string token) => JsonSerializer.Deserialize<TokensResponse>(
            await load.SendAsync(HttpMethod.Get, new(host, "/admin/tokens"), _sent[token]), JsonSerializerOptions.Web)!;
    }

    [GeneratedRegex(@"^\| `(\w+__\w+)` \| `(\w+__\w+)` \|", RegexOptions.Multiline)]
    private static partial Regex TableRow();

    private static string Old(string token) => $"secret-old-{token}";

    private static string New(string token) => $"secret-new-{token}";

    private void SendEverywhere(Func<string, string> valueOf)
    {
        _secrets.Write(("Portal__ClusterToken", valueOf("Dynamo__ClusterToken")), ("Portal__ApiToken", valueOf("Dynamo__ApiToken")));
        foreach (var token in Tokens)
        {
            _sent[token] = valueOf(token);
        }
    }

    private async Task RunStepAsync(int index)
    {
        var commands = MarkdownPage.At(Manual).Blocks.Where(block => block.Heading == "Rotate a token").ElementAt(index).Code;
        var script = string.Concat(
            _lists.Select(row => $"TOKEN={row.Key} LIST={row.Value} OLD={Old(row.Key)} NEW={New(row.Key)}\n{commands}\n"));
        await using var shell = ChildProcess.StartProgram("sh", "/bin/sh", ["-eu", "-c", script], _secrets.Path);
        Assert.True(await shell.WaitForExitAsync() == 0, shell.Output.ToString());
    }

    private RotationLoad StartLoad(Uri[] nodes, Uri portal, FakeSidecar sidecar)
    {
        var load = new RotationLoad();
        load.Add("application", () => load.UpdateAsync("a", nodes[0], nodes[1], () => _sent["Dynamo__ApiToken"]));
        load.Add("client", () => load.UpdateAsync("cart-b", nodes[2], portal, () => _sent[ClientTokens]));
        load.Add("operator", () => load.UpdateAsync("c", portal, portal, () => _sent["Portal__Token"]));
        load.Add("sidecar", () => sidecar.SetAsync("cart||d", "1"));
        load.Add("readers", async () =>
        {
            await load.SendAsync(HttpMethod.Get, new(portal, "/v1?prefix=a"), _sent["Portal__ViewerToken"]);
            await load.SendAsync(HttpMethod.Get, new(portal, "/metrics"), _sent["Portal__MetricsToken"]);
            await load.SendAsync(HttpMethod.Get, new(nodes[1], "/metrics"), _sent["Dynamo__MetricsToken"]);
        });
        return load;
    }
}
