using System.CommandLine;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Backup.Text;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Text;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Transfers;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>import</c> command: checks a whole JSON Lines, JSON or CSV file, and then writes its records as keys.</summary>
internal static class ImportCommand
{
    private const int MaxPreviewLength = 300;

    internal static Command Create(CommandSet set)
    {
        var file = new Argument<string>("file") { Description = "The file, or - for standard input." };
        var reading = new ImportArguments();
        var skipInvalid = new Option<bool>("--skip-invalid")
        {
            Description = "Import the valid records even if others are invalid. Of records with the same key, the first is imported.",
        };
        var overwrite = TransferArguments.CreateOverwriteOption();
        var dryRun = TransferArguments.CreateDryRunOption();
        var transfer = new TransferArguments();
        var command = new Command("import", "Writes the records of a JSON Lines, JSON or CSV file as keys. It is safe to repeat.") { file };
        foreach (var option in reading.All.Concat([skipInvalid, overwrite, dryRun, transfer.Rate, transfer.Timeout]))
        {
            command.Add(option);
        }

        return set.ConfigureKeyApiCommand(command, isMutating: true, async run =>
        {
            await using var input = await DataFiles.OpenInputAsync(run.Terminal, run.ValueOf(file), run.Stopping);
            await using var cluster = await run.ConnectAsync();
            await using var data = await CheckAsync(run, input, reading.ToOptions(run, run.ValueOf(file)));
            var check = data.Check;
            var isDryRun = run.ValueOf(dryRun);
            if (run.ValueOf(overwrite) && check.OverwriteRefusal is { } refusal)
            {
                throw new ToolException($"{refusal} Without --overwrite, it adds the absent keys. Nothing was imported.");
            }

            await PrintFindingsAsync(run, check);
            if (check.InvalidCount > 0 && !run.ValueOf(skipInvalid))
            {
                await PrintRefusalAsync(run, check, isDryRun);
                return ExitCodes.Failed;
            }

            var activity = isDryRun ? "Comparing" : "Importing";
            var report = await KeyProgress.ShowAsync(run.Terminal, activity, progress =>
            {
                progress.Begin(activity, check.ValidCount);
                var options = transfer.ToWriteOptions(run, progress) with { Overwrites = run.ValueOf(overwrite), IsDryRun = isDryRun };
                return WriteAsync(new EntryWriter(cluster.Keys.ExtendLimits(), options), data, isDryRun, run.Stopping);
            }, run.Stopping);
            await PrintResultAsync(run, check, report, isDryRun);
            return report.Rejected == 0 ? ExitCodes.Success : ExitCodes.Failed;
        });
    }

    private static async Task<ImportFile> CheckAsync(Invocation run, Stream input, ImportOptions options)
    {
        try
        {
            return await KeyProgress.ShowAsync(
                run.Terminal,
                "Checking the file",
                progress => ImportFile.CheckAsync(input, options, progress.Report, tagOf: null, run.Stopping),
                run.Stopping);
        }
        catch (ImportException unreadable)
        {
            throw new ToolException($"{unreadable.Message} Nothing was imported.");
        }
    }

    private static async Task<WriteReport> WriteAsync(
        EntryWriter writer, ImportFile data, bool isDryRun, CancellationToken cancellationToken)
    {
        try
        {
            return await writer.WriteAsync(data.ReadEntriesAsync(cancellationToken), cancellationToken);
        }
        catch (DaprDynamoException failure)
        {
            throw TransferArguments.DescribeInterruptedWrite(failure, writer.Report, writer.HasHadUnknownOutcome, isDryRun);
        }
        catch (Exception changed) when (changed is ImportException or IOException)
        {
            throw new ToolException($"{changed.Message} Stopped after writing {CountText.OfKeys(isDryRun ? 0 : writer.Report.Written)}.");
        }
    }

    private static async Task PrintFindingsAsync(Invocation run, ImportCheck check)
    {
        await run.Terminal.WriteMessagesAsync(check.Notes.Select(static note => $"Note: {note}"));
        await run.Terminal.WriteMessagesAsync(check.Problems.Select(static problem => problem.ToString()));
        if (check.InvalidCount > check.Problems.Count)
        {
            await run.Terminal.WriteMessageAsync($"Only the first {check.Problems.Count} of {check.InvalidCount:N0} problems are listed.");
        }
    }

    private static async Task PrintRefusalAsync(Invocation run, ImportCheck check, bool isDryRun)
    {
        var skip = check.ValidCount > 0 ? $", or add --skip-invalid to import the other {check.ValidCount:N0}" : "";
        await run.Terminal.WriteMessageAsync($"Nothing was imported, because of {CountInvalid(check)}. Correct the file{skip}.");
        await run.PrintAsync(ToJson(check, new WriteReport(), isDryRun));
    }

    private static async Task PrintResultAsync(Invocation run, ImportCheck check, WriteReport report, bool isDryRun)
    {
        await WriteReportText.WriteRejectionsAsync(run.Terminal, report);
        if (isDryRun && !run.IsJson && check.Preview.Count > 0)
        {
            await run.Terminal.Out.WriteLineAsync($"Read as {check.Description}. The first keys:");
            foreach (var entry in check.Preview)
            {
                var value = PlainText.EscapeControlCharacters(entry.Values[0].Json.ToString());
                var excerpt = TextExcerpt.Of(value, start: 0, MaxPreviewLength);
                await run.Terminal.Out.WriteLineAsync($"{KeyText.Format(entry.Key)}\t{excerpt}");
            }
        }

        var summary = WriteReportText.Summarize(report, isDryRun ? "Would import" : "Imported", isDryRun);
        var skipped = check.InvalidCount > 0 ? $" {(isDryRun ? "Would skip" : "Skipped")} {CountInvalid(check)}." : "";
        await run.PrintAsync(ToJson(check, report, isDryRun), summary + skipped);
    }

    private static string CountInvalid(ImportCheck check) => CountText.Of(check.InvalidCount, "invalid record");

    private static object ToJson(ImportCheck check, WriteReport report, bool isDryRun) => new
    {
        report.Written,
        replaced = isDryRun ? report.Replaced : (long?)null,
        report.Existing,
        report.Expired,
        report.Rejected,
        invalid = check.InvalidCount,
        dryRun = isDryRun,
        format = check.Description,
        check.Problems,
        check.Notes,
    };
}
