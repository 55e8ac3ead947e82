using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Filtering;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Recovery;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>
/// Generates peer messages with pseudorandom content. A seed must give the same messages in every release, so that the encoded bytes of
/// different releases can be compared.
/// </summary>
internal sealed class MessageGenerator(ulong seed)
{
    private const string TraceParent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

    private static readonly ulong[] Numbers = [0, 1, 127, 128, 300, uint.MaxValue, ulong.MaxValue];
    private static readonly string[] Words = ["a", "node-1", "schlüssel/mit#allem?", new('k', 130)];

    private ulong _state = seed;

    /// <summary>Generates one request of each kind in protocol version 1.</summary>
    internal IEnumerable<PeerRequest> Requests()
    {
        PeerRequest[] all =
        [
            new ReadReplica(Key()),
            new MergeReplica(Key(), Record(), PickOne([.. Enum.GetValues<MergeCause>().Except([MergeCause.Transfer])]), Echo()),
            new StoreHint(NodeId(), Key(), Record(), Echo()),
            new CoordinateOperation(new ReadKey(Key(), Quorum()), Id(), Echo()),
            new CoordinateOperation(WriteKey.Create(Key(), Quorum(), Value()), Id(), Echo()),
            new CoordinateOperation(WriteKey.Put(Key(), Quorum(), Value(), Record().Context), Id(), Echo()),
            new CoordinateOperation(WriteKey.Delete(Key(), Quorum(), Maybe(Record().Context)), Id(), Echo()),
            new Ping(),
            new CompareRoots(ListOf(() => new PartitionRoot(Small(), Number()))),
            new CompareKeys(Small(), Number(), Maybe(Key()), Maybe(Key()), ListOf(() => new KeyDigest(Key(), Number()))),
            new ConfirmTombstones(ListOf(Tombstone)),
            new ReapTombstones(ListOf(Tombstone)),
            new SyncMembers(Word(), ListOf(number => new MemberVersion($"node-{number}", Number(), Number())), ListOf(Member)),
            new PrepareChange(Member(1), Word(), Flag()),
            new WithdrawChange(),
            new BeginRebalance(),
            new PullRecords(Small(), Maybe(Key())) { SkipsCorrupt = Flag() },
            new ListKeys(ListOf(Small), new(Maybe(Key()), Maybe(Key())), Small()),
            new FindCluster(NextUnjoinedNode(), ListOf(NextUnjoinedNode)),
        ];
        return
        [
            .. all.Select(
                request => request with
                {
                    Ring = new(Number(), Digest: 0),
                    TraceParent = request is CoordinateOperation ? TraceParent : "",
                }),
        ];
    }

    /// <summary>Generates one response of each kind in protocol version 1.</summary>
    internal IEnumerable<PeerResponse> Responses() =>
    [
        new ReplicaRead(Maybe(Record()) ?? DottedVersionVectorSet.Empty),
        ReplicaMerged.Instance,
        new OperationCoordinated(new OperationResult(PickOne(UpTo(OperationStatus.NotServing)), NodeId(), OperationEffect.Unknown)
        {
            Versions = Maybe(Record()) ?? DottedVersionVectorSet.Empty,
            CausalContext = Maybe(Record().Context) ?? VersionVector.Empty,
            Responders = ListOf(NodeId),
            RequiredResponses = Small(),
            ReplicaCount = Small(),
            Effect = Flag() ? OperationEffect.None : OperationEffect.Unknown,
        }),
        new PeerFailure(PickOne(Enum.GetValues<PeerFailureKind>()), Word()) { IsCorrupt = Flag() },
        new Pong(Echo(), new MemberStatus(
            Number(), Number(), Number(), Number(), new TransferProgress(Small(), Small(), Small(), Small() / 8.0))
        {
            // The second number was a field that is now retired. The recorded messages that follow depend on drawing it.
            DiskWatermark = Number() ^ Number(),
        }),
        new RootsCompared(ListOf(() => new PartitionLeaves(Small(), Leaves())), ListOf(Small)),
        new KeysCompared(ListOf(Key), Maybe(Key())),
        new TombstonesConfirmed(ListOf(() => PickOne(UpTo(TombstoneVerdict.Busy)))),
        TombstonesReaped.Instance,
        new MembersSynced(Word(), ListOf(Member), ListOf(NodeId)),
        new ChangePrepared(Maybe(Word())),
        new RecordsPulled(ListOf(Entry), Flag()) { MayLackRecords = Flag() },
        new KeysListed(ListOf(() => new ListedKey(Key(), Small(), Small(), Small() - 5L)), Maybe(Key())),
        new ClusterNotFound(NextUnjoinedNode(), ListOf(NextUnjoinedNode), Maybe(Word())),
    ];

