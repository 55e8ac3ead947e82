using System.CommandLine;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.DaprState.Values;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>get</c> command: prints a key's values.</summary>
internal static class GetCommand
{
    internal static Command Create(CommandSet set)
    {
        var key = KeyArguments.CreateKeyArgument();
        var text = new Option<bool>("--text") { Description = "Print a string value without quotation marks." };
        var strong = new Option<bool>("--strong") { Description = "Use a linearizable read. Needs a majority of the key's replicas." };
        var quorum = KeyArguments.CreateQuorumOption();
        var decode = KeyArguments.CreateDecodeOption("Do not write the result back.");
        var command = new Command("get", "Prints the value of a key.") { key, text, decode, strong, quorum };
        command.RejectTogether(text, set.Json, "--text applies only without --json. Use one of them.");
        return set.ConfigureKeyApiCommand(command, isMutating: false, async run =>
        {
            await using var cluster = await run.ConnectAsync();
            var consistency = run.ValueOf(strong) ? ReadConsistency.Strong : ReadConsistency.Eventual;
            var current = await cluster.Keys.GetAsync<JsonElement>(run.ValueOf(key), consistency, run.ValueOf(quorum), run.Stopping);
            var shown = run.ValueOf(decode) ? Decode(run.ValueOf(key), current) : current;
            return await PrintAsync(run, run.ValueOf(key), shown, run.ValueOf(text));
        });
    }

    private static Versioned<JsonElement> Decode(string key, Versioned<JsonElement> current)
    {
        var decoded = current.Siblings.Select(value => StateDecoder.Decode(key, new RawJson(CompactJson.Of(value))));
        return current with { Siblings = [.. decoded.Select(json => JsonElement.Parse(json.Utf8.Span, ApiJson.DocumentOptions))] };
    }

    private static async Task<int> PrintAsync(Invocation run, string key, Versioned<JsonElement> current, bool isText)
    {
        if (run.IsJson)
        {
            await run.Terminal.Out.WriteLineAsync(JsonOutput.ToSingleLineJson(KeyOutput.Of(key, current)));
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
