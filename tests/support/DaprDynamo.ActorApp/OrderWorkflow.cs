using Dapr.Workflow;

namespace DaprDynamo.ActorApp;

/// <param name="Item">The payment for "gold" fails.</param>
/// <param name="Repeats">How often the workflow continues as new first.</param>
internal sealed record Order(string Item, bool NeedsApproval = false, int Repeats = 0);

/// <summary>Has every kind of step, and can reach every status. orders.js has the same workflow for the JavaScript SDK.</summary>
internal sealed class OrderWorkflow : Workflow<Order, string>
{
    public override async Task<string> RunAsync(WorkflowContext context, Order input)
    {
        await context.CallActivityAsync<string>(nameof(ReserveStock), input.Item);
        if (input.Repeats > 0)
        {
            context.ContinueAsNew(input with { Repeats = input.Repeats - 1 });
            return "";
        }

        await context.CreateTimer(TimeSpan.FromSeconds(1));
        var parcel = await context.CallChildWorkflowAsync<string>(nameof(PackWorkflow), input.Item, new($"{context.InstanceId}-pack"));
        if (input.NeedsApproval)
        {
            context.SetCustomStatus("awaiting approval");
            await context.WaitForExternalEventAsync<object>("approval", TimeSpan.FromDays(1));
        }

        var retries = new WorkflowTaskOptions(new WorkflowRetryPolicy(maxNumberOfAttempts: 2, firstRetryInterval: TimeSpan.FromSeconds(1)));
        await context.CallActivityAsync<string>(nameof(ChargeCard), input.Item, retries);
        return parcel;
    }
}

internal sealed class PackWorkflow : Workflow<string, string>
{
    public override async Task<string> RunAsync(WorkflowContext context, string input) =>
        $"parcel of {await context.CallActivityAsync<string>(nameof(ReserveStock), "box")} with {input}";
}

internal sealed class ReserveStock : WorkflowActivity<string, string>
{
    public override Task<string> RunAsync(WorkflowActivityContext context, string input) => Task.FromResult($"1 {input}");
}

internal sealed class ChargeCard : WorkflowActivity<string, string>
{
    public override Task<string> RunAsync(WorkflowActivityContext context, string input) =>
        input == "gold" ? throw new InvalidOperationException("The card was declined.") : Task.FromResult("paid");
}
