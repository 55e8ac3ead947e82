using System.CommandLine;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Text;
using DaprDynamo.DaprState.Events;
using DaprDynamo.DaprState.Purging;
using DaprDynamo.DaprState.Reading;
using DaprDynamo.DaprState.Workflows;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Workflows;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>workflows purge</c> command: runs <see cref="WorkflowPurger"/> for one instance, or for all that a scan finds.</summary>
internal sealed class PurgeCommand
{
    private static readonly Dictionary<string, WorkflowStatus> StatusByName =
        PurgeRule.EndedStatuses.ToDictionary(WorkflowJson.NameOf, StringComparer.OrdinalIgnoreCase);

    private readonly Argument<string?> _id = new("id")
    {
        Description = "The ID of one instance. Default: all that match.",
        Arity = ArgumentArity.ZeroOrOne,
        CustomParser = KeyArguments.ParseKey,
    };

    private readonly Option<string?> _app = WorkflowsCommand.CreateAppOption();
    private readonly Option<string?> _namespace = WorkflowsCommand.CreateNamespaceOption();

    private readonly Option<string?> _status = new Option<string?>("--status") { Description = "Remove only those with this status." }
        .Require(StatusByName.ContainsKey, text => $"--status must be one of {string.Join(", ", StatusByName.Keys)}, not '{text}'. "
            + "Terminate an unfinished instance first, or use --too-large.");

    // Require a unit. Other durations default to seconds, but here a forgotten "d" would remove almost everything.
    private readonly Option<TimeSpan?> _olderThan = new Option<TimeSpan?>("--older-than")
    {
        Description = "Remove only those whose last event is at least this old: 90s, 15m, 12h, 30d.",
        HelpName = "time",
        CustomParser = KeyArguments.ParseDuration,
    }.Require(text => text is not [.., >= '0' and <= '9'], text => $"--older-than needs a unit, as in 30d, but '{text}' has none.");

