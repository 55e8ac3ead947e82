using System.Net.Http.Json;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.TestKit.Processes;
using DaprDynamo.TestKit.Workflows;
using Xunit;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>
/// Brings workflows into each status on a real sidecar, and compares what we read from their keys with Dapr's API. With
/// <c>DYNAMO_ACCEPT=1</c>, it records both as the fixtures of the tests that run without Dapr.
/// </summary>
[Trait("Check", "Release")]
public sealed class DaprWorkflowTests(DaprStateFixture dapr) : IClassFixture<DaprStateFixture>
{
    private DaprApplication _app = null!;
    private string _sdk = "";

    [Fact]
    public Task Workflows_of_the_dotnet_SDK_have_the_status_that_Dapr_reports() =>
        RunAsync(RecordedWorkflows.DotNet, "DaprDynamo.ActorApp.dll");

    [Fact]
    public Task Workflows_of_the_JavaScript_SDK_have_the_status_that_Dapr_reports()
    {
        Needs.DaprJavaScriptSdk();
        return RunAsync(RecordedWorkflows.JavaScript, Path.Combine(Programs.RepositoryRoot, "tests", "DaprDynamo.ActorApp", "orders.js"));
    }

    private async Task RunAsync(string sdk, string program)
    {
        DaprApplication.CheckPrerequisites();
        _sdk = sdk;
        await using var app = _app = await dapr.StartApplicationAsync([program]);
        await StartAsync("completed", new { item = "milk", needsApproval = true });
        await StartAsync("failed", new { item = "gold" });
        await StartAsync("continued", new { item = "tea", needsApproval = true, repeats = 2 });
        string[] held = ["waiting", "suspended", "resumed", "terminated"];
        foreach (var name in held)
        {
            await StartAsync(name, new { item = "bread", needsApproval = true });
        }

        foreach (var name in held.Append("completed").Append("continued"))
        {
            await Poll.UntilAsync(async () => (await ReportAsync(name)).CustomStatus is not null, _app.Output);
        }

        await SendAsync("completed", "raiseEvent/approval", "COMPLETED");
        await SendAsync("terminated", "terminate", "TERMINATED");
        await SendAsync("resumed", "pause", "SUSPENDED");
        await SendAsync("resumed", "resume", "RUNNING");
        await SendAsync("suspended", "pause", "SUSPENDED");
        await WaitForStatusAsync("failed", "FAILED");

        // A suspended workflow records an event, so that its suspension is no longer the last one.
        var client = new DaprDynamoClient(
            dapr.Cluster.Http,
            LongTimeouts.Client with { BaseAddress = dapr.Cluster.Nodes[1].Address, BearerToken = DaprStateFixture.Token });
        var source = new ClientStateSource(client);
        await SendAsync("suspended", "raiseEvent/approval", "SUSPENDED");
        var suspended = new WorkflowFollower(new(source), RecordedWorkflows.IdOf($"{sdk}-suspended"), maxTextLength: 0);
        await Poll.UntilAsync(
            async () =>
            {
                await suspended.RefreshAsync(onProgress: null, default);
                return suspended.Timeline.Steps.Any(step => step is { Name: "approval", EndedAt: not null });
            },
            _app.Output);

        string[] names = ["completed", "completed-pack", "failed", "continued", .. held];
        var reports = await Task.WhenAll(names.Select(ReportAsync));
        await WorkflowAssertions.MatchDaprAsync(source, reports);
        if (Environment.GetEnvironmentVariable("DYNAMO_ACCEPT") == "1")
        {
            var keys = client.ListAsync<RawJson>(RecordedWorkflows.IdOf("").App.KeyPrefix + sdk);
            new RecordedWorkflows(reports, await keys.ToDictionaryAsync(key => key.Key, key => key.Value.Value)).Save(sdk);
        }
    }

    private Uri UrlOf(string path) => new(_app.Sidecar.HttpAddress, $"/v1.0/workflows/dapr/{path}");

    // The sidecar rejects workflows until the application has registered.
    private Task StartAsync(string name, object order) => Poll.UntilAsync(
        async () =>
        {
            using var response = await _app.Http.PostAsJsonAsync(UrlOf($"OrderWorkflow/start?instanceID={_sdk}-{name}"), order);
            return response.IsSuccessStatusCode;
        },
        _app.Output);

    private async Task SendAsync(string name, string action, string expectedStatus)
    {
        using var response = await _app.Http.PostAsJsonAsync(UrlOf($"{_sdk}-{name}/{action}"), new { });
        response.EnsureSuccessStatusCode();
        await WaitForStatusAsync(name, expectedStatus);
    }

    private Task WaitForStatusAsync(string name, string status) =>
        Poll.UntilAsync(async () => (await ReportAsync(name)).Status == status, () => $"{name} is not {status}.\n{_app.Output()}");

    private async Task<ReportedWorkflow> ReportAsync(string name)
    {
        using var response = await _app.Http.GetAsync(UrlOf($"{_sdk}-{name}"));
        var report = await response.Content.ReadFromJsonAsync<JsonElement>();
        var properties = report.TryGetProperty("properties", out var found) ? found : JsonElement.Parse("{}");
        return new(
            $"{_sdk}-{name}",
            TextOf(report, "workflowName") ?? "",
            TextOf(report, "runtimeStatus") ?? "",
            TextOf(properties, "dapr.workflow.input"),
            TextOf(properties, "dapr.workflow.output"),
            TextOf(properties, "dapr.workflow.custom_status"),
            TextOf(properties, "dapr.workflow.failure.error_message"));

        static string? TextOf(JsonElement json, string property) =>
            json.TryGetProperty(property, out var text) && text.GetString() is { Length: > 0 } value ? value : null;
    }
}