    /// <summary>Generates the kinds of messages and the fields that were added after the first release.</summary>
    internal IEnumerable<object> LaterMessages() =>
    [
        new CoordinateOperation(new ReadKey(Key(), Quorum()) { IsLinearizable = true }, Id(), Echo()),
        new CoordinateOperation(
            WriteKey.Linearizable(
                Key(), Quorum(), Value(), (Flag() ? Condition.AnyValue : Condition.NoValue) with { IfMatchTags = ListOf(Tag) })
                with { IdempotencyIdentity = Request() },
            Id(),
            Echo()),
        new CoordinateOperation(
            WriteKey.Linearizable(Key(), Quorum(), value: null, Condition.None with { IfNoneMatchTags = ListOf(Tag) }), Id(), Echo()),
        new ReadReplica(Key()) { FailsIfLost = true },
        new Ping { Remembered = new(Number(), ListOf(() => new DiskVersion(Number(), Number()))) },
        new Pong(Echo(), new MemberStatus(0, 0, 0, 0, TransferProgress.None))
        {
            Remembered = new(Number(), ListOf(() => new DiskVersion(Number(), Number()))) { LatestRingEpoch = Number() },
            StorageGeneration = Number(),
            ReleaseNumber = Flag() ? Pong.CurrentReleaseNumber : 0,
            HoldsUpgrade = Flag(),
            HighestDroppedBallotNumber = Number(),
            HasUnsettledWrites = Flag(),
            DiskHistoryId = Number(),
            MayBeRolledBack = Flag(),
            BlocksRequesterRecords = Flag(),
            UrgentWatermark = Number(),
        },
        new PrepareRequest(Key(), Ballot()),
        new AcceptRequest(Key(), Proposal(), ProposalBasis.Of(Maybe(Record().Context), values: null), Echo()),
        new CommitRequest(Key(), Proposal(), Echo()),
        new AcceptorResponse(Flag(), Ballot()) { Versions = Record(), Register = Register(), HasCompletePartitionCopy = Flag() },
        new RecordsPulled(
            ListOf(Entry),
            Flag()) { Registers = ListOf(() => KeyValuePair.Create(Key(), Register())), HighestDroppedBallotNumber = Number() },
        new CoordinateOperation(
            new ReadKey(
                Key(), Quorum()) { IsLinearizable = true, RenewalCondition = Condition.AnyValue with { IfMatchTags = ListOf(Tag) } },
            Id(),
            Echo()),
        new PrepareRequest(
            Key(), Ballot()) { RequestIds = ListOf(Number), ProposerRecordSummary = new(Record().Context, Record().Context) },
        new AcceptRequest(Key(), Proposal() with { Receipts = ListOf(Receipt) }, new(Record().Context, Record().Context), Echo()),
        new AcceptorResponse(Flag(), Ballot())
        {
            Receipts = ListOf(Receipt),
            HasReceipts = Flag(),
        },
        new PullReceipts(Small(), Number(), Number()),
        new PushPaxosState(new KeyStates
        {
            Receipts = ListOf(() => KeyValuePair.Create(Number(), Receipt())),
            Registers = ListOf(() => KeyValuePair.Create(Key(), Register())),
            HighestDroppedBallotNumber = Number(),
        }),
        new ReceiptsPulled(ListOf(() => KeyValuePair.Create(Number(), Receipt())), Flag()),
        new RequestBundle(
            [new ReadReplica(Key()) { Ring = new(Number(), Digest: 0) }, new MergeReplica(Key(), Record(), MergeCause.Write, Echo())]),
        new ResponseBundle([new ReplicaRead(Record()), ReplicaMerged.Instance], ListOf(Small)),
        new ReadChanges(Number(), Small() - 1L, Maybe(Key()), Small()),
        new ChangesRead(Number(), Small(), Value()) { WasLogTruncated = Flag(), HasMore = Flag(), UptimeMs = Small() },
        new Pong(Echo(), new MemberStatus(Number(), Number(), Number(), Number(), TransferProgress.None))
        {
            Health = new NodeHealth(PickOne(Enum.GetValues<DiskState>()), Flag(), Flag(), Flag(), Flag())
            {
                SuspectIds = ListOf(NodeId),
                RingChangeWaitReason = Flag() ? NodeId() : null,
                IsDiskSlow = Flag(),
            },
        },
        new CoordinateOperation(
            WriteKey.Linearizable(Key(), Quorum(), Value(), Condition.NoValue)
                with { FurtherSiblings = ListOf(() => new FurtherSibling(Value(), Small())), NotAfterMs = Small() },
            Id(),
            Echo()),
        new CoordinateOperation(WriteKey.Delete(Key(), Quorum(), seen: null) with { NotAfterMs = 1 + Small() }, Id(), Echo()),
        new CoordinateOperation(new ReadKey(Key(), Quorum()) { ExtendExpiryToMs = Small(), NotAfterMs = 1 + Small() }, Id(), Echo()),
        new CoordinateOperation(
            new ReadKey(Key(), Quorum()) { IsLinearizable = true, NotAfterMs = Small(), MaxBlockedMs = Small() }, Id(), Echo()),
        new ReadReplica(Key()) { MaxRecordSizeBytes = Small() },
        new RecordTooLarge(Small()),
        new OperationCoordinated(new NeedsMemory(Math.Max(1, Small()))),
        new OperationCoordinated(OperationResult.NotExecuted(OperationStatus.TooLate, NodeId())),
        new OperationCoordinated(OperationResult.NotExecuted(OperationStatus.StillQueued, NodeId())),
        new CountHints(),
        new ReadProblems(),
        new ProblemsRead(Value()),
        new Pong(Echo(), new MemberStatus(0, 0, 0, 0, TransferProgress.None))
        {
            Bulletin = new(Maybe(new ReportedBackup(Small(), Small(), Small())), Flag(), Small(), Small(), Small())
            {
                DiskUsedPercent = Flag() ? Small() % 101 : null,
                Space = Maybe(new StoreSpace(Small(), Small())),
            },
        },
        new ConfirmTombstones(ListOf(Tombstone)) { Cutoff = new(Echo(), Small()) },
        new ReapTombstones(ListOf(Tombstone)) { Cutoff = new(Echo(), Small()) },
        new HintsCounted(Small()) { LostRecords = Small(), Transactions = Small() },
        new PauseWrites(Id(), Flag() ? Key() : null, Number(), Flag() ? NodeId() : null),
        new WritesPaused(Number(), Small()),
        new ResumeWrites(Id()),
        new WritesResumed(),
        new CommitByIdRequest(Key(), new(Ballot(), Number()), Echo()),
        new AcceptorResponse(Flag(), Ballot()) { TracksPendingProposals = Flag(), LastPeerVote = new(Proposal().Id, Small()) },
        new AcceptRequest(Key(), Proposal(), Basis: null, Echo()) { PeerCount = Small(), Predecessor = Proposal().Id },
        new ResponseBundle([new ReplicaRead(Record()) { HasPendingProposal = true }, new ReplicaRead(Record())], []),
        new KeysListed([]) { PendingKeys = ListOf(() => new ListedKey(Key(), Small(), Small(), Small())) },
        .. Steps(Key()).Select(step =>
            new CoordinateOperation(step with { Quorum = Quorum(), Identity = new(Number(), 7) }, Id(), Echo())),
        new OperationCoordinated(
            new OperationResult(OperationStatus.StepExecuted, NodeId(), OperationEffect.Applied)
            {
                Step = new IntentWritten(Number(), new(Small(), Small()), NeedsNoCommit: true),
            }),
        new Pong(Echo(), new MemberStatus(0, 0, 0, 0, TransferProgress.None) { RingDigest = Number() }),
        new Ping { PaddingSizeBytes = 100, LostSizeBytes = Small() },
        new Pong(Echo(), new MemberStatus(0, 0, 0, 0, TransferProgress.None)) { PaddingSizeBytes = 100 },
        new CoordinateOperation(PatchWrite(Key()), Id(), Echo()),
        new OperationCoordinated(new OperationResult(OperationStatus.Written, NodeId(), OperationEffect.Applied)
        {
            Patch = PatchOutcome.Of(["1", "-0.5"]),
            UnpatchedExpiresAtMs = Small(),
        }),
        new DirectWriteRequest(Key(), Record(), Echo()),
        new CoordinateOperation(
            WriteKey.Linearizable(Key(), Quorum(), null, Condition.AnyValue) with { Route = OperationRoute.OrderedWrite }, Id(), Echo()),
        new ClaimMember(Word(), NodeId(), Process(), Number(), Flag()),
        new ClaimChecked(Maybe(Process())),
        new PeerFailure(PeerFailureKind.StaleView, Word()) { NeedsClaim = Flag(), IsFromDuplicate = Flag() },
        new Pong(Echo(), new MemberStatus(0, 0, 0, 0, TransferProgress.None)) { StartOrderTimeMs = Small() },
        new ListKeys(ListOf(Small), new() { Start = Maybe(Key()), End = Maybe(Key()), IsReversed = Flag() }, Small()),
        new ListKeys(ListOf(Small), default, Small()) { Filter = ValueFilter.Parse("@.a == 'b'") },
        new KeysListed([]) { IsIndexed = true },
        new Pong(Echo(), new MemberStatus(0, 0, 0, 0, TransferProgress.None)) { IndexDigest = Number() },
        new SyncIndexes(ListOf(() => new IndexChange(Index(), Small(), Flag()))),
        new IndexesSynced(ListOf(() => new IndexChange(Index(), Small(), Flag())), ListOf(Index)),
    ];