    private readonly Option<bool> _tooLarge = new("--too-large")
    {
        Description = "Remove the named instance even if it has not ended, provided that its size keeps Dapr from running or loading it.",
    };

    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "List what would be removed, and change nothing." };

    internal static Command Create(CommandSet set)
    {
        var purge = new PurgeCommand();
        purge._status.CompletionSources.Add([.. StatusByName.Keys]);
        var command = new Command("purge", "Removes workflow instances that have ended. Their applications can keep running.")
        {
            purge._id, purge._app, purge._namespace, purge._status, purge._olderThan, purge._tooLarge, purge._dryRun, set.Yes,
        };

        // Such an instance may still finish, from memory or with a higher limit, so the user must decide about each.
        command.RejectIf(
            result => result.WasSpecified(purge._tooLarge) && !result.WasSpecified(purge._id),
            "--too-large needs an instance's ID. 'workflows list --status stalled' finds stalled ones.");
        return WorkflowsCommand.ConfigureSearch(set, command, purge._app, isMutating: true, purge.RunAsync);
    }

    private static string ReasonFor(PurgeVerdict kept) => kept switch
    {
        PurgeVerdict.NotEnded => "not ended. Terminate it first. --too-large removes only one that has outgrown Dapr's limits.",
        PurgeVerdict.Unreadable => "unreadable. 'workflows show' says why, and 'delete --prefix' removes an instance's keys.",
        PurgeVerdict.MayBeRunning => "too large to load, but a sidecar may still run it from memory. "
            + $"Repeat the command {WorkflowWording.Of(PurgeRule.MinIdleTime)} after its last event.",
        PurgeVerdict.Changed => "changed during the purge.",
        PurgeVerdict.DescendantNotEnded => "a descendant has not ended, and a new instance with the same ID could get its result. "
            + "Wait for it, or terminate it. 'workflows show' lists the children.",
        PurgeVerdict.DescendantUnknown => "a descendant cannot be checked. It is unreadable, or belongs to another application and "
            + "was not found here. Use Dapr's own purge, which asks that application.",
        _ => "not matched by --status or --older-than.",
    };

    private static async Task RemoveAsync(Invocation run, PurgeRun purge, IAsyncEnumerable<ScanStep> steps)
    {
        try
        {
            var summary = await run.Terminal.ShowProgressAsync("Purging", ReportStepsAsync);
            await run.PrintAsync(new { examined = purge.ExaminedCount, removed = purge.CountOf(PurgeVerdict.Remove) }, summary);
        }
        catch (Exception failure) when (failure is OperationCanceledException or DaprDynamoException && purge.ExaminedCount > 0)
        {
            await run.Terminal.WriteMessageAsync($"Stopped after removing at least {purge.Describe()}. Repeat the command to continue.");
            throw;
        }

        async Task<string> ReportStepsAsync(Action<string> report)
        {
            await foreach (var step in steps)
            {
                report($"Removed {purge.Describe()}, up to {KeyText.Format(step.Position)}");
            }

            return $"Removed {purge.Describe()}.";
        }
    }

    private async Task<int> RunAsync(Invocation run)
    {
        await using var cluster = await run.ConnectAsync();
        var isDryRun = run.ValueOf(_dryRun);
        if (!isDryRun)
        {
            await run.ConfirmAsync(cluster, $"Permanently remove {DescribeSelection(run)}?");
        }

        WorkflowStatus? status = run.ValueOf(_status) is { } name ? StatusByName[name] : null;
        var purge = new PurgeRun(new(cluster.Keys, new(status, run.ValueOf(_olderThan), run.ValueOf(_tooLarge))), isDryRun);
        var steps = FindAsync(run, new ClientStateSource(cluster.Keys)).Select((ScanStep step, CancellationToken _) =>
            purge.ApplyAsync(step, run.Stopping));
        if (isDryRun)
        {
            await WorkflowsCommand.PrintListAsync(run, WorkflowsCommand.ShowProgressAsync(run.Terminal, steps), messageIfEmpty: null);
            await run.Terminal.WriteMessageAsync($"Would remove {purge.Describe()}.");
        }
        else
        {
            await RemoveAsync(run, purge, steps);
        }

        return await ExplainKeptAsync(run, purge);
    }

    /// <summary>Explains the instances that the user expected to go: a named one, or those that the rule could not remove.</summary>
    private async Task<int> ExplainKeptAsync(Invocation run, PurgeRun purge)
    {
        var isNamed = run.ValueOf(_id) is not null;
        var verdicts = Enum.GetValues<PurgeVerdict>()
            .Where(verdict => isNamed || verdict is not (PurgeVerdict.NotSelected or PurgeVerdict.NotEnded))
            .Where(verdict => verdict != PurgeVerdict.Remove && purge.CountOf(verdict) > 0)
            .ToList();
        foreach (var verdict in verdicts)
        {
            await run.Terminal.WriteMessageAsync($"Kept {CountText.Of(purge.CountOf(verdict), "instance")}: {ReasonFor(verdict)}");
        }

        return isNamed && verdicts.Count > 0 ? ExitCodes.ConditionNotMet : ExitCodes.Success;
    }

    private async IAsyncEnumerable<ScanStep> FindAsync(Invocation run, IStateSource source)
    {
        var id = run.ValueOf(_id);
        var filter = new WorkflowFilter
        {
            AppId = run.ValueOf(_app),
            Namespace = run.ValueOf(_namespace),
            IdPrefix = id ?? "",
            IsWholeId = id is not null,
        };
        var steps = new WorkflowScanner(source).ScanAsync(filter, after: "", run.Stopping);
        if (id is not null)
        {
            var found = await steps.Where(static step => step.ExaminedCount > 0).ToListAsync(run.Stopping);
            _ = WorkflowsCommand.SingleOrNull([.. found.SelectMany(static step => step.Matches.Select(it => it.Id).Concat(step.Purged))])
                ?? throw WorkflowsCommand.NotFound(id);
            steps = found.ToAsyncEnumerable();
        }

        await foreach (var step in steps)
        {
            yield return step;
        }
    }

    private string DescribeSelection(Invocation run)
    {
        string?[] words =
        [
            run.ValueOf(_id) is null ? "every" : "the",
            run.ValueOf(_status) ?? (run.ValueOf(_tooLarge) ? "ended or too large" : "ended"),
            "instance",
            run.ValueOf(_id) is { } id ? KeyText.Format(id) : null,
            run.ValueOf(_app) is { } app ? $"of {KeyText.Format(app)}" : "of any application",
            run.ValueOf(_namespace) is { } ns ? $"in the namespace {KeyText.Format(ns)}" : null,
            run.ValueOf(_olderThan) is { } age ? $"whose last event is at least {WorkflowWording.Of(age)} old" : null,
        ];
        return string.Join(' ', words.OfType<string>());
    }
}
