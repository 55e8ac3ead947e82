using System.CommandLine;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.LocalCluster.Keys;
using DaprDynamo.LocalCluster.Output;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>The <c>get</c> command: prints a key's values.</summary>
internal static class GetCommand
{
    internal static Command Create(CommandSet set)
    {
        var key = KeyArguments.CreateKeyArgument();
        var text = new Option<bool>("--text") { Description = "Print a string value without quotation marks." };
        var strong = new Option<bool>("--strong") { Description = "Use a linearizable read. Needs a majority of the key's replicas." };
        var quorum = KeyArguments.CreateQuorumOption();
        var command = new Command("get", "Prints the value of a key.") { key, text, strong, quorum };
        command.RejectTogether(text, set.Json, "--text applies only without --json. Use one of them.");
        return set.ConfigureKeyApiCommand(command, isMutating: false, async run =>
        {
            using var cluster = await run.ConnectAsync();
            var consistency = run.ValueOf(strong) ? ReadConsistency.Strong : ReadConsistency.Eventual;
            var current = await cluster.Keys.GetAsync<JsonElement>(run.ValueOf(key), consistency, run.ValueOf(quorum), run.Stopping);
            return await PrintAsync(run, run.ValueOf(key), current, run.ValueOf(text));
        });
    }

    private static async Task<int> PrintAsync(Invocation run, string key, Versioned<JsonElement> current, bool isText)
    {
        if (run.IsJson)
        {
            await run.Terminal.Out.WriteLineAsync(JsonOutput.ToSingleLineJson(KeyState.Of(key, current)));
        }
        else
        {
            foreach (var value in current.Siblings)
            {
                await run.Terminal.Out.WriteLineAsync(ValueText.Format(value, isText, run.Terminal.IsStdoutTerminal));
            }
        }

        if (!current.Exists)
        {
            await run.Terminal.WriteMessageAsync($"{KeyText.Format(key)} has no value.");
            return ExitCodes.NotFound;
        }

        if (current.HasConflict)
        {
            await run.Terminal.WriteMessageAsync(
                $"{KeyText.Format(key)} has {current.Siblings.Count} concurrent values. "
                + $"To replace them, use 'put' with --if-match {ETagText.FormatUnquoted(current.ETag)}.");
        }

        return ExitCodes.Success;
    }
}