    /// <summary>Generates a page of transferred records that is large enough to be compressed.</summary>
    internal RecordsPulled LargePage() => new([.. Enumerable.Range(0, 40).Select(_ => Entry())], IsLastPage: true);

    private IndexDefinition Index() => new(Maybe(Key()), IndexedPath.Parse($"@.a[{Small()}]"));

    private MemberProcess Process() => new(Number(), Word(), Number(), Flag(), Small(), Flag(), Small());

    private TransactionStep[] Steps(Key key) =>
    [
        new BeginAttempt(key),
        new RenewAttempt(key, Number()),
        new WriteIntent(key, Number(), Number(), ListOf(() => Operation(key)), Key()) { MayRespondEarly = true, ReportsWaiting = true },
        new Observe(key, ListOf(() => Operation(key)), Small()),
        new Decide(key, Number(), Number(), ListOf(() => Operation(key)))
        {
            Intents = ListOf(() => new IntentReference(Key(), Number())),
            RejectedNumber = Small(),
            Window = new(Small(), Small()),
            NotAfterMs = Small(),
            MayRespondEarly = true,
            ReportsWaiting = true,
        },
        new WriteIntent(key, Number(), Number(), [], Key()) { Replacement = new(Number(), Small()) },
        new Decide(key, Number(), Number(), []) { Replacement = new(Number(), Small()) },
        new Decide(key, 0, 0, [PatchWrite(key).ToTransactionOperation()]) { RejectedPatch = new(PatchFailure.BelowMin, Small()) },
        new AskOutcome(key, Number(), Number(), PickOne(Enum.GetValues<Challenger>())),
        new Resolve(key, Number(), Number(), Flag()),
        new ConfirmWrite(key),
    ];

