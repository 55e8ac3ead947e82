using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Time;

namespace DaprDynamo.Simulation.Transactions;

/// <summary>
/// Runs the transaction clients, and records every value that reaches a record on any disk. Any read, list, watch or backup could show
/// such a value, so the checkers treat it as seen.
/// </summary>
internal sealed class TransactionMonitor(
    Simulator simulator, SimulatedCluster cluster, RunOptions run, TransactionOptions options, Random random)
{
    internal static readonly string[] CheckNames =
        [nameof(TransactionsAreAtomic), nameof(TransactionsAreSerializable), nameof(TransactionMonitor)];

    private readonly Dictionary<(Key, Dot), StoredValue> _stored = [];
    private readonly Dictionary<(Key Key, Dot Dot), Ledger> _storedLedgers = [];
    private readonly Dictionary<(Key Key, Dot Dot), Session> _storedSessions = [];

    internal IReadOnlyList<Key> AccountKeys { get; } = [.. Account.KeysOf(options), .. Account.GroupKeys];

    internal IReadOnlyList<Key> Keys =>
        [.. AccountKeys, .. options.PatchRequests == 0 ? [] : Ledger.Keys, .. options.SessionRequests == 0 ? [] : Session.Keys];

    internal TransactionClients Clients { get; } = new(
        simulator, cluster, run, new TransactionGenerator(options, mayExpire: run.Clients.Expiry is not null, random), options, random);

    /// <summary>These pause twice as long, so that their fewer requests meet as many faults.</summary>
    internal TransactionClients PatchClients { get; } = new(
        simulator, cluster, run, new PatchGenerator(random),
        options with { Requests = options.PatchRequests, ThinkTimeMean = options.ThinkTimeMean * 2 }, random);

    /// <summary>These pause half as long, so that their requests overlap.</summary>
    internal TransactionClients SessionClients { get; } = new(
        simulator, cluster, run, new SessionGenerator(options.SessionRequests, random),
        options with { Requests = options.SessionRequests, ThinkTimeMean = options.ThinkTimeMean / 2 }, random)
    {
        Calm = new(simulator, cluster, run),
    };

    internal List<TransactionClients> AllClients => [.. new[] { Clients, PatchClients, SessionClients }.Where(each => each.HasRequests)];

    internal bool IsDone => Clients.IsDone && PatchClients.IsDone && SessionClients.IsDone;

    internal int RequestsInFlight => Clients.RequestsInFlight + PatchClients.RequestsInFlight + SessionClients.RequestsInFlight;

    internal bool HasAppliedPatch => _storedLedgers.Count > 0;

    internal TransactionRunLog Log => new(Clients.History, [.. _stored.Values]);

    internal void Start()
    {
        cluster.OnNodeAdded += Watch;
        foreach (var node in cluster.Nodes)
        {
            Watch(node);
        }

        AllClients.ForEach(static clients => clients.Start());
    }

    /// <summary>Checks a run that has ended.</summary>
    internal IEnumerable<string> Check(bool mayReadsMissWrites)
    {
        var log = Log with { MayReadsMissWrites = mayReadsMissWrites };
        return
        [
            .. TransactionsAreAtomic.Check(log).Select(violation => $"{nameof(TransactionsAreAtomic)}: {violation}"),
            .. TransactionsAreSerializable.Check(log).Select(violation => $"{nameof(TransactionsAreSerializable)}: {violation}"),
            .. CheckPatches().Select(violation => $"{nameof(PatchesAreExact)}: {violation}"),
            .. CheckSessions().Select(violation => $"{nameof(DeletesAndRenewalsAreOrdered)}: {violation}"),
            .. CheckNothingIsLocked().Select(violation => $"{nameof(TransactionMonitor)}: {violation}"),
        ];
    }

    private IEnumerable<string> CheckPatches() =>
        new PatchesAreExact(PatchClients.History, _storedLedgers.ToLookup(pair => pair.Key.Key, pair => pair.Value)).Check();

    private IEnumerable<string> CheckSessions() =>
        new DeletesAndRenewalsAreOrdered(SessionClients.History, _storedSessions.ToLookup(pair => pair.Key.Key, pair => pair.Value))
            .Check();

    private IEnumerable<string> CheckNothingIsLocked()
    {
        var audits = AllClients.Select(static clients => clients.Audit).OfType<TransactionEntry>().ToList();
        var failures = audits.Where(audit => !audit.HasSucceeded).Select(audit => $"{audit} failed, although all faults had healed.");
        return audits.Count == 0 ? [] : failures.Concat(FindLocks());
    }

    private IEnumerable<string> FindLocks() =>
        from node in cluster.Nodes
        from key in Keys
        where cluster.View.IsReplica(node.NodeId, key) && StoredPages.RegisterOf(node.Disk.DurableStore, key).Accepted?.Role is not null
        select $"key '{key}' is still locked on {node.NodeId}.";

    private void Watch(SimulatedNode node)
    {
        node.Disk.RecordStored += Record;
        node.Disk.RegisterChanged += (key, _, after) => Trace(node.NodeId, key, after.Register);
    }

    private void Record(Key key, DottedVersionVectorSet record)
    {
        foreach (var sibling in record.Siblings.Where(sibling => AccountKeys.Contains(key) && !_stored.ContainsKey((key, sibling.Dot))))
        {
            _stored[(key, sibling.Dot)] = new(key, sibling.Dot, Account.Decode(sibling.Value));
        }

        foreach (var sibling in record.Siblings.Where(each => Ledger.Keys.Contains(key) && !_storedLedgers.ContainsKey((key, each.Dot))))
        {
            _storedLedgers[(key, sibling.Dot)] = Ledger.Decode(sibling.Value);
        }

        foreach (var sibling in record.Siblings.Where(each => Session.Keys.Contains(key) && !_storedSessions.ContainsKey((key, each.Dot))))
        {
            _storedSessions[(key, sibling.Dot)] = Session.Of(sibling);
        }
    }

    private void Trace(string nodeId, Key key, StoredRegister? register)
    {
        if (register is { Bytes.IsEmpty: false } && RegisterCodec.Decode(register.Bytes).Accepted?.Role is { } role)
        {
            var detail = role is Intent intent ? $"intent {intent.Id:x} with anchor {intent.Anchor}" : "decision";
            simulator.Trace.Write(simulator.NowTicks, nodeId, $"{key} has the {detail} of attempt {role.AttemptId:x}");
        }
    }
}
