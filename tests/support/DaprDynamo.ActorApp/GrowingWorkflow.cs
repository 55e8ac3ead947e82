using Dapr.Workflow;

namespace DaprDynamo.ActorApp;

/// <param name="Size">The length of each step's result.</param>
/// <param name="Repeats">How often the workflow continues as new, each time with half as many steps.</param>
/// <param name="Events">How many events named "add" it then awaits.</param>
internal sealed record Growth(int Steps = 0, int Size = 0, int Repeats = 0, int Events = 0);

/// <summary>
/// Builds a history of any size, and returns the sum of its results' lengths and its events' numbers. While it waits, its custom status is
/// the sum so far. orders.js has the same workflow for the JavaScript SDK.
/// </summary>
internal sealed class GrowingWorkflow : Workflow<Growth, int>
{
    public override async Task<int> RunAsync(WorkflowContext context, Growth input)
    {
        var sum = 0;
        for (var step = 0; step < input.Steps; step++)
        {
            sum += (await context.CallActivityAsync<string>(nameof(Fill), input.Size)).Length;
        }

        if (input.Repeats > 0)
        {
            context.ContinueAsNew(input with { Steps = input.Steps / 2, Repeats = input.Repeats - 1 });
            return 0;
        }

        for (var received = 0; received < input.Events; received++)
        {
            context.SetCustomStatus(sum);
            sum += await context.WaitForExternalEventAsync<int>("add");
        }

        return sum;
    }
}

internal sealed class Fill : WorkflowActivity<int, string>
{
    public override Task<string> RunAsync(WorkflowActivityContext context, int input) => Task.FromResult(new string('x', input));
}