    private WriteKey PatchWrite(Key key)
    {
        var patch = Patch.Parse(PickOne(Enum.GetValues<PatchFormat>()), """[{"op":"remove","path":"/a"}]"""u8.ToArray());
        return WriteKey.Linearizable(key, Quorum(), value: null, Condition.None)
            .WithPatch(patch with { MayCreate = Flag(), InitialExpiresAtMs = Small(), MaxResultSizeBytes = Small() });
    }

    private TransactionOperation Operation(Key key) =>
        new(key, PickOne(Enum.GetValues<TransactionVerb>()), Condition.AnyValue with { IfMatchTags = ListOf(Tag) })
        {
            Value = Value(),
            ExpiresAtMs = Small(),
            KeepsExpiry = Flag(),
            Number = Small(),
        };

    private int NextInt(int limit)
    {
        // Knuth's MMIX linear congruential generator. System.Random is unsuitable, because its sequence may change between .NET versions.
        _state = (_state * 6364136223846793005) + 1442695040888963407;
        return (int)((_state >> 33) % (uint)limit);
    }

    /// <summary>Returns an enum's values up to the last one that protocol version 1 defined.</summary>
    private static T[] UpTo<T>(T last)
        where T : struct, Enum => [.. Enum.GetValues<T>().Where(value => value.CompareTo(last) <= 0)];

