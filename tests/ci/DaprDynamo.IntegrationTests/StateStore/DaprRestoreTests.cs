using System.Net.Http.Json;
using System.Text.Json;
using DaprDynamo.IntegrationTests.Backups;
using DaprDynamo.LocalCluster.Clients;
using DaprDynamo.TestKit.Documentation;
using DaprDynamo.TestKit.Processes;
using Xunit;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>Loses a cluster and Dapr's scheduler while workflows run, and follows the manual's procedure on new ones.</summary>
[Trait("Check", "Release")]
public sealed class DaprRestoreTests : IDisposable
{
    private const string BackupCommand = "daprdynamo backup shop.backup --consistent";

    private static readonly string[] Busy = [.. Enumerable.Range(0, 100).Select(static number => $"busy-{number}")];
    private static readonly string[] Waiting = ["event", "inbox", "suspended", "activity", "child", "child-child", "timer"];

    private readonly ManualShell _shell = new(new Dictionary<string, string>(StringComparer.Ordinal)
    {
        [ClusterConnectionSettings.ApiTokenVariable] = DaprStateFixture.Token,
    });

    private DaprApplication _app = null!;

    private string Gate => Path.Combine(_shell.Folder, "gate");

    [Fact]
    public Task Restored_workflows_of_the_dotnet_SDK_complete() => RunAsync("DaprDynamo.ActorApp.dll");

    [Fact]
    public Task Restored_workflows_of_the_JavaScript_SDK_complete()
    {
        Needs.DaprJavaScriptSdk();
        return RunAsync(Path.Combine(Programs.RepositoryRoot, "tests", "DaprDynamo.ActorApp", "orders.js"));
    }

    public void Dispose() => _shell.Dispose();

    private async Task RunAsync(string program)
    {
        DaprApplication.CheckPrerequisites();
        Needs.Program("curl");
        await OnNewClusterAsync(async dapr =>
        {
            await using var app = _app = await dapr.StartApplicationAsync([program]);
            await BackUpRunningWorkflowsAsync();
        });
        await File.WriteAllTextAsync(Gate, "");
        var blocks = MarkdownPage.At("src/docs/state-store.md").Blocks.Where(block => block.Heading == "Restore workflows").ToList();
        await OnNewClusterAsync(async dapr =>
        {
            await _shell.RunAsync($"set -e\n{blocks[0].Code}");
            await using var app = _app = await dapr.StartApplicationAsync([program]);
            await WaitForAsync("suspended", "SUSPENDED");
            Assert.All(await Task.WhenAll(Waiting.Select(ReportAsync)), report => Assert.Matches("RUNNING|SUSPENDED", report.Status));

            var sidecar = app.Sidecar.HttpAddress.Authority;
            await _shell.RunAsync(blocks[1].Code.Replace("127.0.0.1:3500", sidecar, StringComparison.Ordinal));

            await ExpectResultsAsync([.. Busy, "pending", .. Waiting.Except(["event", "suspended"])]);
            Assert.Equal(("RUNNING", "SUSPENDED"), ((await ReportAsync("event")).Status, (await ReportAsync("suspended")).Status));
            await SendAsync("event/raiseEvent/go");
            await SendAsync("suspended/resume");
            await ExpectResultsAsync(["event", "suspended"]);
        });
    }

    private async Task OnNewClusterAsync(Func<DaprStateFixture, Task> run)
    {
        using var dapr = new DaprStateFixture();
        try
        {
            await dapr.InitializeAsync();
            _shell.Select(dapr.Cluster.Nodes[0].Address);
            await run(dapr);
        }
        finally
        {
            await dapr.DisposeAsync();
        }
    }

    private async Task BackUpRunningWorkflowsAsync()
    {
        // The sidecar rejects workflows until the application has registered.
        await Poll.UntilAsync(async () => await TryStartAsync("event", "event"), _app.Output);
        foreach (var (id, wait) in new[] { ("inbox", "event"), ("suspended", "activity"), ("activity", "activity"), ("child", "child") })
        {
            Assert.True(await TryStartAsync(id, wait));
        }

        Assert.True(await TryStartAsync("timer", "timer"));
        foreach (var id in Waiting)
        {
            await Poll.UntilAsync(async () => (await ReportAsync(id)).IsWaiting, _app.Output);
        }

        await SendAsync("suspended/pause");
        await WaitForAsync("suspended", "SUSPENDED");
        Assert.All(await Task.WhenAll(Busy.Select(id => TryStartAsync(id, "steps"))), Assert.True);

        // A frozen application leaves the event and the start in their inboxes. The request to start never gets a response.
        _app.App.Freeze();
        await SendAsync("inbox/raiseEvent/go");
        Task starting = TryStartAsync("pending", "nothing");
        await WaitForAsync("pending", "PENDING");

        await _shell.RunAsync(BackupCommand);

        await _app.Sidecar.Process.KillAsync();
        await starting.ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ExpectResultsAsync(string[] ids)
    {
        foreach (var id in ids)
        {
            await WaitForAsync(id, "COMPLETED");
            Assert.Equal(Busy.Contains(id) ? "4" : "2", (await ReportAsync(id)).Output);
        }
    }

    private Uri UrlOf(string path) => new(_app.Sidecar.HttpAddress, $"/v1.0/workflows/dapr/{path}");

    private async Task<bool> TryStartAsync(string id, string wait)
    {
        using var response = await _app.Http.PostAsJsonAsync(UrlOf($"WaitingWorkflow/start?instanceID={id}"), new { For = wait, Gate });
        return response.IsSuccessStatusCode;
    }

    private async Task SendAsync(string path)
    {
        using var response = await _app.Http.PostAsJsonAsync(UrlOf(path), new { });
        response.EnsureSuccessStatusCode();
    }

    private Task WaitForAsync(string id, string status) =>
        Poll.UntilAsync(async () => (await ReportAsync(id)).Status == status, () => $"{id} is not {status}.\n{_app.Output()}");

    private async Task<(string Status, bool IsWaiting, string Output)> ReportAsync(string id)
    {
        using var response = await _app.Http.GetAsync(UrlOf(id));
        var report = await response.Content.ReadFromJsonAsync<JsonElement>();
        var properties = report.TryGetProperty("properties", out var found) ? found : JsonElement.Parse("{}");
        return (
            TextOf(report, "runtimeStatus"),
            TextOf(properties, "dapr.workflow.custom_status").Length > 0,
            TextOf(properties, "dapr.workflow.output"));

        static string TextOf(JsonElement json, string property) => json.TryGetProperty(property, out var text) ? text.ToString() : "";
    }
}
