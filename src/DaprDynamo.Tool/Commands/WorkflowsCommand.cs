using System.CommandLine;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Text;
using DaprDynamo.DaprState.Keys;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.DaprState.Workflows;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Workflows;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>workflows</c> commands: list, show, purge and reschedule Dapr's workflows. They need no sidecar.</summary>
internal static class WorkflowsCommand
{
    internal static Command Create(CommandSet set) => new("workflows", "Lists, shows, purges and reschedules Dapr workflows.")
    {
        CreateList(set), CreateShow(set), PurgeCommand.Create(set), RescheduleCommand.Create(set),
    };

    internal static Option<string?> CreateAppOption() =>
        KeyArguments.CreateKeyOption("--app", "app-id", "The Dapr app ID. Default: all applications.");

    internal static Option<string?> CreateNamespaceOption() =>
        KeyArguments.CreateKeyOption("--namespace", "name", "The application's namespace. Default: any.");

    /// <summary>Configures a command that searches all keys for applications unless <c>--app</c> names one.</summary>
    internal static Command ConfigureSearch(
        CommandSet set, Command command, Option<string?> app, bool isMutating, Func<Invocation, Task<int>> runAsync) =>
        set.ConfigureKeyApiCommand(command, isMutating, async run =>
        {
            try
            {
                return await runAsync(run);
            }
            catch (DaprDynamoException denied) when (denied.ProblemType == ProblemTypes.MissingRight && run.ValueOf(app) is null)
            {
                throw new ToolException(
                    $"{denied.Message} If the token covers only some applications, name one with --app.", ExitCodes.Unauthorized);
            }
        });

    private static Command CreateList(CommandSet set)
    {
        var app = CreateAppOption();
        var id = KeyArguments.CreateKeyOption("--id", "prefix", "List only the instances whose ID starts with this text.");
        var name = new Option<string?>("--name") { Description = "List only workflows whose name contains this text.", HelpName = "text" };
        string[] statuses = [.. WorkflowFilter.Statuses.Select(WorkflowJson.NameOf)];
        var status = new Option<string?>("--status") { Description = "List only the instances with this status." }.Require(
            text => WorkflowFilter.ParseStatus(text) is not null,
            text => $"--status must be one of {string.Join(", ", statuses)}, not '{text}'.");
        status.CompletionSources.Add(statuses);
        var limit = new Option<int?>("--limit") { Description = "Maximum number of instances. Default: no limit." }.InRange(1);
        var command = new Command("list", "Lists workflow instances, by application and ID.") { app, id, name, status, limit };
        return ConfigureSearch(set, command, app, isMutating: false, async run =>
        {
            await using var cluster = await run.ConnectAsync();
            var filter = new WorkflowFilter
            {
                AppId = run.ValueOf(app),
                IdPrefix = run.ValueOf(id) ?? "",
                Name = run.ValueOf(name) ?? "",
                Status = WorkflowFilter.ParseStatus(run.ValueOf(status)),
            };
            var steps = new WorkflowScanner(new ClientStateSource(cluster.Keys)).ScanAsync(filter, after: "", run.Stopping);
            await PrintListAsync(run, ShowProgressAsync(run.Terminal, steps).Take(run.ValueOf(limit) ?? int.MaxValue));
            return ExitCodes.Success;
        });
    }

    /// <summary>Returns the matches of a scan. Progress appears only between them, so that it never shares their lines.</summary>
    internal static async IAsyncEnumerable<WorkflowSummary> ShowProgressAsync(Terminal terminal, IAsyncEnumerable<ScanStep> scan)
    {
        await using var steps = scan.GetAsyncEnumerator();
        var examinedCount = 0L;
        while (await terminal.ShowProgressAsync("Searching", FindMatchesAsync) is { } matches)
        {
            foreach (var match in matches)
            {
                yield return match;
            }
        }

        async Task<IReadOnlyList<WorkflowSummary>?> FindMatchesAsync(Action<string> report)
        {
            while (await steps.MoveNextAsync())
            {
                examinedCount += steps.Current.ExaminedCount;
                if (steps.Current.Matches.Count > 0)
                {
                    return steps.Current.Matches;
                }

                report($"Searched {CountText.Of(examinedCount, "instance")}, up to {KeyText.Format(steps.Current.Position)}");
            }

            return null;
        }
    }

    internal static async Task PrintListAsync(
        Invocation run, IAsyncEnumerable<WorkflowSummary> summaries, string? messageIfEmpty = "No workflow instance was found.")
    {
        var now = TimeProvider.System.GetUtcNow();
        if (run.IsJson)
        {
            await ListCommand.PrintArrayAsync(run, summaries.Select(summary => new WorkflowJson(summary, now)));
            return;
        }

        var isEmpty = true;
        await foreach (var summary in summaries)
        {
            await run.Terminal.Out.WriteLineAsync((isEmpty ? $"{WorkflowText.ListHeader}\n" : "") + WorkflowText.ToListLine(summary, now));
            isEmpty = false;
        }

        if (isEmpty && messageIfEmpty is not null)
        {
            await run.Terminal.WriteMessageAsync(messageIfEmpty);
        }
    }

    private static Command CreateShow(CommandSet set)
    {
        var id = new Argument<string>("id") { Description = "The instance's ID.", CustomParser = KeyArguments.ParseKey };
        var app = CreateAppOption();
        var ns = CreateNamespaceOption();
        var command = new Command("show", "Shows an instance's input, result and steps, and what it waits for.") { id, app, ns };
        return ConfigureSearch(set, command, app, isMutating: false, async run =>
        {
            await using var cluster = await run.ConnectAsync();
            var source = new ClientStateSource(cluster.Keys);
            var report = await run.Terminal.ShowProgressAsync("Reading", async progress =>
            {
                var found = await new WorkflowScanner(source).FindAsync(run.ValueOf(id), run.ValueOf(app), run.ValueOf(ns), run.Stopping);
                return SingleOrNull(found) is { } only ? await WorkflowReport.ReadAsync(new(source), only, progress, run.Stopping) : null;
            }) ?? throw NotFound(run.ValueOf(id));
            var now = TimeProvider.System.GetUtcNow();
            await run.Terminal.Out.WriteLineAsync(
                run.IsJson ? JsonOutput.ToSingleLineJson(new WorkflowDetailsJson(report, now)) : WorkflowText.Describe(report, now));
            if (report.Instance.Warning is { } warning)
            {
                await run.Terminal.WriteMessageAsync($"Warning: {warning}");
            }

            return ExitCodes.Success;
        });
    }

    internal static ToolException NotFound(string id) => new($"No workflow instance has the ID {KeyText.Format(id)}.", ExitCodes.NotFound);

    internal static WorkflowId? SingleOrNull(IReadOnlyList<WorkflowId> found) => found.Count <= 1
        ? found.SingleOrDefault()
        : throw new ToolException(
            "Several applications have an instance with this ID. Add one of: "
            + string.Join("; ", found.Select(id => $"--app {id.App.AppId} --namespace {id.App.Namespace}")),
            ExitCodes.BadArguments);
}
