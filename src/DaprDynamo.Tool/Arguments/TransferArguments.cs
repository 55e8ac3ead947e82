using System.CommandLine;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Text;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;
using DaprDynamo.Tool.Transfers;

namespace DaprDynamo.Tool.Arguments;

/// <summary>The options and the error handling that the commands which transfer many keys have in common.</summary>
internal sealed class TransferArguments
{
    internal Option<int?> Rate { get; } = new Option<int?>("--rate")
    {
        Description = "Maximum number of keys per second, to limit the load on the cluster. Default: no limit.",
        HelpName = "keys",
    }.InRange(1);

    internal Option<TimeSpan?> Timeout { get; } = KeyArguments.CreateDurationOption(
        "--timeout",
        $"How long to keep retrying while the cluster allows no progress. Default: {TransferOptions.DefaultRetryTimeoutSeconds} seconds.");

    internal static Argument<string> CreateBackupArgument() => new("file")
    {
        Description = "A backup: a file, an s3:// URL, or - for standard input. A folder or S3 prefix selects its newest state.",
    };

    internal static Option<DateTimeOffset?> CreateUntilOption() =>
        KeyArguments.CreateMomentOption("--until", "In a folder or S3, use the last saved moment up to this time.");

    internal static Option<string?> CreatePrefixOption(string description) =>
        new("--prefix") { Description = description, CustomParser = KeyArguments.ParseKey };

    internal static Option<bool> CreateOverwriteOption() =>
        new("--overwrite") { Description = "Replace the values of existing keys. By default, existing keys are skipped and counted." };

    internal static Option<bool> CreateDryRunOption() =>
        new("--dry-run") { Description = "Check the file and report what would be written, but change nothing." };

    /// <summary>Converts the failure of a transfer that may have written some keys, so that the message and exit code say so.</summary>
    /// <param name="failure">The failure of a request.</param>
    /// <param name="report">The totals until the failure.</param>
    /// <param name="hasHadUnknownOutcome">Whether an earlier request may have written keys that the totals do not include.</param>
    /// <param name="isDryRun">Whether the transfer writes nothing.</param>
    internal static ToolException DescribeInterruptedWrite(
        DaprDynamoException failure, WriteReport report, bool hasHadUnknownOutcome, bool isDryRun)
    {
        var (message, exitCode) = Failure.FromException(failure, isMutating: !isDryRun)!;
        var mayHaveWritten = report.Written + report.Deleted > 0 || hasHadUnknownOutcome || exitCode == ExitCodes.OutcomeUnknown;
        if (isDryRun || !mayHaveWritten)
        {
            return new ToolException(message!, exitCode);
        }

        var progress = report.Written > 0
            ? $"Stopped after writing at least {CountText.OfKeys(report.Written)}"
            : "Stopped, but some keys may have been written";

        // The exit code for an unavailable cluster promises that nothing was changed.
        return new ToolException(
            $"{progress}; repeat the command to continue. The last request failed: {message}",
            exitCode == ExitCodes.Unavailable ? ExitCodes.OutcomeUnknown : exitCode);
    }

    /// <summary>Returns the options for reading from the cluster, with the rate and the timeout of the command line.</summary>
    internal SourceOptions ToSourceOptions(Invocation run, KeyProgress? progress) => new()
    {
        MaxKeysPerSecond = run.ValueOf(Rate),
        RetryTimeout = RetryTimeoutOf(run),
        OnRetry = progress is null ? null : progress.ReportWait,
    };

    /// <summary>Returns the options for writing to the cluster, with the rate and the timeout of the command line.</summary>
    internal WriteOptions ToWriteOptions(Invocation run, KeyProgress progress) => new()
    {
        MaxKeysPerSecond = run.ValueOf(Rate),
        RetryTimeout = RetryTimeoutOf(run),
        OnRetry = progress.ReportWait,
        OnProgress = report => progress.Report(report.Processed),
    };

    private TimeSpan RetryTimeoutOf(Invocation run) =>
        run.ValueOf(Timeout) ?? TimeSpan.FromSeconds(TransferOptions.DefaultRetryTimeoutSeconds);
}
