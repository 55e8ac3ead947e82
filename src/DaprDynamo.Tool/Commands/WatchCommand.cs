using System.CommandLine;
using System.Text.Json;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>watch</c> command: prints changes to keys as they happen.</summary>
internal static class WatchCommand
{
    internal static Command Create(CommandSet set)
    {
        var prefix = KeyArguments.CreatePrefixArgument();
        var from = new Option<string?>("--from")
        {
            Description =
                "Resume an earlier watch from a 'position' that it printed with --json. The position can be up to 10 minutes old.",
            HelpName = "position",
        }.RequirePrintableAscii("watch --json");
        var command = new Command("watch", "Prints changes to keys until you press Ctrl-C.") { prefix, from };
        return set.ConfigureKeyApiCommand(command, isMutating: false, async run =>
        {
            await using var cluster = await run.ConnectAsync();
            var position = run.ValueOf(from)?.Trim() ?? await cluster.Keys.GetWatchPositionAsync(run.Stopping);
            await run.Terminal.WriteMessageAsync("Watching. Press Ctrl-C to stop.");
            try
            {
                await foreach (var change in cluster.Keys.WatchAsync(run.ValueOf(prefix), position, run.Stopping))
                {
                    var kind = JsonNamingPolicy.CamelCase.ConvertName(change.Kind.ToString());
                    await run.PrintAsync(
                        new { change.Key, Change = kind, Etag = change.ETag, change.Position },
                        FormattableString.Invariant($"{DateTimeOffset.Now:HH:mm:ss}  {kind,-7}  {KeyText.Format(change.Key)}"));
                }
            }
            catch (OperationCanceledException) when (run.Stopping.IsCancellationRequested)
            {
                // Exit normally, because pressing Ctrl-C is the usual way to end the watch command.
            }

            return ExitCodes.Success;
        });
    }
}
