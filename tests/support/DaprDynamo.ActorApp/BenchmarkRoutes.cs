using Dapr.Workflow;

namespace DaprDynamo.ActorApp;

/// <summary>The routes for the benchmark's purges and status queries. Each returns 404 unless it found a completed workflow.</summary>
internal static class BenchmarkRoutes
{
    internal static void MapBenchmarkRoutes(this WebApplication app)
    {
        app.MapPost("/histories/{id}", async (string id, int activities, DaprWorkflowClient workflows, CancellationToken stop) =>
        {
            await workflows.ScheduleNewWorkflowAsync(nameof(SequenceWorkflow), id, activities);
            return ResultOf(await workflows.WaitForWorkflowCompletionAsync(id, cancellation: stop));
        });
        app.MapPost("/histories/{id}/status", async (string id, DaprWorkflowClient workflows) =>
            ResultOf(await workflows.GetWorkflowStateAsync(id)));
        app.MapPost("/histories/{id}/purge", async (string id, DaprWorkflowClient workflows) =>
            await workflows.PurgeInstanceAsync(id) ? Results.Ok() : Results.NotFound());
    }

    private static IResult ResultOf(WorkflowState? state) =>
        state is { Exists: true, RuntimeStatus: WorkflowRuntimeStatus.Completed } ? Results.Ok() : Results.NotFound();
}
