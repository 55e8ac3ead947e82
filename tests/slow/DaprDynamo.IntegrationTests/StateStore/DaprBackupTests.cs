using DaprDynamo.HostTests.Tool;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Clients;
using Xunit;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>Backs up a cluster while a real sidecar runs workflows on it, and has another sidecar load them from a new cluster.</summary>
[Trait("Tier", "Release")]
public sealed class DaprBackupTests(ITestOutputHelper output) : IDisposable
{
    // So many steps that no workflow ends before the backup does.
    private const int StepCount = 100_000;
    private const string Workflow = "SequenceWorkflow";

    private static readonly string[] Ids = [.. Enumerable.Range(0, 100).Select(static number => $"run-{number}")];

    private readonly ToolRun _tool = new((ClusterConnectionSettings.ApiTokenVariable, DaprStateFixture.Token));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Backup_during_100_workflows_restores_and_every_instance_loads(bool isPacked)
    {
        DaprApplication.CheckPrerequisites();
        await OnNewClusterAsync(async dapr =>
        {
            await using var app = await dapr.StartApplicationAsync(WorkflowApi.Command(), isPacked: isPacked);
            await app.StartWorkflowAsync(Ids[0], StepCount, Workflow);
            await app.StartAllAsync(Ids[1..], StepCount, Workflow);

            // A packed instance needs a transaction only to add a segment, so wait until the instances begin to do that.
            var length = 0;
            await Poll.UntilAsync(
                async () =>
                {
                    length = (await dapr.Stored.SummarizeAsync(Ids[^1]))!.HistoryLength;
                    return (await dapr.Stored.ReadAsync(Ids[^1])).Count > 1;
                },
                app.Output,
                progress: () => length);

            // The rate spreads the scan over many turns of each workflow.
            var rate = isPacked ? "20" : "500";
            var backup = (await _tool.RunAsync("backup", _tool.Folder, "--json", "--rate", rate, "--timeout", "3m")).ShouldSucceed();
            output.WriteLine(backup.ToString());
            Assert.NotNull(backup.Json.GetProperty("consistentAt").GetString());
        });
        await OnNewClusterAsync(async dapr =>
        {
            (await _tool.RunAsync("restore", _tool.Folder, "--fast")).ShouldSucceed();
            await using var app = await dapr.StartApplicationAsync(WorkflowApi.Command(), isPacked: isPacked);
            await app.StartWorkflowAsync("new", 1, Workflow);

            Assert.All(await Task.WhenAll(Ids.Select(app.ReportAsync)), report => Assert.Equal("RUNNING", report.Status));
            await dapr.Stored.AssertLayoutAsync(isPacked, Ids);
        });
    }

    public void Dispose() => _tool.Dispose();

    private async Task OnNewClusterAsync(Func<DaprStateFixture, Task> run)
    {
        await using var dapr = new DaprStateFixture();
        await dapr.InitializeAsync();
        _tool.Environment[ClusterConnectionSettings.AddressVariable] = dapr.Cluster.Nodes[0].Address.ToString();
        await run(dapr);
    }
}
