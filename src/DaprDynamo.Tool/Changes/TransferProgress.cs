using System.Globalization;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Tool.Changes;

/// <summary>Formats the progress of a membership change as one line.</summary>
internal static class TransferProgress
{
    private const double BytesPerKiB = 1024;

    /// <summary>
    /// Returns a progress line for a ring change: the totals of its partition transfers or, if no transfer is running, what the ring change
    /// is waiting for.
    /// </summary>
    /// <param name="what">The start of the line, such as "node-4 is joining".</param>
    /// <param name="waitsFor">A sentence that says what the ring change is waiting for; null if it is not waiting.</param>
    /// <param name="copying">The transfers of all members. The receiving node reports a transfer, so a leaving node reports none.</param>
    internal static string Describe(string what, string? waitsFor, IEnumerable<TransferResponse?> copying)
    {
        var transfers = copying.OfType<TransferResponse>().ToList();
        var done = transfers.Sum(transfer => transfer.PartitionsDone);
        var total = transfers.Sum(transfer => transfer.PartitionsTotal);
        if (done == total)
        {
            return $"{what}. {waitsFor}".TrimEnd();
        }

        var sizeTotal = transfers.TrueForAll(transfer => transfer.SizeBytesTotal is not null)
            ? $" of {FormatSize(transfers.Sum(transfer => transfer.SizeBytesTotal!.Value))}"
            : "";
        var left = transfers.Max(transfer => transfer.SecondsLeft) is { } seconds
            ? string.Create(CultureInfo.InvariantCulture, $", {Math.Ceiling(seconds):0} s left")
            : "";
        return $"{what}: {done} of {total} partitions copied, {FormatSize(transfers.Sum(transfer => transfer.SizeBytesDone))}{sizeTotal}{left}.";
    }

    private static string FormatSize(long bytes) => bytes switch
    {
        < 1024 => string.Create(CultureInfo.InvariantCulture, $"{bytes} bytes"),
        < 1024 * 1024 => string.Create(CultureInfo.InvariantCulture, $"{bytes / BytesPerKiB:0.0} KiB"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{bytes / BytesPerKiB / BytesPerKiB:0.0} MiB"),
    };
}
