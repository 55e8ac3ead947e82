using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Membership;
using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using Xunit;

namespace DaprDynamo.UnitTests.Transport;

/// <summary>Sends peer messages across a link, and checks that they arrive unchanged.</summary>
public class PeerMessageTests
{
    private static readonly Key SomeKey = Key.FromText("schlüssel/mit#allem?");
    private static readonly DottedVersionVectorSet Record = DottedVersionVectorSet.Empty
        .Write(VersionVector.Empty, new Actor("node-1", ulong.MaxValue, 7), "\"value\""u8.ToArray(), out _);

    private static readonly ClockEcho Echo = new(ulong.MaxValue, -7);
    private static readonly MemberRecord Member = new("node-9", new Uri("http://localhost:9"), "c", MemberState.Leaving, 2, 3, [new(1, 2)])
    {
        RingChangePhase = ChangePhase.Copying,
        TokenSuccessors = [new("node-1", new(1, 3))],
        RingChangeStepCount = 7,
    };

    private static readonly UnjoinedNode UnjoinedNode = new(
        "node-3", new Uri("http://a:1"), ulong.MaxValue, IsFirstSeed: true, HasUnconfirmedSeeds: true, IsCreatingCluster: true);
    private static readonly Tombstone Deleted = new(SomeKey, Record.Delete(Record.Context));

    [Fact]
    public async Task Message_with_a_duplicate_member_is_rejected()
    {
        using var server = new PeerServer((_, _) => Task.FromResult<PeerResponse>(ReplicaMerged.Instance));
        using var client = server.Client();

        var response = await client.SendAsync(
            PeerServer.Member,
            new SyncMembers("formed", [new("node-2", 3, 4), new("node-2", 3, 5)], []) { SenderId = PeerServer.ClientId },
            PeerServer.InSeconds(10),
            CancellationToken.None);

        Assert.Equal("Duplicate member in a peer's message.", Assert.IsType<PeerFailure>(response).Detail);
    }

    [Fact]
    public void Forwarded_write_retains_its_condition_and_keep_expiry_flag_when_decoded()
    {
        var put = WriteKey.Put(SomeKey, null, "1"u8.ToArray(), Record.Context) with { KeepsExpiry = true, Expected = Condition.AnyValue };

        var read = PeerRequest.Decode(new CoordinateOperation(put, new OperationId(1, 2), Echo).Encode().ToArray(), "node-1");

        var operation = Assert.IsType<WriteKey>(Assert.IsType<CoordinateOperation>(read).Operation);
        Assert.Equal((true, Condition.AnyValue, Verb.Put), (operation.KeepsExpiry, operation.Expected, operation.Verb));
    }

    [Fact]
    public void Response_that_reports_unknown_cluster_time_survives_encoding_and_decoding()
    {
        var sent = new OperationCoordinated(OperationResult.ClusterTimeUnknown("node-1"));

        var read = (OperationResult)Assert.IsType<OperationCoordinated>(PeerResponse.Decode(sent.Encode().ToArray())).Result;

        Assert.Equal((OperationStatus.NotServing, true, OperationEffect.None), (read.Status, read.IsClusterTimeUnknown, read.Effect));
    }

    public static TheoryData<string> Requests =>
    [
        "read", "merge", "hint", "get", "create", "put", "delete", "delete-with-clock", "ping", "roots", "keys", "all keys", "confirm",
        "reap", "sync", "look for a cluster", "prepare", "withdraw", "rebalance", "pull", "pull on", "list", "list range", "list all",
    ];

