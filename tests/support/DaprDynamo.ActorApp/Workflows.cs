using Dapr.Workflow;

namespace DaprDynamo.ActorApp;

/// <summary>Runs the given number of activities in parallel, waits for an event, and returns the sum of 1 to that number.</summary>
internal sealed class FanOutWorkflow : Workflow<int, int>
{
    internal const string FinishEvent = "finish";

    public override async Task<int> RunAsync(WorkflowContext context, int input)
    {
        var numbers = await Task.WhenAll(Enumerable.Range(0, input).Select(index => context.CallActivityAsync<int>(nameof(AddOne), index)));
        context.SetCustomStatus(true);
        await context.WaitForExternalEventAsync<bool>(FinishEvent);
        return numbers.Sum();
    }
}

/// <summary>Runs the given number of activities sequentially.</summary>
internal sealed class SequenceWorkflow : Workflow<int, int>
{
    public override async Task<int> RunAsync(WorkflowContext context, int input)
    {
        var steps = 0;
        while (steps < input)
        {
            steps = await context.CallActivityAsync<int>(nameof(AddOne), steps);
        }

        return steps;
    }
}

internal sealed class AddOne : WorkflowActivity<int, int>
{
    public override Task<int> RunAsync(WorkflowActivityContext context, int input) => Task.FromResult(input + 1);
}
