using System.Net.Http.Json;
using System.Text.Json;
using DaprDynamo.HostTests.Tool;
using DaprDynamo.LocalCluster.Clients;
using DaprDynamo.TestKit.Processes;
using Xunit;
using Xunit.Abstractions;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>Backs up a cluster while a real sidecar runs workflows on it, and has another sidecar load them from a new cluster.</summary>
[Trait("Check", "Release")]
public sealed class DaprBackupTests(ITestOutputHelper output) : IDisposable
{
    // So many steps that no workflow ends before the backup does.
    private const int StepCount = 100_000;

    private static readonly string[] Ids = [.. Enumerable.Range(0, 100).Select(static number => $"run-{number}")];

    private readonly ToolRun _tool = new((ClusterConnectionSettings.ApiTokenVariable, DaprStateFixture.Token));

    [Fact]
    public async Task Backup_during_100_workflows_restores_and_every_instance_loads()
    {
        DaprApplication.CheckPrerequisites();
        await OnNewClusterAsync(async dapr =>
        {
            await using var app = await dapr.StartApplicationAsync(["DaprDynamo.ActorApp.dll"]);

            // The sidecar rejects workflows until the application has registered.
            await Poll.UntilAsync(async () => await TryStartAsync(app, Ids[0]), app.Output);
            Assert.All(await Task.WhenAll(Ids[1..].Select(id => TryStartAsync(app, id))), Assert.True);

            // The rate spreads the scan over many turns of each workflow. A plain backup shows that transactions run meanwhile.
            var plain = (await _tool.RunAsync("backup", "-", "--rate", "500")).ShouldSucceed();
            var backup = (await _tool.RunAsync("backup", _tool.Folder, "--consistent", "--rate", "500", "--timeout", "3m")).ShouldSucceed();
            output.WriteLine(backup.ToString());
            Assert.Contains("Transactions ran", plain.Messages, StringComparison.Ordinal);
            Assert.Contains("It is consistent", backup.Output, StringComparison.Ordinal);
        });
        await OnNewClusterAsync(async dapr =>
        {
            (await _tool.RunAsync("restore", _tool.Folder, "--fast")).ShouldSucceed();
            await using var app = await dapr.StartApplicationAsync(["DaprDynamo.ActorApp.dll"]);
            await Poll.UntilAsync(async () => await TryStartAsync(app, "new", stepCount: 1), app.Output);

            Assert.All(await Task.WhenAll(Ids.Select(id => ReadStatusAsync(app, id))), status => Assert.Equal("RUNNING", status));
        });
    }

    public void Dispose() => _tool.Dispose();

    private static Uri UrlOf(DaprApplication app, string path) => new(app.Sidecar.HttpAddress, $"/v1.0/workflows/dapr/{path}");

    private static async Task<bool> TryStartAsync(DaprApplication app, string id, int stepCount = StepCount)
    {
        using var response = await app.Http.PostAsJsonAsync(UrlOf(app, $"SequenceWorkflow/start?instanceID={id}"), stepCount);
        return response.IsSuccessStatusCode;
    }

    /// <returns>The error, if the sidecar cannot load the instance.</returns>
    private static async Task<string> ReadStatusAsync(DaprApplication app, string id)
    {
        using var response = await app.Http.GetAsync(UrlOf(app, id));
        var report = await response.Content.ReadFromJsonAsync<JsonElement>();
        return report.TryGetProperty("runtimeStatus", out var status) ? status.ToString() : report.ToString();
    }

    private async Task OnNewClusterAsync(Func<DaprStateFixture, Task> run)
    {
        using var dapr = new DaprStateFixture();
        try
        {
            await dapr.InitializeAsync();
            _tool.Environment[ClusterConnectionSettings.AddressVariable] = dapr.Cluster.Nodes[0].Address.ToString();
            await run(dapr);
        }
        finally
        {
            await dapr.DisposeAsync();
        }
    }
}
