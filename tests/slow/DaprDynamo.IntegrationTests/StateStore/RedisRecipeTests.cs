using Dapr.Client;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Settings;
using Xunit;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>Runs the manual's recipe for moving state from Redis, on keys that a real sidecar has written there.</summary>
[Trait("Tier", "Release")]
public sealed class RedisRecipeTests(DaprStateFixture dapr) : IClassFixture<DaprStateFixture>, IDisposable
{
    private readonly TempFolder _folder = new();

    [Fact]
    public async Task Recipe_moves_values_and_expiries_from_Redis()
    {
        Needs.Daprd();
        var port = LoopbackPorts.FindFreeRange(1);
        await using var redis = ChildProcess.StartProgram(
            "Redis", Needs.Program("redis-server"), ["--port", $"{port}", "--bind", "127.0.0.1", "--save", ""], _folder.Path);
        await Poll.UntilAsync(() => redis.Output.Contains("Ready to accept connections"), redis.Output.ToString);
        var component = StateSidecar.Component(IStateApi.Store, "state.redis", $"{{name: redisHost, value: '127.0.0.1:{port}'}}");
        await using var sidecar = await StateSidecar.StartAsync(Path.Combine(_folder.Path, "no-sockets"), [component]);
        using var source = new DaprClientBuilder().UseGrpcEndpoint(sidecar.GrpcAddress.ToString()).Build();
        Dictionary<string, byte[]> values = new()
        {
            ["json"] = [.. "{ \"items\": [1, 2] }"u8],
            ["größe \"1\""] = [.. "12345"u8],
            ["binary"] = [.. Enumerable.Range(0, 256).Select(number => (byte)number)],
        };
        foreach (var (key, value) in values)
        {
            await source.SaveByteStateAsync(IStateApi.Store, key, value);
        }

        await source.SaveStateAsync(IStateApi.Store, "session", 1, metadata: new Dictionary<string, string> { ["ttlInSeconds"] = "3600" });

        await RunRecipeAsync(port);

        foreach (var (key, value) in values)
        {
            Assert.Equal(value, (await dapr.Dapr.GetByteStateAsync(IStateApi.Store, key)).ToArray());
        }

        Assert.Equal((true, false), (await HasExpiryAsync("session"), await HasExpiryAsync("json")));
    }

    public void Dispose() => _folder.Dispose();

    /// <summary>Runs the page's commands. The only additions are the addresses and the token.</summary>
    private async Task RunRecipeAsync(int redisPort)
    {
        _ = Needs.Program("jq");
        var recipe = Assert.Single(MarkdownPage.At("src/docs/state-store.md").Blocks, block => block.Heading == "Moving from Redis");
        var tool = Path.Combine(AppContext.BaseDirectory, "DaprDynamo.LocalCluster.dll");
        var script = $$"""
            redis-cli() { '{{Needs.Program("redis-cli")}}' -p {{redisPort}} "$@"; }
            daprdynamo() { "${DOTNET_HOST_PATH:-dotnet}" '{{tool}}' "$@" --address {{dapr.Cluster.Nodes[0].Address}}; }
            ln -s '{{Programs.RepositoryRoot}}/dapr' dapr
            {{recipe.Code}}
            """;
        var environment = new Dictionary<string, string>
        {
            [SettingsFile.PathVariable] = Path.Combine(_folder.Path, "config.json"),
            ["DAPRDYNAMO_API_TOKEN"] = DaprStateFixture.Token,
        };
        await using var shell = ChildProcess.StartProgram("bash", Needs.Program("bash"), ["-c", script], _folder.Path, environment);
        Assert.True(await shell.WaitForExitAsync() == 0, shell.Output.ToString());
    }

    private async Task<bool> HasExpiryAsync(string key)
    {
        using var response = await dapr.Http.GetAsync($"/v1.0/state/{IStateApi.Store}/{key}");
        return response.Headers.Contains("Metadata.ttlExpireTime");
    }
}
