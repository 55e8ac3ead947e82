using System.Net;
using System.Net.Http.Headers;
using DaprDynamo.Dapr;
using DaprDynamo.Node.Hosting;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.StandInSidecar;
using DaprDynamo.TestKit.InProcess;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.HostTests.Dapr;

/// <summary>Checks that a node loads its tokens through Dapr's SDK from the secret store component in <c>dapr/secrets</c>.</summary>
public sealed class SecretStoreTests : IDisposable
{
    private const string Store = "daprdynamo-secrets";
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("""{"Dynamo":{"ApiToken":"kept by Dapr"}}""")]
    [InlineData("""{"Dynamo__ApiToken":"kept by Dapr","Portal__Token":"another's"}""")]
    [InlineData("""{"Dynamo--ApiToken":"kept by Dapr"}""")]
    [InlineData("""{"Dynamo--Clients--cart--Tokens--0":"kept by Dapr","Dynamo--Clients--cart--Read--0":"key"}""")]
    [Trait("Tier", "CI")]
    public async Task Token_from_the_secret_store_is_used(string secrets)
    {
        await using var sidecar = await InProcessSidecar.StartAsync("node-1", secrets: Read(secrets));
        var settings = SettingsOf(sidecar);
        settings["Dynamo:ClusterToken"] = "of the nodes";
        settings["Dynamo:AllowAnonymous"] = "false";
        await using var node = await TestNode.StartAsync(settings);

        Assert.Equal(HttpStatusCode.Unauthorized, (await node.Http.GetAsync("/v1/key")).StatusCode);
        node.Http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", "kept by Dapr");
        Assert.Equal(HttpStatusCode.NotFound, (await node.Http.GetAsync("/v1/key")).StatusCode);
    }

    [Fact]
    public async Task Blank_token_in_the_secret_store_closes_the_routes_without_a_token()
    {
        await using var sidecar = await InProcessSidecar.StartAsync("node-1", secrets: Read("""{"Dynamo":{"ApiToken":""}}"""));
        await using var node = await TestNode.StartAsync(SettingsOf(sidecar));

        Assert.Equal(HttpStatusCode.Unauthorized, (await node.Http.GetAsync("/v1/key")).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await node.Http.GetAsync("/admin/keys")).StatusCode);
    }

    [Theory]
    [InlineData(null, "cannot be read: failed finding secret store")]
    [InlineData("""{"Portal":{"Token":"another's"}}""", "has no secret whose name starts with Dynamo:")]
    [InlineData("""{"Dynamo":{"ApiTokn":"misspelt"}}""", "ApiTokn")]
    public async Task Node_fails_to_start_if_the_secret_store_has_no_valid_tokens(string? secrets, string expected)
    {
        await using var sidecar = await InProcessSidecar.StartAsync("node-1", secrets: secrets is null ? null : Read(secrets));
        var error = new StringWriter();

        var exitCode = await HostRunner.RunAsync(() => TestNode.Build(SettingsOf(sidecar)).Host, NodeStartupFailure.Recognize, error);

        Assert.Equal(StartupFailure.ExitCodeBadOptions, exitCode);
        Assert.Contains(expected, error.ToString(), StringComparison.Ordinal);
        Assert.Single(error.ToString().TrimEnd().Split('\n'));
    }

    private static Dictionary<string, string?> SettingsOf(InProcessSidecar sidecar) =>
        new(sidecar.Settings) { [$"Dynamo:{SecretStore.StoreNameSetting}"] = Store };

    private SecretStores Read(string secrets)
    {
        var file = Path.Combine(_folder.Path, "secrets.json");
        File.WriteAllText(file, secrets);
        var component = File.ReadAllText(Path.Combine(YamlFile.RepositoryRoot, "dapr", "secrets", "secrets.yaml"));
        File.WriteAllText(
            Path.Combine(_folder.Path, "secrets.yaml"), component.Replace("data/secrets.json", file, StringComparison.Ordinal));
        return SecretStores.Read(_folder.Path);
    }
}