    [Theory]
    [MemberData(nameof(Requests))]
    public async Task Every_request_survives_a_round_trip(string name)
    {
        PeerRequest sent = name switch
        {
            "read" => new ReadReplica(SomeKey),
            "merge" => new MergeReplica(SomeKey, Record, MergeCause.Handoff, Echo),
            "hint" => new StoreHint("node-7", SomeKey, Record, Echo),
            "ping" => Ping.Instance,
            "roots" => new CompareRoots([new PartitionRoot(0, 0), new PartitionRoot(255, ulong.MaxValue)]),
            "keys" => new CompareKeys(3, ulong.MaxValue, SomeKey, Key.FromText("z"), [new KeyDigest(Key.FromText("y"), 9)]),
            "all keys" => new CompareKeys(3, 1, null, null, []),
            "confirm" => new ConfirmTombstones([Deleted]),
            "reap" => new ReapTombstones([Deleted]),
            "sync" => new SyncMembers("formed", [new MemberVersion("node-2", 3, 4)], [Member]),
            "look for a cluster" => new FindCluster(UnjoinedNode, [UnjoinedNode with { IsFirstSeed = false }]),
            "prepare" => new PrepareChange(Member, "digest", IsForced: true),
            "withdraw" => WithdrawChange.Instance,
            "rebalance" => BeginRebalance.Instance,
            "pull" => new PullRecords(7, null),
            "pull on" => new PullRecords(7, SomeKey),
            "list" => new ListKeys([1, 255], new(Key.FromText("ca"), SomeKey), 50),
            "list range" => new ListKeys([1], new() { Start = Key.FromText("ca"), End = SomeKey, IsReversed = true }, 50),
            "list all" => new ListKeys([], default, 1),
            "get" => Forwarded(new ReadKey(SomeKey, null)),
            "create" => Forwarded(WriteKey.Create(SomeKey, 1, "1.0"u8.ToArray())),
            "put" => Forwarded(WriteKey.Put(SomeKey, int.MaxValue, "2"u8.ToArray(), Record.Context)),
            "delete" => Forwarded(WriteKey.Delete(SomeKey, 2, null)),
            _ => Forwarded(WriteKey.Delete(SomeKey, 2, VersionVector.Empty)),
        };
        PeerRequest? received = null;
        using var server = new PeerServer((request, _) =>
        {
            received = request;
            return Task.FromResult<PeerResponse>(ReplicaMerged.Instance);
        });
        using var client = server.Client();

        sent = sent with { SenderId = PeerServer.ClientId, Ring = new(12, ulong.MaxValue) { PreviousDigest = 3, EndDigest = 5 } };
        await client.SendAsync(PeerServer.Member, sent, PeerServer.InSeconds(10), CancellationToken.None);

        Assert.Equal(Comparable(sent), Comparable(received!));
    }

    public static TheoryData<string> Responses =>
    [
        "read", "nothing", "merged", "coordinated", "pong", "roots", "keys", "verdicts", "reaped", "failure", "synced", "sought",
        "prepared", "objection", "page", "large page", "listed",
    ];

    [Theory]
    [MemberData(nameof(Responses))]
    public async Task Every_response_survives_a_round_trip(string name)
    {
        PeerResponse given = name switch
        {
            "read" => new ReplicaRead(Record),
            "nothing" => new ReplicaRead(DottedVersionVectorSet.Empty),
            "merged" => ReplicaMerged.Instance,
            "coordinated" => new OperationCoordinated(new OperationResult(OperationStatus.Found, "node-9", OperationEffect.None)
            {
                Versions = Record,
                Responders = ["a", "b"],
                UnresponsiveIds = ["c"],
                RequiredResponses = 2,
                ReplicaCount = 3,
            }),
            "pong" => new Pong(Echo, new MemberStatus(ulong.MaxValue, 3, 2, 1, new TransferProgress(1, 2, 3, 4.5))),
            "roots" =>
                new RootsCompared(
                    [new PartitionLeaves(7, [.. Enumerable.Range(0, HashTree.LeafCount).Select(leaf => (ulong)leaf)])], [1, 2]),
            "keys" => new KeysCompared([SomeKey]),
            "verdicts" => new TombstonesConfirmed([TombstoneVerdict.Confirmed, TombstoneVerdict.HintPending]),
            "reaped" => TombstonesReaped.Instance,
            "synced" => new MembersSynced("formed", [Member], ["node-3"]),
            "sought" =>
                new ClusterNotFound(
                    UnjoinedNode with { IsCreatingCluster = false, HasUnconfirmedSeeds = false }, [UnjoinedNode], "Another forms it."),
            "prepared" => new ChangePrepared(null),
            "objection" => new ChangePrepared("Not now."),
            "listed" => new KeysListed([new ListedKey(SomeKey, 2, 1 << 20, 1_795_000_000_000)], SomeKey),
            "page" => new RecordsPulled([KeyValuePair.Create(SomeKey, Record)], IsLastPage: true),
            "large page" =>
                new RecordsPulled(
                    [.. Enumerable.Range(0, 500).Select(number => KeyValuePair.Create(Key.FromText($"key-{number}"), Record))],
                    IsLastPage: false),
            _ => new PeerFailure(PeerFailureKind.StoreFull, "The disk is full."),
        };
        using var server = new PeerServer((_, _) => Task.FromResult(given));
        using var client = server.Client();

        var received = await client.SendAsync(
            PeerServer.Member, new ReadReplica(SomeKey), PeerServer.InSeconds(10), CancellationToken.None);

        if (given is OperationCoordinated { Result: OperationResult expected })
        {
            var result = (OperationResult)Assert.IsType<OperationCoordinated>(received).Result;
            Assert.Equal(expected.Versions, result.Versions);
            Assert.Equal(expected.Responders.AsEnumerable(), result.Responders);
            Assert.Equal(expected.UnresponsiveIds.AsEnumerable(), result.UnresponsiveIds);
            Assert.Equal(
                expected with { Responders = [], UnresponsiveIds = [], Versions = DottedVersionVectorSet.Empty },
                result with { Responders = [], UnresponsiveIds = [], Versions = DottedVersionVectorSet.Empty });
        }
        else
        {
            Assert.Equal(Comparable(given), Comparable(received));
        }
    }

