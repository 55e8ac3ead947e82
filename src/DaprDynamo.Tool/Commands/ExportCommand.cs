using System.CommandLine;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.Contracts.Text;
using DaprDynamo.DaprState.Values;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Transfers;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>export</c> command: writes keys and values as JSON Lines, a JSON array or CSV.</summary>
internal static class ExportCommand
{
    internal static Command Create(CommandSet set)
    {
        var file = new Argument<string>("file")
        {
            Description = "The file to write, or - for standard output.",
            DefaultValueFactory = _ => DataFiles.StandardStream,
            Arity = ArgumentArity.ZeroOrOne,
        };
        var prefix = TransferArguments.CreatePrefixOption("Export only the keys with this prefix.");
        var filter = KeyArguments.CreateFilterOption();
        var format = FormatArguments.CreateFormatOption("The format. Default: the file's extension, or jsonl if there is none.");
        var columns = FormatArguments.CreateColumnsOption(
            "For CSV: write a report with these properties as columns. It cannot replace keys. Default: the whole value, as JSON.");
        var plain = new Option<bool>("--plain")
        {
            Description = "For CSV that a program reads: omit the apostrophes that keep a spreadsheet from changing text such as 00123.",
        };
        var decode = KeyArguments.CreateDecodeOption("The file cannot be imported.");
        var overwrite = new Option<bool>("--overwrite") { Description = "Replace the file if it exists, once the export has finished." };
        var transfer = new TransferArguments();
        var command = new Command("export", "Writes keys and values as JSON Lines, JSON or CSV.")
        {
            file, prefix, filter, format, plain, columns, decode, overwrite, transfer.Rate, transfer.Timeout,
        };
        return set.ConfigureKeyApiCommand(command, isMutating: false, async run =>
        {
            var path = DataFiles.NormalizeOutputPath(run.ValueOf(file));
            var chosenFormat = ChooseFormat(run.ValueOf(format) ?? FormatOf(path), run.ValueOf(plain));
            var chosenColumns = run.ValueOf(columns) ?? [];
            var decodes = run.ValueOf(decode);
            if (decodes && chosenFormat.IsTable())
            {
                throw new ToolException("--decode applies only to JSON and JSON Lines, not to CSV.", ExitCodes.BadArguments);
            }

            if (FindMistake(run, path, chosenFormat, chosenColumns, run.ValueOf(overwrite)) is { } mistake)
            {
                throw new ToolException(mistake, ExitCodes.BadArguments);
            }

            await using var cluster = await run.ConnectAsync();
            var start = run.ValueOf(prefix) ?? "";
            var export = await DataFiles.WriteOutputAsync(
                run.Terminal,
                path,
                output => KeyProgress.ShowAsync(run.Terminal, "Exporting", progress => WriteAsync(output, progress), run.Stopping),
                run.Stopping);
            await PrintAsync(run, path, start, chosenFormat, export);
            return ExitCodes.Success;

            async Task<ExportResult> WriteAsync(Stream output, KeyProgress progress)
            {
                var source = new EntrySource(cluster.Keys, transfer.ToSourceOptions(run, progress) with { Prefix = start })
                {
                    ListPageAsync = (prefix, after, limit, readsAll, stopping) =>
                        cluster.Keys.ListEntriesAsync<RawJson>(prefix, after, limit, readsAll, run.ValueOf(filter) ?? "", stopping),
                };
                try
                {
                    Func<string, RawJson, RawJson>? decoder = decodes ? StateDecoder.Decode : null;
                    return await ExportWriter.WriteAsync(
                        source.ReadAsync(run.Stopping), output, chosenFormat, chosenColumns, decoder, progress.Report, run.Stopping);
                }
                catch (ExportException misfit)
                {
                    throw new ToolException(misfit.Message);
                }
            }
        });
    }

    private static DataFormat ChooseFormat(DataFormat? named, bool isPlain) => named switch
    {
        not DataFormat.Csv when !isPlain => named ?? DataFormat.JsonLines,
        null or DataFormat.Csv => isPlain ? DataFormat.Csv : DataFormat.Spreadsheet,
        _ => throw new ToolException("--plain applies only to CSV. Name a .csv file, or use --format csv.", ExitCodes.BadArguments),
    };

    /// <summary>Returns the format of a file name. An unknown extension is an error, because people.xlsx must not get JSON.</summary>
    /// <returns>Null if the name has no extension.</returns>
    private static DataFormat? FormatOf(string path) => Path.GetExtension(path) switch
    {
        "" => null,
        var extension => DataFormats.FromExtension(extension) ?? throw new ToolException(
            $"The extension '{extension}' names no format. Use .jsonl, .json or .csv, or add --format.", ExitCodes.BadArguments),
    };

    private static string? FindMistake(Invocation run, string path, DataFormat format, IReadOnlyList<string> columns, bool overwrites)
    {
        if (columns.Count > 0 && !format.IsTable())
        {
            return "--columns applies only to CSV. Name a .csv file, or add --format csv.";
        }

        // An export does not escape control characters, with which a stored value could take over the terminal.
        return path switch
        {
            DataFiles.StandardStream when run.IsJson => "--json reports on an export to a file. To export a JSON array, use --format json.",
            DataFiles.StandardStream when run.Terminal.IsStdoutTerminal =>
                "Name a file, or redirect standard output. To look at keys and values, use 'list --values'.",
            DataFiles.StandardStream when overwrites => "--overwrite applies only to a file, not to standard output.",
            _ when !overwrites && DataFiles.WouldReplaceContent(path) =>
                $"'{path}' already exists. Add --overwrite to replace it. To load it into the cluster, use 'import'.",
            _ => null,
        };
    }

    private static async Task PrintAsync(Invocation run, string path, string prefix, DataFormat format, ExportResult export)
    {
        await run.Terminal.WriteMessagesAsync(export.DescribeOversizedKeys(KeyText.Format).Select(static text => $"Warning: {text}"));

        var keys = CountText.OfKeys(export.KeyCount) + KeyText.DescribePrefix(prefix);
        if (path == DataFiles.StandardStream)
        {
            await run.Terminal.WriteMessageAsync($"Exported {keys}.");
            return;
        }

        var json = new
        {
            file = path,
            keys = export.KeyCount,
            prefix,
            format = format.ToExtension(),
            oversizedKeys = export.OversizedKeys.Select(static oversized => oversized.Key),
        };
        await run.PrintAsync(json, $"Exported {keys} to {path}.");
    }
}
