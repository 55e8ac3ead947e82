using DaprDynamo.Core.Merkle;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Simulation.Checkers;

/// <summary>
/// Checks convergence: a key's replicas all hold the same record (or all hold none), no other node holds a record of the key, and each
/// partition's hash tree matches its records.
/// </summary>
internal sealed class ReplicasAreEqual : IChecker
{
    public string? ExcuseFor(CheckedRun run) => run.Snapshots.Count > 0 ? null : Excuses.NotConverged;

    public IEnumerable<string> Check(CheckedRun run) => run.Snapshots.SelectMany(snapshot => Check(run, snapshot));

    internal static IEnumerable<string> Check(CheckedRun run, ClusterSnapshot snapshot)
    {
        snapshot = snapshot with { Nodes = [.. snapshot.Nodes.Select(node => node.WithAllRecords())] };
        foreach (var key in snapshot.Nodes.SelectMany(node => node.Records.Keys).Distinct())
        {
            var primaries = run.PrimariesOf(key);
            if (snapshot.Nodes.FirstOrDefault(node => node.NodeId == primaries[0]) is not { } expected)
            {
                yield return $"key '{key}': {primaries[0]}, its first primary {snapshot.Moment}, does not exist.";
                continue;
            }

            foreach (var node in snapshot.Nodes)
            {
                if (!primaries.Contains(node.NodeId))
                {
                    if (node.Records.ContainsKey(key))
                    {
                        yield return $"key '{key}': {node.NodeId} {snapshot.Moment} holds {node.RecordOf(key)}, "
                            + "though it is not a primary replica.";
                    }
                }
                else if (!AreEqual(node.RecordOf(key), expected.RecordOf(key))
                    || node.Records.ContainsKey(key) != expected.Records.ContainsKey(key))
                {
                    yield return $"key '{key}': {snapshot.Moment} {node.NodeId} holds {node.RecordOf(key)}, "
                        + $"and {expected.NodeId} holds {expected.RecordOf(key)}.";
                }
            }
        }

        foreach (var violation in snapshot.Nodes.SelectMany(node => CheckTrees(run, snapshot, node)))
        {
            yield return violation;
        }
    }

    /// <summary>Computes the root hash of a partition that holds these records.</summary>
    public static ulong RootOf(IEnumerable<KeyValuePair<Key, DottedVersionVectorSet>> records)
    {
        var tree = new MutableHashTree();
        foreach (var (key, record) in records)
        {
            tree.ApplyRecordChange(key, before: 0, RecordDigest.Of(key, record));
        }

        return tree.Snapshot.Root;
    }

    private static IEnumerable<string> CheckTrees(CheckedRun run, ClusterSnapshot snapshot, NodeSnapshot node)
    {
        foreach (var partition in node.Records.GroupBy(pair => run.PartitionOf(pair.Key)))
        {
            var expected = RootOf(partition);
            var actual = partition.Key < node.HashTreeRoots.Count ? node.HashTreeRoots[partition.Key] : null;
            if (actual != expected)
            {
                yield return $"partition {partition.Key}: {snapshot.Moment} the hash tree of {node.NodeId} has the root {actual:x}, "
                    + $"but its records hash to {expected:x}.";
            }
        }
    }

    private static bool AreEqual(DottedVersionVectorSet left, DottedVersionVectorSet right) =>
        left.Equals(right) && left.Siblings.Zip(right.Siblings).All(pair => pair.First.Value.Span.SequenceEqual(pair.Second.Value.Span));
}
