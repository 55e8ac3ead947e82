using System.Collections.Immutable;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Quorum;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Checkers;
using DaprDynamo.Simulation.Clients;
using Xunit;

namespace DaprDynamo.SimulationTests.Runs;

/// <summary>
/// Builds the history and final state of a run with one key and three replicas by hand, so that tests can violate invariants.
/// </summary>
internal sealed class HandMadeRun
{
    internal static readonly Key SomeKey = Key.FromText("some key");

    private readonly List<HistoryEntry> _history = [];
    private readonly Dictionary<string, DottedVersionVectorSet> _records = new(StringComparer.Ordinal);
    private readonly List<StoredHint> _hints = [];

    internal bool IsStrict { get; init; } = true;

    internal TimeSpan QuietSince { get; init; }

    /// <summary>Whether subsequent operations count as served only by primary replicas.</summary>
    internal bool IsServedByPrimaries { get; set; }

    internal List<IdleNode> IdleNodes { get; } = [];

    internal List<IdleNode> StoppedNodes { get; } = [];

    internal static Dot DotOf(int node, ulong counter) => new(new Actor($"node-{node}", 7, 1), counter);

    internal static VersionVector Context(params IEnumerable<Dot> dots) => VersionVector.FromRanges(dots.Select(dot => new DotRange(dot)));

    /// <summary>Builds a record with the given siblings, whose causal context also covers <paramref name="seen"/>.</summary>
    internal static DottedVersionVectorSet Record(
        VersionVector seen, params IEnumerable<(Dot Dot, int Value)> siblings) => DottedVersionVectorSet.FromParts(
        siblings.Aggregate(seen, (context, sibling) => context.With(sibling.Dot)),
        [.. siblings.Select(sibling => new Sibling(sibling.Dot, HistoryEntry.ValueOf(sibling.Value)))]);

    /// <summary>
    /// Adds a put to the history. If <paramref name="dot"/> is set, the put is acknowledged with that dot; otherwise it gets no response.
    /// The written value is the operation's sequence number.
    /// </summary>
    internal HistoryEntry Put(VersionVector context, Dot? dot)
    {
        var entry = Begin("client-1", WriteKey.Put(SomeKey, null, HistoryEntry.ValueOf(_history.Count + 1), context));
        if (dot is { } given)
        {
            End(entry, new OperationResult(OperationStatus.Written, "node-1", OperationEffect.Applied)
            {
                CausalContext = context.With(given),
                Versions = Record(context, (given, entry.Number)),
            });
        }

        return entry;
    }

    internal HistoryEntry Delete(VersionVector context)
    {
        var entry = Begin("client-1", WriteKey.Delete(SomeKey, null, context));
        return End(entry, ResultOf(OperationStatus.Deleted, "node-1", Record(context)));
    }

    internal HistoryEntry Read(DottedVersionVectorSet found, string client = "client-2")
    {
        var status = found.IsLive ? OperationStatus.Found : OperationStatus.NotFound;
        return End(
            Begin(client, new ReadKey(SomeKey, null)),
            new OperationResult(status, "node-2", OperationResult.EffectOf(status)) { Versions = found, CausalContext = found.Context });
    }

    /// <summary>Adds a linearizable write.</summary>
    /// <param name="expected">The write's condition.</param>
    /// <param name="before">The causal context when it was proposed.</param>
    /// <param name="isAcknowledged">Whether the client received the acknowledgement.</param>
    internal HistoryEntry WriteLinearizably(Condition expected, VersionVector before, Dot dot, bool isAcknowledged = true)
    {
        var entry = Begin("client-1", WriteKey.Linearizable(SomeKey, null, HistoryEntry.ValueOf(_history.Count + 1), expected));
        var record = Record(before, (dot, entry.Number));
        Registers.RecordProposal(SomeKey, record);
        return isAcknowledged
            ? End(entry, ResultOf(OperationStatus.Written, "node-1", record))
            : entry;
    }

    internal HistoryEntry ReadStrongly(DottedVersionVectorSet found) => End(
        Begin("client-2", new ReadKey(SomeKey, null) { IsLinearizable = true }),
        new OperationResult(
            found.IsLive ? OperationStatus.Found : OperationStatus.NotFound, "node-2", OperationEffect.None)
        { Versions = found, CausalContext = found.Context });

