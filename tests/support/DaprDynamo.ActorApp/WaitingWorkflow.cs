using Dapr.Workflow;

namespace DaprDynamo.ActorApp;

/// <param name="For">What the workflow waits for: event, timer, activity, child or, for a series of short activities, steps.</param>
/// <param name="Gate">The path of a file. The activity ends once it exists.</param>
internal sealed record Wait(string For, string Gate);

/// <summary>Waits for one thing, and counts its other activities. orders.js has the same workflow for the JavaScript SDK.</summary>
internal sealed class WaitingWorkflow : Workflow<Wait, int>
{
    public override async Task<int> RunAsync(WorkflowContext context, Wait input)
    {
        // The waiting step begins before one that finishes, so that it is not at the end of the history.
        var waiting = input.For switch
        {
            "event" => context.WaitForExternalEventAsync<object>("go", TimeSpan.FromDays(1)),
            "timer" => context.CreateTimer(TimeSpan.FromSeconds(20)),
            "activity" => context.CallActivityAsync<bool>(nameof(PassGate), input.Gate),
            "child" => context.CallChildWorkflowAsync<int>(
                nameof(WaitingWorkflow), input with { For = "activity" }, new($"{context.InstanceId}-child")),
            _ => Task.CompletedTask,
        };
        var count = 0;
        while (count < (input.For == "steps" ? 3 : 1))
        {
            count = await context.CallActivityAsync<int>(nameof(AddOne), count);
        }

        context.SetCustomStatus("waiting");
        await waiting;
        return await context.CallActivityAsync<int>(nameof(AddOne), count);
    }
}

internal sealed class PassGate : WorkflowActivity<string, bool>
{
    public override async Task<bool> RunAsync(WorkflowActivityContext context, string input)
    {
        while (!File.Exists(input))
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100));
        }

        return true;
    }
}
