using System.Text;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>
/// Reads and writes keys' Paxos state (registers) directly on the disks of a simulated cluster, and runs linearizable operations.
/// </summary>
internal static class StoredRegisters
{
    /// <summary>Reads a key's Paxos state from a node's disk; null if the node has none.</summary>
    internal static Register? RegisterAt(SimulatedNode node, Key key) =>
        StoredAt(node, key) is { } stored ? RegisterCodec.Decode(stored.Bytes) : null;

    /// <summary>Reads a key's Paxos state (register) from a node's disk without decoding it; null if the node has none.</summary>
    internal static StoredRegister? StoredAt(SimulatedNode node, Key key) =>
        StoredPages.ResultOf(node.Disk.DurableStore.ReadRegisterAsync(key, CancellationToken.None));

    /// <summary>Counts the keys for which a node's disk holds Paxos state.</summary>
    internal static int CountRegistersAt(
        Scenario scenario, SimulatedNode node) => Enumerable.Range(0, scenario.Cluster.Settings.Space.Count)
        .Sum(partition =>
            StoredPages.ResultOf(node.Disk.DurableStore.ReadRegistersAsync(partition, null, int.MaxValue, CancellationToken.None)).Count);

    internal static void Put(SimulatedNode node, Key key, StoredRegister? register) =>
        StoredPages.ResultOf(
            node.Disk.DurableStore.ChangeRegisterAsync(key, held => held with { Register = register }, CancellationToken.None));

    internal static void Put(SimulatedNode node, Key key, Register register) =>
        Put(node, key, new StoredRegister(RegisterCodec.Encode(register)));

    /// <summary>Creates a proposal whose value replaces the versions in <paramref name="seen"/>.</summary>
    internal static Proposal ProposalOf(Ballot ballot, string value, VersionVector? seen = null)
    {
        var change = DottedVersionVectorSet.FromParts(seen ?? VersionVector.Empty, [])
            .Write(seen ?? VersionVector.Empty, new Actor("node-9", ballot.Number, 1), Encoding.UTF8.GetBytes(value), out _);
        return new Proposal(new ProposalId(ballot, 1), change, []);
    }

    /// <summary>Sends a node a prepare request for <see cref="Scenario.SomeKey"/>, as a proposer would.</summary>
    internal static PeerResponse SendPrepare(Scenario scenario, SimulatedNode node, Ballot ballot) =>
        scenario.Send(node, new PrepareRequest(Scenario.SomeKey, ballot));

    /// <summary>Runs a linearizable write.</summary>
    internal static OperationResult WriteLinearizable(Scenario scenario, SimulatedNode at, Key key, string value, Condition condition) =>
        scenario.Execute(at, WriteKey.Linearizable(key, null, Encoding.UTF8.GetBytes(value), condition));

    /// <summary>Creates an If-Match condition for the ETag of a result.</summary>
    internal static Condition IfMatch(OperationResult result) =>
        Condition.AnyValue with { IfMatchTags = [RecordTag.Of(result.Versions)!.Value] };

    /// <summary>Runs a linearizable read, and returns the key's values.</summary>
    internal static string[] ReadLinearizable(Scenario scenario, SimulatedNode at, Key key)
    {
        var read = scenario.Execute(at, new ReadKey(key, null) { IsLinearizable = true });
        Assert.Contains(read.Status, new[] { OperationStatus.Found, OperationStatus.NotFound });
        return Scenario.ValuesOf(read.Versions);
    }
}
