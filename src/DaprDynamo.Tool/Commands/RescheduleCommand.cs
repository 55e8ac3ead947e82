using System.CommandLine;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Text;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.DaprState.Restoring;
using DaprDynamo.DaprState.Workflows;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>workflows reschedule</c> command: runs <see cref="WorkflowRescheduler"/> for each instance of an application.</summary>
internal static class RescheduleCommand
{
    private const string DefaultNamespace = "default";

    internal static Command Create(CommandSet set)
    {
        var app = new Argument<string>("app-id") { Description = "The Dapr app ID.", CustomParser = KeyArguments.ParseKey };
        var ns = KeyArguments.CreateKeyOption("--namespace", "name", $"The application's namespace. Default: {DefaultNamespace}.");
        var command = new Command(
            "reschedule", "After a restore, makes workflows repeat their unfinished steps. Prints the IDs to resume, encoded for URLs.")
        {
            app, ns, set.Yes,
        };
        return set.ConfigureKeyApiCommand(command, isMutating: true, async run =>
        {
            var application = new WorkflowApp(run.ValueOf(app), run.ValueOf(ns) ?? DefaultNamespace);
            await using var cluster = await run.ConnectAsync();
            await run.ConfirmAsync(
                cluster, $"Unfinished activities will run again. Are all sidecars of {KeyText.Format(application.AppId)} stopped?");

            return await RescheduleAllAsync(run, cluster.Keys.ExtendLimits(), application);
        });
    }

    private static async Task<int> RescheduleAllAsync(Invocation run, IDaprDynamoClient client, WorkflowApp app)
    {
        var rescheduler = new WorkflowRescheduler(client);
        var instances = new WorkflowScanner(new ClientStateSource(client))
            .ScanAsync(new WorkflowFilter { AppId = app.AppId, Namespace = app.Namespace }, after: "", run.Stopping)
            .SelectMany(static step => step.Matches);
        var instanceCount = 0L;
        var stepCount = 0L;
        var problemCount = 0L;
        await foreach (var summary in instances)
        {
            instanceCount++;
            if (summary.End is null)
            {
                var result = await rescheduler.RescheduleAsync(summary.Id, TimeProvider.System.GetUtcNow(), run.Stopping);
                stepCount += result.StepCount;
                problemCount += result.Problem is null ? 0 : 1;
                await PrintAsync(run, summary.Id.InstanceId, result);
            }
        }

        if (instanceCount == 0)
        {
            throw new ToolException(
                $"{KeyText.Format(app.AppId)} has no workflow instance in the namespace {KeyText.Format(app.Namespace)}.",
                ExitCodes.NotFound);
        }

        await run.Terminal.WriteMessageAsync(
            $"Examined {CountText.Of(instanceCount, "instance")}, and rescheduled {CountText.Of(stepCount, "step")}. "
            + "Start the application, and resume the listed instances.");
        return problemCount == 0 ? ExitCodes.Success : ExitCodes.Failed;
    }

    private static async Task PrintAsync(Invocation run, string id, RescheduleResult result)
    {
        if (result.Problem is { } problem)
        {
            await run.Terminal.WriteMessageAsync($"Warning: {KeyText.Format(id)} was not rescheduled. {problem}");
        }

        if (run.IsJson || result.NeedsWaking)
        {
            var json = new { id, steps = result.StepCount, resume = result.NeedsWaking, result.Problem };
            await run.PrintAsync(json, Uri.EscapeDataString(id));
        }
    }
}