    /// <summary>Adds a conditional write that failed, and whose response reported the given record.</summary>
    internal HistoryEntry AddFailedConditionalWrite(Condition expected, DottedVersionVectorSet found) => End(
        Begin("client-2", WriteKey.Linearizable(SomeKey, null, HistoryEntry.ValueOf(_history.Count + 1), expected)),
        ResultOf(OperationStatus.ConditionFailed, "node-2", found));

    /// <summary>
    /// The Paxos proposals that the checkers treat as having been stored on the nodes' disks during this hand-written run.
    /// </summary>
    internal RegisterLog Registers { get; } = new();

    internal HistoryEntry Reject(OperationStatus status) => End(
        Begin("client-1", WriteKey.Put(SomeKey, null, HistoryEntry.ValueOf(_history.Count + 1), VersionVector.Empty)),
        new OperationResult(status, "node-1", OperationResult.EffectOf(status)));

    /// <summary>Sets the record that a node holds at the end of the run.</summary>
    internal void SetFinalRecord(int node, DottedVersionVectorSet record) => _records[$"node-{node}"] = record;

    internal void HoldEverywhere(DottedVersionVectorSet record)
    {
        for (var node = 1; node <= 3; node++)
        {
            SetFinalRecord(node, record);
        }
    }

    internal void Hint(DottedVersionVectorSet record) => _hints.Add(new StoredHint("node-1", SomeKey, record));

    internal CheckedRun ToCheckedRun() => new()
    {
        History = _history,
        Snapshots =
        [
            new ClusterSnapshot("at the end",
            [
                .. Enumerable.Range(1, 4).Select(number => $"node-{number}").Select(nodeId => new NodeSnapshot(
                    nodeId,
                    _records.TryGetValue(nodeId, out var record)
                        ? ImmutableDictionary<Key, DottedVersionVectorSet>.Empty.Add(SomeKey, record)
                        : ImmutableDictionary<Key, DottedVersionVectorSet>.Empty,
                    nodeId == "node-4" ? _hints : [],
                    [TreeOf(nodeId)])),
            ]),
        ],
        PrimariesOf = _ => ["node-1", "node-2", "node-3"],
        PartitionOf = _ => 0,
        UsesStrictQuorums = IsStrict,
        NetworkQuietSince = QuietSince,
        Registers = Registers,
        Quorum = new QuorumSettings(3, 2, 2),
        IdleNodes = IdleNodes,
        StoppedNodes = StoppedNodes,
        MaxIdleEvents = 10,
    };

    internal void AssertPasses() => Assert.Empty(AllCheckers.Check(ToCheckedRun()));

    /// <summary>Asserts that the checker reports a violation that contains the given text.</summary>
    internal void AssertCaughtBy<TChecker>(string naming)
        where TChecker : IChecker, new() =>
        Assert.Contains(new TChecker().Check(ToCheckedRun()), violation => violation.Contains(naming, StringComparison.Ordinal));

    private ulong? TreeOf(string nodeId) =>
        _records.TryGetValue(nodeId, out var record)
            ? ReplicasAreEqual.RootOf([new(SomeKey, record)])
            : 0;

    private HistoryEntry Begin(string client, KeyOperation operation)
    {
        var entry = new HistoryEntry(
            _history.Count + 1, client, "node-1", operation, TimeSpan.FromSeconds(_history.Count), TimeSpan.FromSeconds(1));
        _history.Add(entry);
        return entry;
    }

    private HistoryEntry End(HistoryEntry entry, OperationResult result)
    {
        entry.IsServedByPrimaries = IsServedByPrimaries;
        entry.Result = result with { RequiredResponses = 2, ReplicaCount = 3 };
        entry.CompletedAt = entry.InvokedAt + TimeSpan.FromMilliseconds(500);
        return entry;
    }

    private static OperationResult ResultOf(OperationStatus status, string nodeId, DottedVersionVectorSet record) =>
        new(status, nodeId, OperationResult.EffectOf(status)) { Versions = record, CausalContext = record.Context };
}
