using DaprDynamo.Cluster.Messages.Wire;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Messages;

/// <summary>A request from one node to another.</summary>
public closed record PeerRequest
{
    // Decoding sets these on the request that it has just created, which saves a copy.
    private string _senderId = "";
    private ulong _senderProcessId;
    private RingStep _ring = RingStep.None;
    private string _traceParent = "";
    private int _maxRecordSizeBytes;

    /// <summary>Sets the properties that are fixed for each kind of request.</summary>
    /// <param name="readsStoredData">
    /// Whether the response reveals stored data. Such requests are rejected while the data directory may be a stale restore.
    /// </param>
    /// <param name="allowsNonMembers">Whether non-members may send the request.</param>
    private protected PeerRequest(
        RequestPriority priority = RequestPriority.Background,
        RingRequirement ring = RingRequirement.None,
        bool readsStoredData = false,
        bool allowsNonMembers = false)
    {
        Priority = priority;
        RingRequirement = ring;
        ReadsStoredData = readsStoredData;
        AllowsNonMembers = allowsNonMembers;
    }

    /// <summary>The sender's node ID. It comes from the link's handshake, not from the message.</summary>
    public string SenderId { get => _senderId; init => _senderId = value; }

    /// <summary>Distinguishes processes with the same node ID. It comes from the handshake too; 0 if unknown.</summary>
    public ulong SenderProcessId { get => _senderProcessId; init => _senderProcessId = value; }

    /// <summary>The ring on which the sender has based the request.</summary>
    public RingStep Ring { get => _ring; init => _ring = value; }

    /// <summary>The W3C trace context of the client's request, for forwarded operations. Otherwise empty.</summary>
    public string TraceParent { get => _traceParent; init => _traceParent = value; }

    /// <summary>
    /// The size of the largest record for which the sender has memory; 0 if it states none. If the key's record is larger, the receiver of
    /// a read, a prepare or a forwarded operation returns only its size. The receiver of any other request reserves this much memory first.
    /// </summary>
    internal int MaxRecordSizeBytes { get => _maxRecordSizeBytes; init => _maxRecordSizeBytes = value; }

    /// <summary>The size up to which the response may contain the key's record.</summary>
    internal int EffectiveMaxRecordSizeBytes => MaxRecordSizeBytes > 0 ? MaxRecordSizeBytes : int.MaxValue;

    /// <summary>The request's priority.</summary>
    public RequestPriority Priority { get; }

    internal RingRequirement RingRequirement { get; }

    internal bool ReadsStoredData { get; }

    /// <summary>Whether the request or its response can move records from one node's store to the other's.</summary>
    internal bool ExchangesRecords => ReadsStoredData || this is ExpiringRequest and not CoordinateOperation;

    internal bool AllowsNonMembers { get; }

    /// <summary>Encodes the request for the wire.</summary>
    public EncodedMessage Encode() => FieldCodec.Write(this, Fields);

    /// <summary>Decodes a request.</summary>
    /// <param name="bytes">The encoded request. The result may refer to this memory, so the caller must not reuse it.</param>
    /// <param name="senderId">The sender's node ID.</param>
    /// <exception cref="InvalidDataException">
    /// The bytes are malformed, or contain a kind of request that this release does not know.
    /// </exception>
    public static PeerRequest Decode(ReadOnlyMemory<byte> bytes, string senderId, ulong senderProcessId = 0)
    {
        var request = FieldCodec.Read<PeerRequest>(bytes, Fields);
        request._senderId = senderId;
        request._senderProcessId = senderProcessId;
        return request;
    }

    /// <summary>
    /// Defines the wire format of every kind of request; see <see cref="FieldCodec"/>. Field 1 is retired: it held the timeout.
    /// </summary>
    private static PeerRequest Fields(ref FieldCodec f, PeerRequest? m) => Fields(ref f, m, mayBeBundle: true);

    private static RequestBundle BundleFields(ref FieldCodec f, RequestBundle? m)
    {
        var requests = f.List(1, m?.Requests, BundleItemFields);
        return m ?? new(requests);
    }

    private static PeerRequest BundleItemFields(ref FieldCodec f, PeerRequest? m) => Fields(ref f, m, mayBeBundle: false);

    private static PeerRequest Fields(ref FieldCodec f, PeerRequest? m, bool mayBeBundle)
    {
        var traceParent = f.Text(2, m?.TraceParent);
        var request = VariantField(ref f, 3, m as ReadReplica, (ref f, m) =>
                new(f.Key(1, m?.Key)) { FailsIfLost = f.Flag(2, m?.FailsIfLost) })
            ?? VariantField(ref f, 4, m as MergeReplica, (ref f, m) =>
                new(
                    f.Key(1, m?.Key),
                    f.RequiredRecord(2, m?.Versions),
                    f.EnumValue(3, m?.Cause),
                    f.PeerClockReading(4, m?.ReceiverClockReading)))
            ?? VariantField(ref f, 5, m is CoordinateOperation { Operation.IsLinearizable: false } plain ? plain : null, (ref f, m) =>
                ExpiryFields(ref f, new(
                    QuorumOperationFields(ref f, m?.Operation), new(f.Fixed64(6, m?.Id.Session), f.Number(7, m?.Id.Number)),
                    f.PeerClockReading(8, m?.ReceiverClockReading))))
            ?? VariantField(ref f, 6, m as Ping, (ref f, m) => new()
            {
                Remembered = f.LengthDelimitedField(1, m?.Remembered, CoreTypeCodecs.Remembered),
                PaddingSizeBytes = f.Padding(2, m?.PaddingSizeBytes),
                LostSizeBytes = f.Number(3, m?.LostSizeBytes),
            })
            ?? VariantField(ref f, 7, m as StoreHint, (ref f, m) =>
                new(
                    f.NodeId(1, m?.OwnerId),
                    f.Key(2, m?.Key),
                    f.RequiredRecord(3, m?.Versions),
                    f.PeerClockReading(4, m?.ReceiverClockReading)))
            ?? VariantField(ref f, 8, m as CompareRoots, (ref f, m) => new(f.List(1, m?.Roots, PartitionRootFields)))
            ?? VariantField(ref f, 9, m as CompareKeys, (ref f, m) =>
                new(
                    f.Number(1, m?.Partition),
                    f.Fixed64(2, m?.Leaves),
                    f.OptionalKey(3, m?.After),
                    f.OptionalKey(4, m?.UpTo),
                    f.List(5, m?.Digests, KeyDigestFields)))
            ?? VariantField(ref f, 10, m as ConfirmTombstones, (ref f, m) => new(f.List(1, m?.Tombstones, TombstoneFields))
            {
                Cutoff = f.LengthDelimitedField(2, m?.Cutoff, ClockIntervalFields),
            })
            ?? VariantField(ref f, 11, m as ReapTombstones, (ref f, m) => new(f.List(1, m?.Tombstones, TombstoneFields))
            {
                PromisedBallotUpperBound = f.Number(2, m?.PromisedBallotUpperBound),
                Cutoff = f.LengthDelimitedField(3, m?.Cutoff, ClockIntervalFields),
            });
        var epoch = f.Number(12, m?.Ring.Epoch);
        request ??= VariantField(ref f, 13, m as SyncMembers, (ref f, m) =>
                new(
                    f.Text(1, m?.ClusterId),
                    f.PerMemberList(2, m?.Versions, MemberVersionFields, one => one.NodeId),
                    f.PerMemberList(3, m?.Records, CoreTypeCodecs.Member, one => one.NodeId)))
            ?? VariantField(ref f, 14, m as PrepareChange, (ref f, m) =>
                new(f.Member(1, m?.Proposed), f.Text(2, m?.PredictedDigest), f.Flag(3, m?.IsForced)))
            ?? VariantField(ref f, 15, m as WithdrawChange, (ref f, m) => new())
            ?? VariantField(ref f, 16, m as BeginRebalance, (ref f, m) => new())
            ?? VariantField(ref f, 17, m as PullRecords, (ref f, m) =>
                new(f.Number(1, m?.Partition), f.OptionalKey(2, m?.After)) { SkipsCorrupt = f.Flag(3, m?.SkipsCorrupt) })
            ?? VariantField(ref f, 18, m as ListKeys, (ref f, m) =>
            {
                var partitions = f.PackedIntegers(1, m?.Partitions);
                var range = new ScanRange(f.OptionalKey(2, m?.Range.Prefix), f.OptionalKey(3, m?.Range.After));
                var limit = f.Number(4, m?.Limit);
                var (start, end) = (f.OptionalKey(5, m?.Range.Start), f.OptionalKey(6, m?.Range.End));
                return new(partitions, range with { Start = start, End = end, IsReversed = f.Flag(7, m?.Range.IsReversed) }, limit)
                {
                    Filter = f.OptionalText(8, m?.Filter?.Text) is { } filter
                        ? m?.Filter ?? CoreTypeCodecs.Parse(filter, ValueFilter.Parse)
                        : null,
                };
            })
            ?? VariantField(ref f, 19, m as FindCluster, (ref f, m) =>
                new(UnjoinedNode.Field(ref f, 1, m?.Self), f.List(2, m?.Others, UnjoinedNode.Fields)))
            ?? VariantField(ref f, 20, m as PrepareRequest, (ref f, m) => new(f.Key(1, m?.Key), CoreTypeCodecs.Ballot(ref f, 2, m?.Ballot))
            {
                RequestIds =
                    f.LengthDelimitedField(
                        3, m?.RequestIds ?? [], CoreTypeCodecs.Hashes, absent: [], isPresent: m is { RequestIds.IsEmpty: false }),
                ProposerRecordSummary = ProposalBasis.Of(
                    f.OptionalContext(4, m?.ProposerRecordSummary?.Context), f.OptionalContext(5, m?.ProposerRecordSummary?.ValueDots)),
            })
            ?? VariantField(ref f, 21, m as AcceptRequest, (ref f, m) =>
            {
                var key = f.Key(1, m?.Key);
                var proposal = CoreTypeCodecs.Proposal(ref f, 2, m?.Proposal);
                var context = f.OptionalContext(3, m?.Basis?.Context);
                var echo = f.PeerClockReading(4, m?.ReceiverClockReading);
                var valueDots = f.OptionalContext(5, m?.Basis?.ValueDots);
                var peerCount = f.Number(6, m?.PeerCount);
                var predecessor = new ProposalId(CoreTypeCodecs.Ballot(ref f, 7, m?.Predecessor.Ballot), f.Number(8, m?.Predecessor.Step));
                return m ?? new(key, proposal, ProposalBasis.Of(context, valueDots), echo)
                {
                    PeerCount = peerCount,
                    Predecessor = predecessor,
                };
            })
            ?? VariantField(ref f, 22, m as CommitRequest, (ref f, m) => new(
                f.Key(1, m?.Key), CoreTypeCodecs.Proposal(ref f, 2, m?.Proposal), f.PeerClockReading(3, m?.ReceiverClockReading)))
            ?? VariantField(ref f, 23, m is CoordinateOperation { Operation: not TransactionStep } single ? single : null, (ref f, m) =>
                new(
                    LinearizableOperationFields(ref f, m?.Operation),
                    new(f.Fixed64(9, m?.Id.Session), f.Number(10, m?.Id.Number)),
                    f.PeerClockReading(11, m?.ReceiverClockReading)))

            // Nested bundles are rejected: no node sends them, and decoding them could recurse without bound.
            ?? (mayBeBundle
                ? VariantField(ref f, 25, m as RequestBundle, BundleFields)
                : null)
            ?? VariantField(ref f, 28, m as ReadChanges, (ref f, m) =>
                new(f.Fixed64(1, m?.FeedId), f.SignedNumber(2, m?.AfterEntryNumber), f.OptionalKey(3, m?.Prefix), f.Number(4, m?.WaitMs)))
            ?? VariantField(ref f, 29, m as PullReceipts, (ref f, m) =>
                new(f.Number(1, m?.Partition), f.Fixed64(2, m?.AfterPosition), f.Fixed64(3, m?.AfterRequestId)))
            ?? VariantField(ref f, 30, m as PushPaxosState, (ref f, m) => new(new KeyStates
            {
                Receipts = f.List(1, m?.States.Receipts, PeerResponse.PositionedReceiptFields),
                Registers = f.List(2, m?.States.Registers, PeerResponse.KeyedRegisterFields),
                HighestDroppedBallotNumber = f.Number(3, m?.States.HighestDroppedBallotNumber),
            }))
            ?? VariantField(ref f, 31, m as CountHints, (ref f, m) => new())
            ?? VariantField(ref f, 32, m as CommitByIdRequest, (ref f, m) =>
            {
                var key = f.Key(1, m?.Key);
                var id = new ProposalId(CoreTypeCodecs.Ballot(ref f, 2, m?.Id.Ballot), f.Number(3, m?.Id.Step));
                var echo = f.PeerClockReading(4, m?.ReceiverClockReading);
                return m ?? new(key, id, echo);
            })
            ?? VariantField(ref f, 33, m as CoordinateOperation, (ref f, m) => new(
                f.LengthDelimitedField(1, m?.Operation as TransactionStep, TransactionStepFields.Step)
                    ?? throw FieldCodec.CreateMissingFieldException("step"),
                new(f.Fixed64(2, m?.Id.Session), f.Number(3, m?.Id.Number)),
                f.PeerClockReading(4, m?.ReceiverClockReading)))
            ?? VariantField(ref f, 36, m as PauseWrites, (ref f, m) => new(
                new(f.Fixed64(1, m?.Id.Session), f.Number(2, m?.Id.Number)),
                f.OptionalKey(3, m?.Prefix),
                f.Fixed64(4, m?.RingDigest),
                f.OptionalText(5, m?.Client)))
            ?? VariantField(ref f, 37, m as ResumeWrites, (ref f, m) =>
                new(new OperationId(f.Fixed64(1, m?.Id.Session), f.Number(2, m?.Id.Number))))
            ?? VariantField(ref f, 38, m as ReadProblems, (ref f, m) => new())
            ?? VariantField(ref f, 39, m as DirectWriteRequest, (ref f, m) =>
                new(f.Key(1, m?.Key), f.RequiredRecord(2, m?.Versions), f.PeerClockReading(3, m?.ReceiverClockReading)));
        var maxRecordSizeBytes = f.Number(40, m?.MaxRecordSizeBytes);
        request ??= VariantField(ref f, 44, m as SyncIndexes, SyncIndexes.IndexFields)
            ?? VariantField(ref f, 45, m as ClaimMember, ClaimMember.ClaimFields)
            ?? throw new InvalidDataException("Unknown request from a peer.");
        var digest = f.Fixed64(46, m?.Ring.Digest);
        var previousDigest = f.Fixed64(47, m?.Ring.PreviousDigest);
        var endDigest = f.Fixed64(48, m?.Ring.EndDigest);
        if (m is null)
        {
            var ring = new RingStep(epoch, digest) { PreviousDigest = previousDigest, EndDigest = endDigest };
            (request._traceParent, request._ring, request._maxRecordSizeBytes) = (traceParent, ring, maxRecordSizeBytes);
        }

        return m ?? request;
    }

    private static PeerRequest? VariantField<T>(ref FieldCodec f, int number, T? m, FieldLayout<T> fields)
        where T : PeerRequest => f.LengthDelimitedField(number, m, fields);

    private static KeyOperation QuorumOperationFields(ref FieldCodec f, KeyOperation? m)
    {
        var verb = f.EnumValue(1, m?.Verb);
        var key = f.Key(2, m?.Key);
        var quorum = QuorumField(ref f, 3, m?.Quorum);
        var value = f.Bytes(4, (m as WriteKey)?.Value);
        var seen = f.OptionalContext(5, (m as WriteKey)?.Seen);
        return m ?? verb switch
        {
            Verb.Get => new ReadKey(key, quorum),
            Verb.Create => WriteKey.Create(key, quorum, value),
            Verb.Put when seen is not null => WriteKey.Put(key, quorum, value, seen),
            Verb.Delete => WriteKey.Delete(key, quorum, seen),
            _ => throw new InvalidDataException("Unknown operation from a peer."),
        };
    }

    /// <summary>Reads or writes the expiry and the time limit of a forwarded quorum operation.</summary>
    private static CoordinateOperation ExpiryFields(ref FieldCodec f, CoordinateOperation m)
    {
        var write = m.Operation as WriteKey;
        var read = m.Operation as ReadKey;
        var expiresAtMs = f.Number(9, write?.ExpiresAtMs ?? read?.ExtendExpiryToMs);
        var keepsExpiry = f.Flag(10, write?.KeepsExpiry);
        var notAfterMs = f.Number(11, (long?)m.Operation.NotAfterMs);
        if (expiresAtMs == 0 && !keepsExpiry && notAfterMs == 0)
        {
            return m;
        }

        if (write is null)
        {
            return m with { Operation = read! with { ExtendExpiryToMs = expiresAtMs, NotAfterMs = notAfterMs } };
        }

        // A forwarded write that keeps the current value's expiry requires the key to have a value. The message does not carry that
        // condition, so derive it here.
        var expected = keepsExpiry ? Condition.AnyValue : write.Expected;
        return m with
        {
            Operation = write with { ExpiresAtMs = expiresAtMs, KeepsExpiry = keepsExpiry, Expected = expected, NotAfterMs = notAfterMs },
        };
    }

    private static KeyOperation LinearizableOperationFields(ref FieldCodec f, KeyOperation? m)
    {
        var key = f.Key(1, m?.Key);
        var quorum = QuorumField(ref f, 2, m?.Quorum);
        var write = f.LengthDelimitedField(3, m as WriteKey, (ref f, m) => LinearizableWriteFields(ref f, m, key, quorum));
        var extendExpiryToMs = f.Number(4, (m as ReadKey)?.ExtendExpiryToMs);
        var renewsIf = (m as ReadKey)?.RenewalCondition ?? Condition.None;
        renewsIf =
            f.LengthDelimitedField(
                5, renewsIf, CoreTypeCodecs.Condition, absent: Condition.None, isPresent: renewsIf != Condition.None);
        var isOrderedWrite = f.Flag(6, m?.Route == OperationRoute.OrderedWrite);
        var renewsNotAfterMs = f.Number(7, (m as ReadKey)?.NotAfterMs);
        var maxBlockedMs = f.Number(8, m?.MaxBlockedMs);
        var operation = m ?? write ?? (KeyOperation)new ReadKey(key, quorum)
        {
            IsLinearizable = true,
            ExtendExpiryToMs = extendExpiryToMs,
            RenewalCondition = renewsIf,
            NotAfterMs = renewsNotAfterMs,
        };
        var needsCopy = m is null && (isOrderedWrite || maxBlockedMs > 0);
        var route = isOrderedWrite ? OperationRoute.OrderedWrite : OperationRoute.Proposer;
        return needsCopy ? operation with { Route = route, MaxBlockedMs = maxBlockedMs } : operation;
    }

    private static WriteKey LinearizableWriteFields(ref FieldCodec f, WriteKey? m, Key key, int? quorum)
    {
        var isDelete = f.Flag(1, m is { Value: null });
        var value = f.Bytes(2, m?.Value);
        var expected = CoreTypeCodecs.Condition(ref f, m?.Expected);
        var id = f.Fixed64(6, m?.IdempotencyIdentity.Id);
        var expiresAtMs = f.Number(7, m?.ExpiresAtMs);
        var keepsExpiry = f.Flag(8, m?.KeepsExpiry);

        // Field 9 is retired: it held the request ID.
        var fingerprint = (uint)f.Number(10, (ulong?)m?.IdempotencyIdentity.Fingerprint);
        var request = new RequestIdentity(id, fingerprint)
        {
            IdenticalOperationsGroupId = f.Fixed64(11, m?.IdempotencyIdentity.IdenticalOperationsGroupId),
            AlternateRequestId = f.Fixed64(12, m?.IdempotencyIdentity.AlternateRequestId),
        };
        return WriteKey.Linearizable(key, quorum, isDelete ? (ReadOnlyMemory<byte>?)null : value, expected) with
        {
            IdempotencyIdentity = request,
            ExpiresAtMs = expiresAtMs,
            KeepsExpiry = keepsExpiry,
            FurtherSiblings = f.List<FurtherSibling>(
                13, m?.FurtherSiblings, (ref f, m) => new(f.Bytes(1, m.Value), f.Number(2, m.ExpiresAtMs))),
            NotAfterMs = f.Number(14, m?.NotAfterMs),
            Patch = PatchFields.Of(ref f, 15, m?.Patch, value),
            Link = f.LengthDelimitedField<WriteLink>(
                16, m?.Link, static (ref f, m) => new(f.Fixed64(1, m?.ChainId), f.Number(2, m?.Position))),
        };
    }

    /// <summary>Encodes or decodes an optional quorum. An absent field decodes as null, which means the cluster's default.</summary>
    private static int? QuorumField(ref FieldCodec f, int number, int? m) => f.Number(number, m) is > 0 and var quorum ? quorum : null;

    private static PartitionRoot PartitionRootFields(ref FieldCodec f, PartitionRoot m) =>
        new(f.Number(1, m.Partition), f.Fixed64(2, m.Root));

    private static KeyDigest KeyDigestFields(ref FieldCodec f, KeyDigest m) => new(f.Key(1, m.Key), f.Fixed64(2, m.Digest));

    private static ClockInterval ClockIntervalFields(ref FieldCodec f, ClockInterval? m) =>
        new(f.PeerClockReading(1, m?.Earliest), f.Number(2, m?.LatestMs));

    private static Tombstone TombstoneFields(ref FieldCodec f, Tombstone m) => new(f.Key(1, m.Key), f.Record(2, m.Versions));

    private static MemberVersion MemberVersionFields(ref FieldCodec f, MemberVersion m) =>
        new(f.Text(1, m.NodeId), f.Number(2, m.Incarnation), f.Number(3, m.Version));
}
