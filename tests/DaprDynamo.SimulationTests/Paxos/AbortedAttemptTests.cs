using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>
/// Tests a Paxos proposer that aborts an attempt because one write of its batch has timed out, possibly after it has assigned dots to the
/// other writes.
/// </summary>
public class AbortedAttemptTests
{
    private static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Runs a batch of three writes, with the create at each position in turn. The proposer shuffles the batch, so all positions are needed
    /// to ensure that in one case the create runs first and is assigned a write ID (dot).
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Failed_create_is_not_mistaken_for_another_write_that_reuses_its_dot(int position)
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var leader = scenario.PreferenceList[0];
        scenario.Cluster.Network.Conditions.AddLatency(leader.NodeId, Latency);
        LoseResponsesToFirstProposal(scenario, leader);

        var (timedOut, create, overwrite) = scenario.Invoke(leader, node => RunBatchAsync(node, position));

        Assert.Equal((OperationStatus.QuorumNotReached, OperationEffect.None), (timedOut.Status, timedOut.Effect));
        Assert.Equal(OperationStatus.Written, overwrite.Status);
        Assert.Equal(OperationStatus.ConditionFailed, create.Status);
        Assert.Equal(["overwrite"], ReadLinearizable(scenario, leader, Scenario.SomeKey));
    }

    private static async Task<(OperationResult TimedOut, OperationResult Create, OperationResult Overwrite)> RunBatchAsync(
        SimulatedNode node, int positionOfCreate)
    {
        // Start a read that occupies the key's queue for one round trip, so that the writes queue up as one batch. One write times out
        // during Paxos phase 1.
        var read = ExecuteAsync(new ReadKey(Scenario.SomeKey, null) { IsLinearizable = true }, LongTimeout);
        await Task.Delay(Latency / 2, node.Clock!);
        var timedOut = Write("late", Condition.None);
        var create = Write("create", Condition.NoValue);
        var overwrite = Write("overwrite", Condition.None);
        List<WriteKey> writes = [timedOut, overwrite];
        writes.Insert(positionOfCreate, create);
        var results = writes.ToDictionary(write => write, write => ExecuteAsync(write, write == timedOut ? 2.5 * Latency : LongTimeout));
        await Task.WhenAll(read, results[timedOut]);

        // Write a value between the proposer's aborted first attempt at the batch and its second attempt. The second attempt then finds
        // that the key exists, rejects the create, and assigns a dot only to the overwrite.
        await ExecuteAsync(WriteKey.Put(Scenario.SomeKey, quorum: 1, "plain"u8.ToArray(), VersionVector.Empty), LongTimeout);
        return (await results[timedOut], await results[create], await results[overwrite]);

        Task<OperationResult> ExecuteAsync(KeyOperation operation, TimeSpan timeout) =>
            node.Engine!.Keys.ExecuteAsync(operation, Deadline.After(timeout, node.Clock!), CancellationToken.None);
    }

    /// <summary>
    /// Drops the responses to the first accept request. The proposer must then infer from the dots in the record which of its writes were
    /// chosen.
    /// </summary>
    private static void LoseResponsesToFirstProposal(Scenario scenario, SimulatedNode leader)
    {
        var network = scenario.Cluster.Network;
        var others = scenario.PreferenceList.Where(node => node != leader).Select(node => node.NodeId).ToHashSet();
        Action? reconnect = null;
        network.OnRequestSending = (from, _, request) =>
        {
            if (request is AcceptRequest)
            {
                reconnect ??= network.Conditions.Cut(others, new HashSet<string> { leader.NodeId });
            }
            else if (request is PrepareRequest && from == leader.NodeId && reconnect is not null)
            {
                reconnect();
                network.OnRequestSending = null;
            }
        };
    }

    private static WriteKey Write(string value, Condition expected) =>
        WriteKey.Linearizable(Scenario.SomeKey, null, Encoding.UTF8.GetBytes(value), expected);
}