    private static CoordinateOperation Forwarded(KeyOperation operation) => new(operation, new OperationId(ulong.MaxValue, 3), Echo);

    // Renders a message as text for comparison, including the bytes of its values. Equals is not enough, because it compares stored values
    // by their version metadata and ignores their bytes.
    private static string Comparable(PeerRequest request) => request switch
    {
        CoordinateOperation { Operation: WriteKey write } coordinate =>
            $"{write with { Value = null }} {Convert.ToHexString(write.Value.GetValueOrDefault().Span)} "
            + $"{coordinate.Id} {coordinate.ReceiverClockReading}",
        MergeReplica merge =>
            $"merge {merge.Key} {merge.Versions} {Convert.ToHexString(merge.Versions.Siblings[0].Value.Span)} {merge.Cause} {merge.ReceiverClockReading}",
        CompareRoots compare => string.Join(' ', compare.Roots),
        CompareKeys compare => $"{compare with { Digests = [] }} {string.Join(' ', compare.Digests)}",
        ConfirmTombstones confirm => $"confirm {string.Join(' ', confirm.Tombstones)}",
        ReapTombstones reap => $"reap {string.Join(' ', reap.Tombstones)}",
        SyncMembers sync => $"sync {sync.ClusterId} {string.Join(' ', sync.Versions)} {Comparable(sync.Records)}",
        FindCluster find => $"find {find.Self} {string.Join(' ', find.Others)}",
        ListKeys list => $"list {string.Join(' ', list.Partitions)} {list.Range} {list.Limit}",
        PrepareChange prepare => $"prepare {Comparable([prepare.Proposed])} {prepare.PredictedDigest} {prepare.IsForced}",
        _ => request.ToString(),
    } + $" of {request.SenderId} at {request.Ring}";

    private static string Comparable(IEnumerable<MemberRecord> records) =>
        string.Join(' ', records.Select(record => Convert.ToHexString(MemberRecordCodec.Encode(record))));

    private static string Comparable(PeerResponse response) => response switch
    {
        RootsCompared compared => string.Join(' ', compared.Different.Select(tree => $"{tree.Partition}: {string.Join(' ', tree.Leaves)}"))
            + string.Join(' ', compared.NotReady),
        KeysCompared compared => $"keys {string.Join(' ', compared.Different)}",
        TombstonesConfirmed confirmed => $"verdicts {string.Join(' ', confirmed.Verdicts)}",
        MembersSynced synced => $"{synced.ClusterId} {Comparable(synced.Records)} {string.Join(' ', synced.Wanted)}",
        ClusterNotFound notFound => $"{notFound.Self} {string.Join(' ', notFound.Others)} {notFound.Reason}",
        KeysListed listed => $"{string.Join(' ', listed.Keys)} {listed.ScannedUpTo}",
        RecordsPulled pulled => $"{string.Join(' ', pulled.Records)} {pulled.IsLastPage}",
        _ => response.ToString(),
    };
}
