using Dapr.Client;
using Dapr.Workflow;

namespace DaprDynamo.CartSample;

/// <summary>The part of the sample that uses a workflow and an actor.</summary>
internal static class Checkout
{
    internal static void AddCheckout(this IServiceCollection services)
    {
        services.AddActors(options => options.Actors.RegisterActor<SalesActor>());

        // The SDK's source generator registers the workflow and its activities.
        services.AddDaprWorkflow();
    }

    internal static void MapCheckout(this WebApplication app)
    {
        app.MapActorsHandlers();
        app.MapPost("/checkout/{id}", CheckOutAsync);
        app.MapGet("/sales/{item}", (string item) => SalesActor.Of(item).GetTotalAsync());
    }

    private static async Task<IResult> CheckOutAsync(string id, DaprClient dapr, DaprWorkflowClient workflows, CancellationToken aborted)
    {
        var (items, etag) = await dapr.GetStateAndETagAsync<string[]?>(Cart.Store, id, cancellationToken: aborted);
        if (items is null)
        {
            return Results.NotFound();
        }

        var order = await workflows.ScheduleNewWorkflowAsync(nameof(CheckoutWorkflow), input: new Cart(id, etag, items));
        var state = await workflows.WaitForWorkflowCompletionAsync(order, cancellation: aborted);
        return state.RuntimeStatus == WorkflowRuntimeStatus.Completed
            ? Results.Ok(new { order, items })
            : Results.Conflict(new { order, error = state.FailureDetails?.ErrorMessage });
    }
}
