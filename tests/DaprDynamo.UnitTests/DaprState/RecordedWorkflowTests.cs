using DaprDynamo.DaprState.Reading;
using DaprDynamo.DaprState.Workflows;
using DaprDynamo.TestKit.Workflows;
using Xunit;

namespace DaprDynamo.UnitTests.DaprState;

/// <summary>The model, on the bytes that a real sidecar has stored.</summary>
public sealed class RecordedWorkflowTests
{
    private const string Beginning = "Activity ReserveStock Completed, Timer Completed, Child PackWorkflow Completed";

    [Theory]
    [InlineData(RecordedWorkflows.DotNet)]
    [InlineData(RecordedWorkflows.JavaScript)]
    public async Task Instances_are_read_as_Dapr_has_reported_them(string sdk)
    {
        var recorded = RecordedWorkflows.Load(sdk);
        Assert.Equal(
            ["COMPLETED", "FAILED", "RUNNING", "SUSPENDED", "TERMINATED"], recorded.Reports.Select(it => it.Status).Distinct().Order());
        await WorkflowAssertions.MatchDaprAsync(recorded.AddTo(new()), recorded.Reports);
        await WorkflowAssertions.MatchDaprAsync(recorded.Pack().AddTo(new()), recorded.Reports);
    }

    [Theory]
    [InlineData("dotnet-completed", "Event approval Completed, Activity ChargeCard Completed", "")]
    [InlineData("dotnet-failed", "Activity ChargeCard Failed, Retry Completed, Activity ChargeCard Failed", "")]
    [InlineData("dotnet-waiting", "Event approval Open", "event approval")]
    [InlineData("dotnet-resumed", "Event approval Open, Suspension Completed", "event approval")]
    [InlineData("dotnet-terminated", "Event approval Abandoned, Termination Completed", "")]
    [InlineData("javascript-failed", "Activity ChargeCard Failed", "")]
    [InlineData("javascript-suspended", "Suspension Open, Event approval Completed", "a request to resume it")]
    [InlineData("javascript-resumed", "Suspension Completed", "an external event, whose name is not recorded")]
    public async Task Timeline_has_the_steps_and_says_what_the_instance_waits_for(string id, string laterSteps, string waits)
    {
        var instance = await ReadAsync(id);

        var steps = instance.Timeline.Steps
            .Select(step => $"{step.Kind} {step.Name} {step.State}".Replace("  ", " ", StringComparison.Ordinal));
        Assert.Equal($"{Beginning}, {laterSteps}", string.Join(", ", steps));
        Assert.Equal(waits, string.Join(", ", instance.Waits.Select(wait => wait.Text)));
    }

    [Theory]
    [InlineData(RecordedWorkflows.DotNet)]
    [InlineData(RecordedWorkflows.JavaScript)]
    public async Task Only_the_instance_that_has_continued_as_new_is_marked(string sdk)
    {
        var rows = new WorkflowScanner(RecordedWorkflows.Load(sdk).AddTo(new()))
            .ScanAsync(new(), "", default).SelectMany(step => step.Matches);
        Assert.Equal([$"{sdk}-continued"], await rows.Where(row => row.HasContinuedAsNew).Select(row => row.Id.InstanceId).ToListAsync());
    }

    [Theory]
    [InlineData(RecordedWorkflows.DotNet)]
    [InlineData(RecordedWorkflows.JavaScript)]
    public async Task Parent_and_child_refer_to_each_other_and_a_timer_ends_when_it_is_due(string sdk)
    {
        var parent = await ReadAsync($"{sdk}-completed");
        var child = await ReadAsync($"{sdk}-completed-pack");

        Assert.Equal(parent.Summary!.Id, child.Summary!.Parent);
        Assert.Equal(child.Summary.Id, parent.Summary.Resolve(parent.Timeline.Steps.Single(step => step.Kind == StepKind.Child).Child!));
        var timer = parent.Timeline.Steps.Single(step => step.Kind == StepKind.Timer);
        Assert.NotNull(timer.DueAt);
        Assert.Equal(timer.DueAt, timer.EndedAt);
    }

    private static async Task<WorkflowFollower> ReadAsync(string id)
    {
        var instance = new WorkflowFollower(new(RecordedWorkflows.Load(id.Split('-')[0]).AddTo(new())), RecordedWorkflows.IdOf(id), 100);
        await instance.RefreshAsync(onProgress: null, default);
        return instance;
    }
}
