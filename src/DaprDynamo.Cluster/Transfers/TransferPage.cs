using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Transfers;

/// <summary>
/// One page of a partition's state. Records and registers come first, by key. Receipts follow in pages of their own, because they outlive
/// their keys, and so that they include the receipts of every commit that the earlier pages contain.
/// </summary>
/// <param name="States">The page's content.</param>
/// <param name="Next">The request for the next page; null after the last one.</param>
/// <param name="IsIncomplete">Whether the source's copy may lack writes.</param>
internal sealed record TransferPage(KeyStates States, PeerRequest? Next, bool IsIncomplete)
{
    internal bool IsEmpty => States is { Records.IsEmpty: true, Registers.IsEmpty: true, Receipts.IsEmpty: true };

    internal static PeerRequest FirstRequest(int partition, Key? after = null) => new PullRecords(partition, after) { SkipsCorrupt = true };

    /// <summary>Estimates the size of a record on the wire, in bytes.</summary>
    internal static long SizeBytesOf(Key key, DottedVersionVectorSet versions) =>
        key.Utf8.Length + versions.ValuesSizeBytes + (32L * (versions.Siblings.Length + versions.Context.Ranges.Length));

    /// <summary>Estimates the size of a register on the wire, in bytes.</summary>
    internal static long SizeBytesOf(Key key, Register register) =>
        SizeBytesOf(key, register.Accepted?.NewRecord ?? DottedVersionVectorSet.Empty) + (register.Accepted?.Role?.SizeBytes ?? 0)
        + (16L * (4 + register.Receipts.Length + (register.Accepted?.Receipts.Length ?? 0)));

    /// <summary>Interprets a source's response.</summary>
    /// <returns>Null if the request has failed.</returns>
    internal static TransferPage? Of(PeerRequest request, PeerResponse response) => (request, response) switch
    {
        (PullRecords pull, RecordsPulled page) => new(
            new() { Records = page.Records, Registers = page.Registers, HighestDroppedBallotNumber = page.HighestDroppedBallotNumber },
            RequestAfter(pull, page),
            page.MayLackRecords),
        (PullReceipts pull, ReceiptsPulled page) => new(new() { Receipts = page.Receipts }, RequestAfter(pull, page), IsIncomplete: false),
        _ => null,
    };

    private static PeerRequest? RequestAfter(PullRecords pull, RecordsPulled page) => page switch
    {
        { IsLastPage: false } => pull with { After = LastKeyOf(page) },
        { HasReceipts: true } => new PullReceipts(pull.Partition, AfterPosition: 0, AfterRequestId: 0),
        _ => null,
    };

    private static PullReceipts? RequestAfter(PullReceipts pull, ReceiptsPulled page) =>
        page.IsLastPage ? null : pull with { AfterPosition = page.Receipts[^1].Key, AfterRequestId = page.Receipts[^1].Value.RequestId };

    private static Key? LastKeyOf(RecordsPulled page)
    {
        var record = page.Records.LastOrDefault().Key;
        var register = page.Registers.LastOrDefault().Key;
        return record is null || (register is not null && register > record) ? register : record;
    }
}

/// <summary>The records of a <see cref="TransferPage"/>, without its Paxos state.</summary>
/// <param name="Records">The records, in the order of their keys.</param>
/// <param name="UpTo">The last key that the page covers; null if it reaches the end of the partition.</param>
/// <param name="MayLackRecords">Whether the source's copy may lack writes.</param>
/// <param name="ReadAt">A timestamp from before the page was requested.</param>
internal sealed record RecordPage(
    ImmutableArray<KeyValuePair<Key, DottedVersionVectorSet>> Records, Key? UpTo, bool MayLackRecords, long ReadAt);
