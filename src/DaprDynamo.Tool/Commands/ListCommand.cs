using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Client.Keys;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;
using Spectre.Console;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>list</c> command: prints keys in sorted order, optionally with their values or grouped into folders.</summary>
internal static class ListCommand
{
    internal static Command Create(CommandSet set)
    {
        var prefix = KeyArguments.CreatePrefixArgument();
        var after = new Option<string>("--after")
        {
            Description = "Continue after this key, in the order of the list.",
            DefaultValueFactory = _ => "",
            HelpName = "key",
            CustomParser = KeyArguments.ParseKey,
        };
        var limit = new Option<int?>("--limit") { Description = "Maximum number of keys and folders. Default: no limit." }.InRange(1);
        var values = new Option<bool>("--values") { Description = "Also print the values." };
        var delimiter = KeyArguments.CreateKeyOption(
            "--delimiter", "text", "Group keys into folders whose names end with this text, such as / or '||'.");
        var reverse = new Option<bool>("--reverse") { Description = "List in descending order. --start remains the lower bound." };
        var filter = KeyArguments.CreateFilterOption();
        var count = new Option<bool>("--count") { Description = "Print only the number of keys." };
        var bounds = new RangeOptions();
        var command = new Command("list", "Lists keys in sorted order.")
        {
            prefix, after, limit, values, delimiter, reverse, filter, count,
        };
        bounds.AddTo(command);
        command.RejectTogether(delimiter, values, "--delimiter cannot be combined with --values, because folders have no values.");
        command.RejectTogether(delimiter, reverse, "--delimiter cannot be combined with --reverse.");
        foreach (var other in new Option[] { limit, values, delimiter })
        {
            command.RejectTogether(count, other, $"--count cannot be combined with {other.Name}.");
        }

        return set.ConfigureKeyApiCommand(command, isMutating: false, async run =>
        {
            await using var cluster = await run.ConnectAsync();
            var range = bounds.Read(run, run.ValueOf(prefix));
            var options = new ListOptions
            {
                After = run.ValueOf(after),
                Limit = run.ValueOf(limit),
                IsReversed = run.ValueOf(reverse),
                Filter = run.ValueOf(filter),
            };
            if (run.ValueOf(count))
            {
                var total = await cluster.Keys.CountAsync(range, options, run.Stopping);
                await run.PrintAsync(new { count = total }, total.ToString(CultureInfo.InvariantCulture));
            }
            else if (run.ValueOf(delimiter) is { } separator)
            {
                var entries = new RangeReader(cluster.Keys.KeyConnection, range, options).ReadFolderAsync(separator, run.Stopping);
                await PrintAsync(run, entries, static entry => [KeyText.Format(entry.Name)]);
            }
            else if (run.ValueOf(values))
            {
                var entries = cluster.Keys.ListRangeAsync<JsonElement>(range, options, run.Stopping);
                await PrintAsync(run, entries.Select(static entry => KeyOutput.Of(entry.Key, entry.Value)), Describe);
            }
            else
            {
                await PrintAsync(run, cluster.Keys.ListRangeAsync(range, options, run.Stopping), static key => [KeyText.Format(key)]);
            }

            return ExitCodes.Success;
        });
    }

    private static IEnumerable<string> Describe(KeyOutput entry) =>
        entry.Values.Select(value => $"{KeyText.Format(entry.Key)}\t{PlainText.EscapeControlCharacters(value.GetRawText())}");

    private static async Task PrintAsync<T>(Invocation run, IAsyncEnumerable<T> entries, Func<T, IEnumerable<string>> describe)
    {
        if (run.IsJson)
        {
            await PrintArrayAsync(run, entries);
            return;
        }

        await foreach (var line in entries.SelectMany(describe))
        {
            await run.Terminal.Out.WriteLineAsync(line);
        }
    }

    /// <summary>Prints the entries as a JSON array while they arrive, because all of them together may not fit in memory.</summary>
    internal static async Task PrintArrayAsync<T>(Invocation run, IAsyncEnumerable<T> entries)
    {
        var separator = "[";
        await foreach (var entry in entries)
        {
            await run.Terminal.Out.WriteAsync(separator + JsonOutput.ToSingleLineJson(entry));
            separator = ",\n";
        }

        await run.Terminal.Out.WriteLineAsync(separator == "[" ? "[]" : "]");
    }
}
