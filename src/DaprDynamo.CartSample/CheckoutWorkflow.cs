using Dapr.Client;
using Dapr.Workflow;

namespace DaprDynamo.CartSample;

/// <summary>
/// Checks the stock, records the sale of each item in parallel, and then deletes the cart. After a crash, Dapr resumes the workflow.
/// </summary>
internal sealed class CheckoutWorkflow : Workflow<Cart, bool>
{
    private static readonly WorkflowTaskOptions Retries = new(new WorkflowRetryPolicy(10, TimeSpan.FromSeconds(1), backoffCoefficient: 2));

    public override async Task<bool> RunAsync(WorkflowContext context, Cart input)
    {
        // A retry would not help, so an item that is out of stock fails the workflow.
        await context.CallActivityAsync(nameof(CheckStock), input.Items);
        var sales = input.Items.CountBy(item => item).Select(count => new Sale(context.InstanceId, count.Key, count.Value));
        await Task.WhenAll(sales.Select(sale => context.CallActivityAsync(nameof(RecordSale), sale, Retries)));
        return await context.CallActivityAsync<bool>(nameof(DeleteCart), input, Retries);
    }
}

internal sealed class CheckStock : WorkflowActivity<string[], bool>
{
    private const string SoldOutItem = "caviar";

    public override Task<bool> RunAsync(WorkflowActivityContext context, string[] input) => input.Contains(SoldOutItem)
        ? throw new InvalidOperationException($"There is no {SoldOutItem} in stock.")
        : Task.FromResult(true);
}

internal sealed class RecordSale : WorkflowActivity<Sale, bool>
{
    public override Task<bool> RunAsync(WorkflowActivityContext context, Sale input) =>
        SalesActor.Of(input.Item).TryRecordAsync(input.OrderId, input.Quantity);
}

internal sealed class DeleteCart(DaprClient dapr) : WorkflowActivity<Cart, bool>
{
    // The ETag keeps a cart that has changed during the checkout, so that no added item is lost.
    public override Task<bool> RunAsync(WorkflowActivityContext context, Cart input) =>
        dapr.TryDeleteStateAsync(Cart.Store, input.Id, input.ETag);
}

internal sealed record Cart(string Id, string ETag, string[] Items)
{
    internal const string Store = "statestore";
}

internal sealed record Sale(string OrderId, string Item, int Quantity);
