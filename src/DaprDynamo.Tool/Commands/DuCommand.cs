using System.CommandLine;
using System.Globalization;
using DaprDynamo.Backup.Text;
using DaprDynamo.Backup.Usage;
using DaprDynamo.Contracts.Text;
using DaprDynamo.Tool.Arguments;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Transfers;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>du</c> command: prints the folders and keys that hold the most data.</summary>
internal static class DuCommand
{
    private const int MaxDepth = 16;
    private const int MaxTop = 10_000;

    internal static Command Create(CommandSet set)
    {
        var prefix = KeyArguments.CreatePrefixArgument();
        var depth = new Option<int>("--depth") { Description = "Number of levels of folders.", DefaultValueFactory = _ => 1 }
            .InRange(1, MaxDepth);
        var top = new Option<int>("--top")
        {
            Description = "Maximum number of keys, and of folders on each level.",
            DefaultValueFactory = _ => 10,
        }.InRange(1, MaxTop);
        var delimiter = KeyArguments.CreateKeyOption(
            "--delimiter", "text", "The text that ends a folder's name. Default: '||', / and any colon before a /.");
        var colons = new Option<bool>("--colons") { Description = "Also end folders at colons in --json, as the table does." };
        var command = new Command("du", "Shows the largest folders and keys, by the size of their values in one replica.")
        {
            prefix, depth, top, delimiter, colons,
        };
        command.RejectTogether(delimiter, colons, "Use either --delimiter or --colons.");
        return set.ConfigureKeyApiCommand(command, isMutating: false, async run =>
        {
            var defaults = run.IsJson && !run.ValueOf(colons) ? FolderDelimiters.WithoutColons : FolderDelimiters.Default;
            var options = new UsageOptions
            {
                Prefix = run.ValueOf(prefix),
                Delimiters = run.ValueOf(delimiter) is { } only ? FolderDelimiters.Only(only) : defaults,
                Depth = run.ValueOf(depth),
                MaxFoldersPerLevel = run.ValueOf(top),
                MaxKeys = run.ValueOf(top),
            };
            var report = await MeasureAsync(run, options);
            await run.PrintAsync(JsonOf(report, options.Prefix), Describe(report, options.Prefix));
            return ExitCodes.Success;
        });
    }

    private static async Task<UsageReport> MeasureAsync(Invocation run, UsageOptions options)
    {
        await using var cluster = await run.ConnectAsync();
        return await KeyProgress.ShowAsync(run.Terminal, "Measuring", ScanAsync, run.Stopping);

        async Task<UsageReport> ScanAsync(KeyProgress progress)
        {
            var scan = new UsageScan(cluster.Keys, options with { OnRetry = progress.ReportWait });
            await scan.RunAsync(progress.Report, run.Stopping);
            return scan.CreateReport();
        }
    }

    private static object JsonOf(UsageReport report, string prefix) => new
    {
        prefix,
        Keys = report.KeyCount,
        Bytes = report.SizeBytes,
        Folders = report.Folders.Select(static folder =>
            new { Name = folder.Path, folder.Depth, Keys = folder.KeyCount, Bytes = folder.SizeBytes }),
        OmittedFolders = report.OmittedFolderCount,
        LargestKeys = report.LargestKeys.Select(static key => new { key.Key, Bytes = key.SizeBytes }),
    };

    // Names come last and are never wrapped or cut, so that they can be copied into another command.
    private static IEnumerable<string> Describe(UsageReport report, string prefix)
    {
        yield return $"{SizeText.Of(report.SizeBytes)} in {CountText.OfKeys(report.KeyCount)}{KeyText.DescribePrefix(prefix)}.";

        // A folder includes its subfolders, so shares add up only within a level.
        foreach (var level in report.Folders.GroupBy(static folder => folder.Depth).OrderBy(static level => level.Key))
        {
            yield return "";
            yield return $"{"Size",10}  {"Share",5}  {"Keys",11}  {(level.Key == 1 ? "Folder" : $"Folder on level {level.Key}")}";
            foreach (var folder in level)
            {
                yield return FolderRow(folder.SizeBytes, folder.KeyCount, KeyText.Format(folder.Path));
            }

            if (report.TotalOutside([.. level]) is { KeyCount: > 0 } other)
            {
                yield return FolderRow(other.SizeBytes, other.KeyCount, "(other keys)");
            }
        }

        if (report.OmittedFolderCount > 0)
        {
            yield return $"Not shown: {CountText.Of(report.OmittedFolderCount, "more folder")}. Raise --top, or give a longer prefix.";
        }

        if (report.LargestKeys.Count > 0)
        {
            yield return "";
            yield return $"{"Size",10}  {"Share",5}  Key";
            foreach (var (key, sizeBytes) in report.LargestKeys)
            {
                yield return $"{SizeAndShareOf(sizeBytes)}  {KeyText.Format(key)}";
            }
        }

        string FolderRow(long sizeBytes, long keyCount, string name) =>
            string.Create(CultureInfo.InvariantCulture, $"{SizeAndShareOf(sizeBytes)}  {keyCount,11:N0}  {name}");

        string SizeAndShareOf(long sizeBytes) => $"{SizeText.Of(sizeBytes),10}  {SizeText.OfShare(sizeBytes, report.SizeBytes),5}";
    }
}