    private T PickOne<T>(T[] values) => values[NextInt(values.Length)];

    private T? Maybe<T>(T value)
        where T : class => Flag() ? value : null;

    private ImmutableArray<T> ListOf<T>(Func<T> generate) => ListOf(_ => generate());

    private ImmutableArray<T> ListOf<T>(Func<int, T> generate) => [.. Enumerable.Range(0, NextInt(3)).Select(generate)];

    private bool Flag() => NextInt(2) == 1;

    private ulong Number() => PickOne(Numbers);

    private int Small() => (int)Math.Min(Number(), int.MaxValue);

    private string Word() => PickOne(Words);

    private string NodeId() => $"node-{NextInt(20)}";

    private Key Key() => Core.Ring.Key.FromText(Word());

    private byte[] Value() => [.. Enumerable.Range(0, NextInt(20) + 1).Select(_ => (byte)NextInt(256))];

    private int? Quorum() => Flag() ? NextInt(5) + 1 : null;

    private OperationId Id() => new(Number(), Small());

    private ClockEcho Echo() => new(Number(), Small() - 5L);

    private RecordTag Tag() => new(Number(), Number());

    private Ballot Ballot() => new(Number(), Number());

    private Proposal Proposal() => new(
        new(Ballot(), Number()), Record(),
        ListOf(() => new Receipt(Number(), Flag() ? new Dot(new Actor(NodeId(), Number(), 1), (ulong)NextInt(9) + 1) : null)));

    private RequestIdentity Request() =>
        new(Number() | 1, (uint)NextInt(9)) { IdenticalOperationsGroupId = Number(), AlternateRequestId = Number() };

    private Receipt Receipt() => Flag()
        ? new(Number(), new Dot(new Actor(NodeId(), Number(), 1), (ulong)NextInt(9) + 1)) { RequestFingerprint = 7, ExpiresAtMs = Small() }
        : new(Number(), Write: null) { RequestFingerprint = (uint)NextInt(9), IsOutcomeUnknown = Flag() };

    private Register Register() => new()
    {
        PromisedBallot = Ballot(),
        LastCommittedProposalId = Proposal().Id,
        Accepted = Maybe(Proposal()),
        Receipts = Proposal().Receipts
    };

    private Tombstone Tombstone() => new(Key(), Record().Delete(Record().Context));

    private KeyValuePair<Key, DottedVersionVectorSet> Entry() => new(Key(), Record());

    private UnjoinedNode NextUnjoinedNode() =>
        new(NodeId(), new Uri($"http://host-{NextInt(9)}:{NextInt(9) + 1}"), Number(), Flag(), Flag(), Flag());

    private ImmutableArray<ulong> Leaves() => [.. Enumerable.Range(0, HashTree.LeafCount).Select(_ => Number())];

    private MemberRecord Member(int number) => new(
        $"node-{number}", new Uri("http://a:1"), Word(), PickOne(Enum.GetValues<MemberState>()), Number(), Number(),
        ListOf(() => new Token(NextInt(99), (uint)NextInt(9))));

    private DottedVersionVectorSet Record()
    {
        var record = DottedVersionVectorSet.Empty;
        for (var writes = NextInt(3) + 1; writes > 0; writes--)
        {
            record = record.Write(
                Flag() ? record.Context : VersionVector.Empty, new Actor(NodeId(), Number(), (ulong)NextInt(9) + 1), Value(), out _);
        }

        return record;
    }
}
