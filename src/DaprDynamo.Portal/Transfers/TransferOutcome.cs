using DaprDynamo.Backup.Files;
using DaprDynamo.Backup.Formats;
using DaprDynamo.Backup.Transfer;
using DaprDynamo.Client;

namespace DaprDynamo.Portal.Transfers;

/// <summary>How a download or an import has ended.</summary>
/// <param name="Error">Why it did not complete, in sentences; null if it did.</param>
/// <param name="Summary">What was transferred, such as "3 keys written, 1 already existed".</param>
public sealed record TransferOutcome(string? Error, string Summary)
{
    /// <summary>What the user should know although the transfer has completed, in sentences.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>The outcome for the audit log.</summary>
    internal string AuditText => Error is null ? $"done: {Summary}" : $"{Error} ({Summary})";

    /// <summary>Returns the message of a failure that the file, the cluster, the disk or the user can cause; null for a bug.</summary>
    internal static string? DescribeFailure(Exception failure) => failure switch
    {
        OperationCanceledException => "Stopped.",
        DegradedClusterException => $"The backup could miss acknowledged writes. {failure.Message}",
        InconsistentBackupException => $"The backup could hold part of a transaction. {failure.Message} "
            + "Use 'daprdynamo backup', or choose 'Accept an inconsistent backup'.",
        ImportException or ExportException or BackupFileException or FormatException => failure.Message,
        DaprDynamoException or IOException or UnauthorizedAccessException => failure.Message,
        ArgumentException { ParamName: "prefix" } => failure.Message.Split(" (Parameter", 2)[0],
        _ => null,
    };
}
