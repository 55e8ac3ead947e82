using DaprDynamo.Cluster.Messages.Wire;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Recovery;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Messages;

/// <summary>The response to a <see cref="PeerRequest"/>.</summary>
public closed record PeerResponse
{
    /// <summary>Encodes the response for the wire.</summary>
    public EncodedMessage Encode() => FieldCodec.Write(this, Fields);

    /// <summary>Decodes a response.</summary>
    /// <param name="bytes">The encoded response. The result may refer to this memory, so the caller must not reuse it.</param>
    /// <exception cref="InvalidDataException">
    /// The bytes are malformed, or contain a kind of response that this release does not know.
    /// </exception>
    public static PeerResponse Decode(ReadOnlyMemory<byte> bytes) => FieldCodec.Read<PeerResponse>(bytes, Fields);

    /// <summary>Defines the wire format of every kind of response; see <see cref="FieldCodec"/>.</summary>
    private static PeerResponse Fields(ref FieldCodec f, PeerResponse? m) => Fields(ref f, m, mayBeBundle: true);

    private static PeerResponse BundleItemFields(ref FieldCodec f, PeerResponse? m) => Fields(ref f, m, mayBeBundle: false);

    private static PeerResponse Fields(ref FieldCodec f, PeerResponse? m, bool mayBeBundle)
    {
        // The flag follows the variant, because a ReplicaRead's field holds nothing but the record.
        var response = VariantFields(ref f, m, mayBeBundle);
        var hasPendingProposal = f.Flag(41, (m as ReplicaRead)?.HasPendingProposal);
        return hasPendingProposal && response is ReplicaRead read ? read with { HasPendingProposal = true } : response;
    }

    private static PeerResponse VariantFields(ref FieldCodec f, PeerResponse? m, bool mayBeBundle) =>
        VariantField(ref f, 1, m as ReplicaRead, (ref f, m) => new(CoreTypeCodecs.Record(ref f, m?.Versions)))
        ?? VariantField(ref f, 2, m as ReplicaMerged, (ref f, m) => ReplicaMerged.Instance)
        ?? VariantField(ref f, 3, m as OperationCoordinated, (ref f, m) => new(AttemptResultFields.Result(ref f, m?.Result)))
        ?? VariantField(ref f, 4, m as PeerFailure, (ref f, m) =>
            new(f.EnumValue(1, m?.Kind), f.Text(2, m?.Detail))
            {
                IsCorrupt = f.Flag(3, m?.IsCorrupt),
                IsRegisterCorrupt = f.Flag(4, m?.IsRegisterCorrupt),
                NeedsClaim = f.Flag(5, m?.NeedsClaim),
                IsFromDuplicate = f.Flag(6, m?.IsFromDuplicate),
            })
        ?? VariantField(ref f, 5, m as Pong, PongFields)
        ?? VariantField(ref f, 6, m as RootsCompared, (ref f, m) =>
            new(f.List(1, m?.Different, PartitionLeavesFields), f.PackedIntegers(2, m?.NotReady)))
        ?? VariantField(ref f, 7, m as KeysCompared, (ref f, m) =>
            new(f.List(1, m?.Different, CoreTypeCodecs.Key), f.OptionalKey(2, m?.ComparedUpTo)))
        ?? VariantField(ref f, 8, m as TombstonesConfirmed, (ref f, m) => new(f.PackedIntegers(1, m?.Verdicts))
        {
            PromisedBallotUpperBound = f.Number(2, m?.PromisedBallotUpperBound),
        })
        ?? VariantField(ref f, 9, m as TombstonesReaped, (ref f, m) => TombstonesReaped.Instance)
        ?? VariantField(ref f, 10, m as MembersSynced, (ref f, m) =>
            new(
                f.Text(1, m?.ClusterId),
                f.PerMemberList(3, m?.Records, CoreTypeCodecs.Member, one => one.NodeId),
                f.List(4, m?.Wanted, CoreTypeCodecs.Text)))
        ?? VariantField(ref f, 11, m as ChangePrepared, (ref f, m) => new(f.OptionalText(1, m?.Reason)))
        ?? VariantField(ref f, 12, m as RecordsPulled, (ref f, m) =>
            new(IsLastPage: f.Flag(1, m?.IsLastPage), Records: PackedRecords.Fields(ref f, m?.Records))
            {
                MayLackRecords = f.Flag(4, m?.MayLackRecords),
                Registers = f.List(5, m?.Registers, KeyedRegisterFields),
                HighestDroppedBallotNumber = f.Number(6, m?.HighestDroppedBallotNumber),
                HasReceipts = f.Flag(7, m?.HasReceipts),
            })
        ?? VariantField(ref f, 13, m as KeysListed, (ref f, m) =>
            new(f.List(1, m?.Keys, ListedKeyFields), f.OptionalKey(2, m?.ScannedUpTo))
            {
                PendingKeys = f.List(3, m?.PendingKeys, ListedKeyFields),
                IsIndexed = f.Flag(4, m?.IsIndexed),
            })
        ?? VariantField(ref f, 15, m as ClusterNotFound, (ref f, m) =>
            new(UnjoinedNode.Field(ref f, 1, m?.Self), f.List(2, m?.Others, UnjoinedNode.Fields), f.OptionalText(3, m?.Reason)))
        ?? VariantField(ref f, 16, m as AcceptorResponse, AcceptorResponseFields)
        ?? (mayBeBundle ? VariantField(ref f, 18, m as ResponseBundle, BundleFields) : null)
        ?? VariantField(ref f, 21, m as ChangesRead, (ref f, m) =>
            new(f.Fixed64(1, m?.FeedId), f.Number(2, m?.LastScannedEntry), f.Bytes(3, m?.Changes))
            {
                WasLogTruncated = f.Flag(4, m?.WasLogTruncated),
                HasMore = f.Flag(5, m?.HasMore),
                UptimeMs = f.Number(6, m?.UptimeMs),
            })
        ?? VariantField(ref f, 22, m as ReceiptsPulled, (ref f, m) =>
            new(f.List(1, m?.Receipts, PositionedReceiptFields), f.Flag(2, m?.IsLastPage)))
        ?? VariantField(ref f, 23, m as HintsCounted, (ref f, m) =>
            new(f.Number(1, m?.Count)) { LostRecords = f.Number(2, m?.LostRecords), Transactions = f.Number(3, m?.Transactions) })
        ?? VariantField(ref f, 36, m as WritesPaused, (ref f, m) => new(f.Fixed64(1, m?.ProcessRunId), f.Number(2, m?.Mark)))
        ?? VariantField(ref f, 37, m as WritesResumed, (ref f, m) => new())
        ?? VariantField(ref f, 38, m as ProblemsRead, (ref f, m) => new(f.Bytes(1, m?.Problems)))
        ?? VariantField(ref f, 39, m as ClaimChecked, (ref f, m) =>
            new(Rival: f.LengthDelimitedField(1, m?.Rival, ClaimMember.ProcessFields)))
        ?? VariantField(ref f, 40, m as RecordTooLarge, (ref f, m) => new(f.Number(1, m?.SizeBytes)))
        ?? VariantField(ref f, 41, m as IndexesSynced, (ref f, m) =>
            new(f.List(1, m?.Changes, CoreTypeCodecs.IndexChange), f.List(2, m?.Complete, CoreTypeCodecs.Index)))
        ?? throw new InvalidDataException("Unknown response from a peer.");

    private static PeerResponse? VariantField<T>(ref FieldCodec f, int number, T? m, FieldLayout<T> fields)
        where T : PeerResponse => f.LengthDelimitedField(number, m, fields);

    private static ResponseBundle BundleFields(ref FieldCodec f, ResponseBundle? m)
    {
        var responses = f.List(1, m?.Responses, BundleItemFields);
        var omittedIndexes = f.PackedIntegers(2, m?.OmittedIndexes);
        return m ?? new(responses, omittedIndexes);
    }

    private static AcceptorResponse AcceptorResponseFields(ref FieldCodec f, AcceptorResponse? m)
    {
        var isGranted = f.Flag(1, m?.IsGranted);
        var promised = CoreTypeCodecs.Ballot(ref f, 2, m?.Promised);
        var versions = f.Record(3, m?.Versions);
        var register = f.Register(4, m?.Register);
        var hasCompleteCopy = f.Flag(5, m?.HasCompletePartitionCopy);
        var receipts = f.List(6, m?.Receipts, CoreTypeCodecs.Receipt);
        var hasReceipts = f.Flag(7, m?.HasReceipts);
        var tracksProposals = f.Flag(8, m?.TracksPendingProposals);
        var votedId = new ProposalId(CoreTypeCodecs.Ballot(ref f, 9, m?.LastPeerVote.Id.Ballot), f.Number(10, m?.LastPeerVote.Id.Step));
        var peerCount = f.Number(11, m?.LastPeerVote.PeerCount);
        return m ?? new(isGranted, promised)
        {
            Versions = versions,
            Register = register,
            HasCompletePartitionCopy = hasCompleteCopy,
            Receipts = receipts,
            HasReceipts = hasReceipts,
            TracksPendingProposals = tracksProposals,
            LastPeerVote = new(votedId, peerCount),
        };
    }

    internal static KeyValuePair<ulong, Receipt> PositionedReceiptFields(ref FieldCodec f, KeyValuePair<ulong, Receipt> m) =>
        new(f.Fixed64(1, m.Key), f.LengthDelimitedField(2, m.Value, CoreTypeCodecs.Receipt));

    internal static KeyValuePair<Key, Register> KeyedRegisterFields(ref FieldCodec f, KeyValuePair<Key, Register> m) =>
        new(f.Key(1, m.Key), f.Register(2, m.Value));

    private static Pong PongFields(ref FieldCodec f, Pong? m)
    {
        var pong = new Pong(f.PeerClockReading(1, m?.Clock), MemberStatusFields(ref f, m?.Status))
        {
            WallClockUnixMs = f.Number(14, m?.WallClockUnixMs),
            Health = f.LengthDelimitedField(15, m?.Health, NodeHealthFields) ?? NodeHealth.NotReady,
            Remembered = f.LengthDelimitedField(20, m?.Remembered, CoreTypeCodecs.Remembered) ?? RememberedWatermarks.None,
            StorageGeneration = f.Fixed64(21, m?.StorageGeneration),
            HasUnsettledWrites = f.Flag(22, m?.HasUnsettledWrites),
            UrgentWatermark = f.Number(23, m?.UrgentWatermark),
            DiskHistoryId = f.Fixed64(24, m?.DiskHistoryId),
            MayBeRolledBack = f.Flag(25, m?.MayBeRolledBack),
            BlocksRequesterRecords = f.Flag(26, m?.BlocksRequesterRecords),
            ReleaseNumber = f.Number(27, m?.ReleaseNumber),
            HoldsUpgrade = f.Flag(28, m?.HoldsUpgrade),
            HighestDroppedBallotNumber = f.Number(40, m?.HighestDroppedBallotNumber),
        };
        var ringDigest = f.Fixed64(41, m?.Status.RingDigest);
        var bulletin = f.LengthDelimitedField(42, m?.Bulletin, BulletinFields);
        var padding = f.Padding(43, m?.PaddingSizeBytes);
        var startOrderTimeMs = f.Number(44, m?.StartOrderTimeMs);
        var indexDigest = f.Fixed64(45, m?.IndexDigest);
        return m ?? pong with
        {
            Status = pong.Status with { RingDigest = ringDigest },
            Bulletin = bulletin,
            PaddingSizeBytes = padding,
            StartOrderTimeMs = startOrderTimeMs,
            IndexDigest = indexDigest,
        };
    }

    private static NodeBulletin BulletinFields(ref FieldCodec f, NodeBulletin? m) => new(
        f.LengthDelimitedField(1, m?.LastBackup, ReportedBackupFields),
        f.Flag(2, m?.IsLowOnSpace),
        f.Number(3, m?.Requests),
        f.Number(4, m?.Failures),
        f.Number(5, m?.Rejections))
    {
        // An absent field reads as 0, which must not mean an empty disk.
        DiskUsedPercent = f.Number(6, m?.DiskUsedPercent + 1) is > 0 and var encoded ? encoded - 1 : null,
        Space = f.LengthDelimitedField(7, m?.Space, StoreSpaceFields),
    };

    private static StoreSpace StoreSpaceFields(ref FieldCodec f, StoreSpace? m) =>
        new(f.Number(1, m?.DataBytes), f.Number(2, m?.AvailableBytes));

    private static ReportedBackup ReportedBackupFields(ref FieldCodec f, ReportedBackup? m) =>
        new(f.Number(1, m?.StartedAtMs), f.Number(2, m?.Sequence), f.Number(3, m?.IntervalSeconds));

    // These share their numbers with the other fields of a Pong, which begin at 14, so a new one belongs at the end of PongFields.
    // Field 11 is retired: it repeated a watermark of Pong.Remembered.
    private static MemberStatus MemberStatusFields(ref FieldCodec f, MemberStatus? m) => new(
        ViewDigest: f.Fixed64(2, m?.ViewDigest),
        OldestActiveEpoch: f.Number(3, m?.OldestActiveEpoch),
        LastTransferredRingEpoch: f.Number(4, m?.LastTransferredRingEpoch),
        Transfer: new(
            f.Number(5, m?.Transfer.PartitionsDone),
            f.Number(6, m?.Transfer.PartitionsTotal),
            f.Number(7, m?.Transfer.SizeBytesDone),
            f.Fixed64(8, m?.Transfer.BytesPerSecond)),
        PersistedEpoch: f.Number(9, m?.PersistedEpoch))
    {
        DiskWatermark = f.Number(10, m?.DiskWatermark),
        IncompletePartitionCount = f.Number(12, m?.IncompletePartitionCount),
        PreviousOwnersToCopyFrom = f.List(13, m?.PreviousOwnersToCopyFrom, CoreTypeCodecs.Text),
    };

    private static NodeHealth NodeHealthFields(ref FieldCodec f, NodeHealth? m) => new(
        f.EnumValue(1, m?.Disk),
        f.Flag(2, m?.IsReady),
        f.Flag(3, m?.IsCatchingUp),
        f.Flag(4, m?.IsRefilling),
        f.Flag(5, m?.HasHintsForSender))
    {
        SuspectIds = f.List(6, m?.SuspectIds, CoreTypeCodecs.Text),
        RingChangeWaitReason = f.OptionalText(12, m?.RingChangeWaitReason),
        IsDiskSlow = f.Flag(13, m?.IsDiskSlow),
        HasBrokenLink = f.Flag(14, m?.HasBrokenLink),
        IsLeaveRequested = f.Flag(15, m?.IsLeaveRequested),
    };

    private static PartitionLeaves PartitionLeavesFields(ref FieldCodec f, PartitionLeaves m) =>
        new PartitionLeaves(f.Number(1, m.Partition), f.Hashes(2, m.Leaves)) is { Leaves.Length: HashTree.LeafCount } tree
            ? tree
            : throw new InvalidDataException("A peer sent a malformed Merkle tree.");

    private static ListedKey ListedKeyFields(ref FieldCodec f, ListedKey m) =>
        new(f.Key(1, m.Key), f.Number(2, m.SiblingCount), f.Number(3, m.SizeBytes), f.SignedNumber(4, m.ChangedAtMs))
        {
            ExpiresAtMs = f.Number(5, m.ExpiresAtMs),
        };
}
