// Offers the operations of Dapr's .NET SDK over HTTP, so that a test can kill the process that uses the SDK.
using System.Text;
using Dapr.Actors.Client;
using Dapr.Client;
using Dapr.Workflow;
using DaprDynamo.ActorApp;

const string Store = "statestore";

var builder = WebApplication.CreateBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.Services.AddDaprClient();
builder.Services.AddActors(static options => options.Actors.RegisterActor<CounterActor>());

// The SDK's source generator registers the workflows and activities. The limit lets a history outgrow what a sidecar can load.
builder.Services.AddDaprWorkflowBuilder(configureRuntime: null).WithGrpcMessageSizeLimits(maxReceiveMessageSize: 16 * 1024 * 1024);
var app = builder.Build();
app.UseCloudEvents();
app.MapActorsHandlers();
app.MapSubscribeHandler();
app.MapBenchmarkRoutes();

app.MapPost("/counters/{id}", (string id, int keys) => Counter(id).IncrementAsync(keys));
app.MapPost("/reminders/{id}", (string id) => Counter(id).StartReminderAsync());
app.MapGet("/reminders/{id}", (string id) => Counter(id).CountRemindersAsync());

app.MapPost("/fan-outs/{id}", (string id, int activities, DaprWorkflowClient workflows) =>
    workflows.ScheduleNewWorkflowAsync(nameof(FanOutWorkflow), id, activities));
app.MapGet("/fan-outs/{id}/is-waiting", async (string id, DaprWorkflowClient workflows) =>
    (await workflows.GetWorkflowStateAsync(id))?.ReadCustomStatusAs<bool>() is true);
app.MapPost("/fan-outs/{id}/finish", async (string id, DaprWorkflowClient workflows, CancellationToken cancellationToken) =>
{
    await workflows.RaiseEventAsync(id, FanOutWorkflow.FinishEvent, eventPayload: true, cancellationToken);
    return await ResultOfAsync(workflows, id, cancellationToken);
});
app.MapPost("/fan-outs/{id}/purge", (string id, DaprWorkflowClient workflows) => workflows.PurgeInstanceAsync(id));
app.MapPost("/reruns/{id}", (string id, uint eventId, DaprWorkflowClient workflows) => workflows.RerunWorkflowFromEventAsync(id, eventId));
app.MapGet("/instances", async (DaprWorkflowClient workflows) => await workflows.ListInstanceIdsAsync());
app.MapPost("/sequences", async (int activities, DaprWorkflowClient workflows, CancellationToken cancellationToken) =>
{
    var id = await workflows.ScheduleNewWorkflowAsync(nameof(SequenceWorkflow), input: activities);
    return await ResultOfAsync(workflows, id, cancellationToken);
});

// The component "outbox" publishes the value of each set. The subscriber saves it, so that its receipt outlives this process.
app.MapPost("/orders/{id}", (string id, DaprClient dapr) => dapr.ExecuteStateTransactionAsync(
    "outbox", [new($"order-{id}", Encoding.UTF8.GetBytes(id), StateOperationType.Upsert)]));
app.MapPost("/messages", async (HttpRequest request, DaprClient dapr) =>
{
    using var body = new StreamReader(request.Body);
    await dapr.SaveStateAsync(Store, $"received-{(await body.ReadToEndAsync()).Trim('"')}", true);
}).WithTopic("messages", "orders");
app.MapGet("/messages/{id}", (string id, DaprClient dapr) => dapr.GetStateAsync<bool>(Store, $"received-{id}"));

await app.RunAsync();

static ICounterActor Counter(string id) => ActorProxy.Create<ICounterActor>(new(id), nameof(CounterActor));

static async Task<int> ResultOfAsync(DaprWorkflowClient workflows, string id, CancellationToken cancellationToken)
{
    var state = await workflows.WaitForWorkflowCompletionAsync(id, cancellation: cancellationToken);
    return state.RuntimeStatus == WorkflowRuntimeStatus.Completed
        ? state.ReadOutputAs<int>()
        : throw new InvalidOperationException($"The workflow is {state.RuntimeStatus}. {state.FailureDetails?.ErrorMessage}");
}
