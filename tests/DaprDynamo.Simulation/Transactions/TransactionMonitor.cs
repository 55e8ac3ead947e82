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
internal sealed class TransactionMonitor(Simulator simulator, SimulatedCluster cluster, RunOptions options, Random random)
{
    internal static readonly string[] CheckNames =
        [nameof(TransactionsAreAtomic), nameof(TransactionsAreSerializable), nameof(TransactionMonitor)];

    private readonly Dictionary<(Key, Dot), StoredValue> _stored = [];

    internal IReadOnlyList<Key> Keys { get; } = [.. Account.KeysOf(options.Transactions!), .. Account.GroupKeys];

    internal TransactionClients Clients { get; } = new(simulator, cluster, options, random);

    internal TransactionRunLog Log => new(Clients.History, [.. _stored.Values]);

    internal void Start()
    {
        cluster.OnNodeAdded += Watch;
        foreach (var node in cluster.Nodes)
        {
            Watch(node);
        }

        Clients.Start();
    }

    /// <summary>Checks a run that has ended.</summary>
    internal IEnumerable<string> Check(bool mayReadsMissWrites)
    {
        var run = Log with { MayReadsMissWrites = mayReadsMissWrites };
        return
        [
            .. TransactionsAreAtomic.Check(run).Select(violation => $"{nameof(TransactionsAreAtomic)}: {violation}"),
            .. TransactionsAreSerializable.Check(run).Select(violation => $"{nameof(TransactionsAreSerializable)}: {violation}"),
            .. CheckNothingIsLocked().Select(violation => $"{nameof(TransactionMonitor)}: {violation}"),
        ];
    }

    private IEnumerable<string> CheckNothingIsLocked()
    {
        if (Clients.Audit is not { } audit)
        {
            return [];
        }

        var locked = FindLocks();
        return audit.HasSucceeded ? locked : locked.Prepend($"{audit} failed, although all faults had healed.");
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
        foreach (var sibling in record.Siblings.Where(sibling => Keys.Contains(key) && !_stored.ContainsKey((key, sibling.Dot))))
        {
            _stored[(key, sibling.Dot)] = new(key, sibling.Dot, Account.Decode(sibling.Value));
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
