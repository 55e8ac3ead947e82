using DaprDynamo.IntegrationTests.Backups;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.Tool.Clients;
using Xunit;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>Loses a cluster and Dapr's scheduler while workflows run, and follows the manual's procedure on new ones.</summary>
[Trait("Tier", "Release")]
public sealed class DaprRestoreTests : IDisposable
{
    private const string BackupCommand = "daprdynamo backup shop.backup";

    private static readonly string[] Busy = [.. Enumerable.Range(0, 100).Select(static number => $"busy-{number}")];
    private static readonly string[] Waiting = ["event", "inbox", "suspended", "activity", "child", "child-child", "timer"];

    private readonly ManualShell _shell = new(new Dictionary<string, string>(StringComparer.Ordinal)
    {
        [ClusterConnectionSettings.ApiTokenVariable] = DaprStateFixture.Token,
    });

    private DaprApplication _app = null!;

    private string Gate => Path.Combine(_shell.Folder, "gate");

    public void Dispose() => _shell.Dispose();

    [Theory]
    [MemberData(nameof(WorkflowApi.SdksAndLayouts), MemberType = typeof(WorkflowApi))]
    public async Task Restored_workflows_complete(string sdk, bool isPacked)
    {
        var command = WorkflowApi.Command(sdk);
        Needs.Program("curl");
        await OnNewClusterAsync(async dapr =>
        {
            await using var app = _app = await dapr.StartApplicationAsync(command, isPacked: isPacked);
            await BackUpRunningWorkflowsAsync();
        });
        await File.WriteAllTextAsync(Gate, "");
        var blocks = MarkdownPage.At("src/docs/state-store.md").Blocks.Where(block => block.Heading == "Restore workflows").ToList();
        await OnNewClusterAsync(async dapr =>
        {
            await _shell.RunAsync($"set -e\n{blocks[0].Code}");
            await using var app = _app = await dapr.StartApplicationAsync(command, isPacked: isPacked);
            await _app.WaitForAsync("suspended", "SUSPENDED");
            Assert.All(await Task.WhenAll(Waiting.Select(app.ReportAsync)), report => Assert.Matches("RUNNING|SUSPENDED", report.Status));

            var sidecar = app.Sidecar.HttpAddress.Authority;
            await _shell.RunAsync(blocks[1].Code.Replace("127.0.0.1:3500", sidecar, StringComparison.Ordinal));

            await ExpectResultsAsync(dapr, [.. Busy, "pending", .. Waiting.Except(["event", "suspended"])]);
            Assert.Equal(("RUNNING", "SUSPENDED"), ((await app.ReportAsync("event")).Status, (await app.ReportAsync("suspended")).Status));
            await _app.SendAsync("event/raiseEvent/go");
            await _app.SendAsync("suspended/resume");
            await ExpectResultsAsync(dapr, ["event", "suspended"]);
            await dapr.Stored.AssertLayoutAsync(isPacked, [.. Busy, "pending", .. Waiting]);
        });
    }

    private async Task OnNewClusterAsync(Func<DaprStateFixture, Task> run)
    {
        await using var dapr = new DaprStateFixture();
        await dapr.InitializeAsync();
        _shell.Select(dapr.Cluster.Nodes[0].Address);
        await run(dapr);
    }

    private async Task BackUpRunningWorkflowsAsync()
    {
        // The sidecar rejects workflows until the application has registered.
        await Poll.UntilAsync(async () => await TryStartAsync("event", "event") is null, _app.Output);
        foreach (var (id, wait) in new[] { ("inbox", "event"), ("suspended", "activity"), ("activity", "activity"), ("child", "child") })
        {
            Assert.Null(await TryStartAsync(id, wait));
        }

        Assert.Null(await TryStartAsync("timer", "timer"));
        foreach (var id in Waiting)
        {
            await _app.WaitForCustomStatusAsync(id, "waiting");
        }

        await _app.SendAsync("suspended/pause");
        await _app.WaitForAsync("suspended", "SUSPENDED");
        await _app.StartAllAsync(Busy, new { For = "steps", Gate }, "WaitingWorkflow");

        // A frozen application leaves the event and the start in their inboxes. The request to start never gets a response.
        _app.App.Freeze();
        await _app.SendAsync("inbox/raiseEvent/go");
        Task starting = TryStartAsync("pending", "nothing");
        await _app.WaitForAsync("pending", "PENDING");

        await _shell.RunAsync(BackupCommand);

        await _app.Sidecar.Process.KillAsync();
        await starting.ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ExpectResultsAsync(DaprStateFixture dapr, string[] ids)
    {
        foreach (var id in ids)
        {
            await dapr.ExpectResultAsync(_app, id, Busy.Contains(id) ? 4 : 2);
        }
    }

    private Task<string?> TryStartAsync(string id, string wait) => _app.TryStartAsync(id, new { For = wait, Gate }, "WaitingWorkflow");
}
