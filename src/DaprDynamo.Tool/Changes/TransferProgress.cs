using System.Globalization;
using DaprDynamo.Backup.Text;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Tool.Changes;

/// <summary>Formats the progress of a membership change as one line.</summary>
internal static class TransferProgress
{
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
            ? $" of {SizeText.Of(transfers.Sum(transfer => transfer.SizeBytesTotal!.Value))}"
            : "";
        var left = transfers.Max(transfer => transfer.SecondsLeft) is { } seconds
            ? string.Create(CultureInfo.InvariantCulture, $", {Math.Ceiling(seconds):0} s left")
            : "";
        var sizeDone = SizeText.Of(transfers.Sum(transfer => transfer.SizeBytesDone));
        return $"{what}: {done} of {total} partitions copied, {sizeDone}{sizeTotal}{left}.";
    }
}
