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
[Trait("Tier", "Release")]
public sealed class DaprWorkflowTests(DaprStateFixture dapr) : IClassFixture<DaprStateFixture>
{
    private DaprApplication _app = null!;
    private string _sdk = "";

    [Theory]
    [MemberData(nameof(WorkflowApi.SdksAndLayouts), MemberType = typeof(WorkflowApi))]
    public async Task Workflows_have_the_status_that_Dapr_reports(string sdk, bool isPacked)
    {
        _sdk = sdk;
        await dapr.ClearAsync();
        await using var app = _app = await dapr.StartApplicationAsync(WorkflowApi.Command(sdk), isPacked: isPacked);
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
            await app.WaitForCustomStatusAsync($"{sdk}-{name}", "awaiting approval");
        }

        await SendAsync("completed", "raiseEvent/approval", "COMPLETED");
        await SendAsync("terminated", "terminate", "TERMINATED");
        await SendAsync("resumed", "pause", "SUSPENDED");
        await SendAsync("resumed", "resume", "RUNNING");
        await SendAsync("suspended", "pause", "SUSPENDED");
        await app.WaitForAsync($"{sdk}-failed", "FAILED");

        // A suspended workflow records an event, so that its suspension is no longer the last one.
        var source = dapr.Stored.Source;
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
        await dapr.Stored.AssertLayoutAsync(isPacked, [.. reports.Select(static report => report.Id)]);
        if (!isPacked && Environment.GetEnvironmentVariable("DYNAMO_ACCEPT") == "1")
        {
            var keys = dapr.Client.ListAsync<RawJson>(RecordedWorkflows.IdOf("").App.KeyPrefix + sdk);
            new RecordedWorkflows(reports, await keys.ToDictionaryAsync(key => key.Key, key => key.Value.Value)).Save(sdk);
        }
    }

    /// <summary>Dapr dispatches a turn's activities before it saves the turn, so a result can precede the record of its activity.</summary>
    [Theory]
    [MemberData(nameof(WorkflowApi.SdksAndLayouts), MemberType = typeof(WorkflowApi))]
    public async Task Workflow_completes_after_a_failed_save_of_a_turn_that_dispatched_an_activity(string sdk, bool isPacked)
    {
        const string Id = "repeated";
        await dapr.ClearAsync();
        await using var app = await dapr.StartApplicationAsync(WorkflowApi.Command(sdk), isPacked: isPacked);
        await app.StartWorkflowAsync(Id, new { For = "event", Gate = "" }, "WaitingWorkflow");
        await app.WaitForCustomStatusAsync(Id, "waiting");
        app.App.Freeze();
        await app.SendAsync($"{Id}/raiseEvent/go");

        // The same value with a new ETag fails one save: that of the turn which the frozen application holds up.
        var metadataKey = RecordedWorkflows.IdOf(Id).MetadataKey;
        await dapr.Client.OverwriteAsync(metadataKey, (await dapr.Client.GetAsync<RawJson>(metadataKey))!.Value);
        app.App.Thaw();

        await dapr.ExpectResultAsync(app, Id, 2);
        Assert.True(app.Sidecar.Process.Output.Contains("execution failed with an error"), app.Output());
    }

    private Task StartAsync(string name, object order) => _app.StartWorkflowAsync($"{_sdk}-{name}", order, "OrderWorkflow");

    private async Task SendAsync(string name, string action, string expectedStatus)
    {
        await _app.SendAsync($"{_sdk}-{name}/{action}");
        await _app.WaitForAsync($"{_sdk}-{name}", expectedStatus);
    }

    private Task<ReportedWorkflow> ReportAsync(string name) => _app.ReportAsync($"{_sdk}-{name}");
}
