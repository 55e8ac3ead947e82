using System.CommandLine;
using System.Text.Json;
using DaprDynamo.Backup.Edits;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Text;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>delete</c> command: deletes one key, or the keys with a prefix or in a range.</summary>
internal static class DeleteCommand
{
    private const string HelpFooter =
        """
        Each key's delete is linearizable, so no concurrent transaction can override it. It is unconditional instead, and prints a warning,
        with --clock or --quorum, or if the key has no majority. A delete with --if-match is always linearizable. With --quorum, --prefix
        takes about half the time.
        """;

    internal static Command Create(CommandSet set)
    {
        var key = KeyArguments.CreateKeyArgument();
        key.Arity = ArgumentArity.ZeroOrOne;
        var match = KeyArguments.CreateIfMatchOption("Delete only if the key's ETag matches (see 'get --json').");
        var clock = KeyArguments.CreateVectorClockOption("Deletes only the values that 'get' returned.");
        var quorum = KeyArguments.CreateQuorumOption();
        var prefix = TransferArguments.CreatePrefixOption("Delete all keys with this prefix. Asks for confirmation first.");
        var dryRun = new Option<bool>("--dry-run") { Description = "Report what would be deleted, and change nothing." };
        var command = new CommandWithHelpFooter("delete", "Deletes a key, or all keys with a prefix.", HelpFooter)
        {
            key, match, clock, quorum, prefix, dryRun, set.Yes,
        };
        var bounds = new RangeOptions();
        bounds.AddTo(command);
        command.RejectIf(result => result.WasSpecified(key) == result.WasSpecified(prefix), "Specify either a key or --prefix.");
        command.RejectTogether(key, bounds.Start, "--start applies only to --prefix, not to a single key.");
        command.RejectTogether(key, bounds.End, "--end applies only to --prefix, not to a single key.");
        command.RejectTogether(match, clock, "Use either --if-match or --clock.");
        foreach (var option in new Option[] { match, clock })
        {
            command.RejectTogether(prefix, option, $"{option.Name} applies only to a single key ('delete KEY'), not to --prefix.");
        }

        // Reject --dry-run with --clock. A vector clock is opaque to the tool, so it cannot predict which values the delete would remove.
        command.RejectTogether(dryRun, clock, "--dry-run does not support --clock. It applies to a key, --if-match and --prefix.");
        return set.ConfigureKeyApiCommand(command, isMutating: true, async run =>
        {
            await using var cluster = await run.ConnectAsync();
            if (run.ValueOf(prefix) is { } common)
            {
                var range = bounds.Read(run, common);
                return await DeleteAllAsync(run, cluster, range, run.ValueOf(quorum), run.ValueOf(dryRun));
            }

            return run.ValueOf(dryRun)
                ? await PreviewAsync(run, cluster, run.ValueOf(key), run.ValueOf(match), run.ValueOf(quorum))
                : await DeleteAsync(run, cluster, run.ValueOf(key), run.ValueOf(match), run.ValueOf(clock)?.Trim(), run.ValueOf(quorum));
        });
    }

    private static async Task<int> DeleteAsync(
        Invocation run, ClusterClients cluster, string key, string? match, string? clock, int? quorum)
    {
        var isDeleted = match is null
            ? await run.Terminal.RunWritesAsync(cluster.Keys, writes => writes.DeleteAsync(key, clock, quorum, run.Stopping))
            : await cluster.Keys.TryDeleteAsync(key, match, quorum, run.Stopping);
        await run.PrintAsync(new { key, deleted = isDeleted });
        if (isDeleted && !run.IsJson)
        {
            await run.Terminal.WriteMessageAsync($"Deleted {KeyText.Format(key)}.");
        }

        return isDeleted ? ExitCodes.Success : await ReportNoMatchAsync(run, key, match, "Nothing was deleted");
    }

    /// <summary>Reads the key, and returns the exit code that the delete would have.</summary>
    private static async Task<int> PreviewAsync(Invocation run, ClusterClients cluster, string key, string? match, int? quorum)
    {
        var consistency = match is null ? ReadConsistency.Eventual : ReadConsistency.Strong;
        var current = await cluster.Keys.GetAsync<JsonElement>(key, consistency, quorum, run.Stopping);
        var wouldDelete = current.Exists && ETagText.Matches(match ?? ETagText.Any, current.ETag);
        var siblings = current.HasConflict ? $" and its {current.Siblings.Count} concurrent values" : "";
        string[] lines = wouldDelete ? [$"Would delete {KeyText.Format(key)}{siblings}."] : [];
        await run.PrintAsync(new { key, deleted = false, wouldDelete }, lines);
        return wouldDelete ? ExitCodes.Success : await ReportNoMatchAsync(run, key, match, "Nothing would be deleted");
    }

    private static async Task<int> ReportNoMatchAsync(Invocation run, string key, string? match, string outcome)
    {
        if (match is null)
        {
            await run.Terminal.WriteMessageAsync($"{KeyText.Format(key)} has no value.");
            return ExitCodes.NotFound;
        }

        await run.Terminal.WriteMessageAsync($"{outcome}: the ETag of {KeyText.Format(key)} does not match, or the key has no value.");
        return ExitCodes.ConditionNotMet;
    }

    private static async Task<int> DeleteAllAsync(Invocation run, ClusterClients cluster, KeyRange range, int? quorum, bool isDryRun)
    {
        if (isDryRun || !run.IsConfirmed)
        {
            var found = await new OperatorWrites(cluster.Keys).CountAllAsync(range, quorum, run.Stopping);
            var matches = CountText.OfKeys(found) + RangeOptions.Describe(range);
            if (isDryRun || found == 0)
            {
                await run.PrintAsync(new { range.Prefix, range.Start, range.End, count = found, deleted = false }, $"{matches}.");
                return ExitCodes.Success;
            }

            await run.ConfirmAsync(cluster, $"Delete {matches}?");
        }

        var count = await run.Terminal.RunWritesAsync(
            cluster.Keys,
            writes => run.Terminal.ShowProgressAsync("Deleting", _ => writes.DeleteAllAsync(range, quorum, null, run.Stopping)));
        await run.PrintAsync(new { range.Prefix, range.Start, range.End, count, deleted = true }, $"{CountText.OfKeys(count)} deleted.");
        return ExitCodes.Success;
    }
}
