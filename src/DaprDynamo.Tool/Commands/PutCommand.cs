using System.CommandLine;
using DaprDynamo.Client;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>put</c> command: writes a key's value.</summary>
internal static class PutCommand
{
    private const string HelpFooter =
        """
        By default, 'put' uses compare-and-swap to create the key or replace its value. If another client writes the key at the same time,
        or the key has concurrent values (siblings), nothing is written and the exit code is 4. Inspect the values with 'get'. Then use
        --if-match to replace exactly those values, or --overwrite to replace all values. All forms are linearizable, except --clock.
        """;

    internal static Command Create(CommandSet set)
    {
        var key = KeyArguments.CreateKeyArgument();
        var value = new InputArguments("value", "The value as JSON, such as 5, '[\"milk\"]' or '{\"size\":2}'.");
        var text = new Option<bool>("--text") { Description = "Treat the value as plain text instead of JSON." };
        var create = new Option<bool>("--create") { Description = "Write only if the key has no value (atomic create)." };
        var match = KeyArguments.CreateIfMatchOption("Write only if the key's ETag matches (see 'get --json').");
        var overwrite = new Option<bool>("--overwrite") { Description = "Replace all existing values, including siblings." };
        var clock = KeyArguments.CreateVectorClockOption(
            "Replaces only the values that 'get' returned. Values written since the read remain as siblings.");
        var ttl = KeyArguments.CreateDurationOption(
            "--ttl", "Time to live. By default, the key keeps its current expiry, "
            + "except with --overwrite or --clock: then the new value never expires.");
        var expiresAt = KeyArguments.CreateTimeOption("--expires-at", "The time at which the value expires.");
        var noExpiry = new Option<bool>("--no-expiry") { Description = "Remove the key's expiry." };
        var quorum = KeyArguments.CreateQuorumOption();
        var command = new CommandWithHelpFooter("put", "Writes the value of a key.", HelpFooter)
        {
            key, value.Text, value.File, text, create, match, overwrite, clock, ttl, expiresAt, noExpiry, quorum,
        };
        command.RejectTogether(value.Text, value.File, "Specify either a value or --file.");
        Option[] modes = [create, match, overwrite, clock];
        Option[] expiries = [ttl, expiresAt, noExpiry];
        command.RejectIf(result => modes.Count(result.WasSpecified) > 1, "Use only one of --create, --if-match, --overwrite and --clock.");
        command.RejectIf(result => expiries.Count(result.WasSpecified) > 1, "Use only one of --ttl, --expires-at and --no-expiry.");
        return set.ConfigureKeyApiCommand(command, isMutating: true, async run =>
        {
            var input = await value.ReadAsync(run, run.ValueOf(text));
            ValueExpiry? expiry = run switch
            {
                _ when run.ValueOf(ttl) is { } duration => ValueExpiry.After(duration),
                _ when run.ValueOf(expiresAt) is { } time => ValueExpiry.At(time),
                _ when run.ValueOf(noExpiry) => ValueExpiry.Never,
                _ => null,
            };
            var write = new KeyWrite(run.ValueOf(key), ValueText.Parse(input, run.ValueOf(text)), run.ValueOf(quorum), expiry);
            await using var cluster = await run.ConnectAsync();
            var outcome = await (run switch
            {
                _ when run.ValueOf(create) => write.CreateAsync(cluster.Keys, run.Stopping),
                _ when run.ValueOf(match) is { } etag => write.ReplaceAsync(cluster.Keys, etag, run.Stopping),
                _ when run.ValueOf(overwrite) => write.OverwriteAsync(cluster.Keys, run.Stopping),
                _ when run.ValueOf(clock) is { } seen =>
                    run.Terminal.RunWritesAsync(cluster.Keys, writes => write.PutWithClockAsync(writes, seen.Trim(), run.Stopping)),
                _ => write.PutAsync(cluster.Keys, run.Stopping),
            });
            return await PrintOutcomeAsync(run, write.Key, outcome);
        });
    }

    private static async Task<int> PrintOutcomeAsync(Invocation run, string key, WriteOutcome outcome)
    {
        var shown = KeyText.Format(key);
        var (isWritten, current) = outcome;
        await run.PrintAsync(
            new { Written = isWritten, key, Values = current.Siblings, current.Clock, Etag = current.ETag, current.ExpiresAt });
        if (isWritten && !run.IsJson)
        {
            await run.Terminal.WriteMessageAsync($"Wrote {shown}.");
        }

        if (isWritten)
        {
            return ExitCodes.Success;
        }

        var reason = current switch
        {
            { HasConflict: true } found => $"{shown} has {found.Siblings.Count} concurrent values. "
                + $"Inspect them with 'get', then use --if-match {ETagText.FormatUnquoted(found.ETag)} to replace them.",
            { Exists: true } => $"the current value of {shown} is not the expected one. Inspect the value with 'get'.",
            _ => $"{shown} has no value.",
        };
        await run.Terminal.WriteMessageAsync($"Nothing was written: {reason}");
        return ExitCodes.ConditionNotMet;
    }
}
