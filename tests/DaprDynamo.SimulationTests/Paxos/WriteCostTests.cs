using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>Tests what linearizable operations write and send when the proposer remembers nothing of their keys.</summary>
public sealed class WriteCostTests : IDisposable
{
    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(100);

    private readonly Scenario _scenario = Scenario.Start(new StorageNodeOptions().RememberingIdleKeys(0), nodes: 3);

    private int _registerWrites;

    public WriteCostTests() => _scenario.Cluster.Nodes.ToList().ForEach(node => node.Disk.RegisterChanged += (_, before, after) =>
        _registerWrites += ReferenceEquals(before.Register, after.Register) ? 0 : 1);

    [Fact]
    public void New_key_is_promised_by_a_majority_and_a_cold_key_needs_no_new_promise()
    {
        Assert.Equal(8 * Keys.Count, CountRegisterWrites(() => OverwriteAll(Keys)));
        Assert.Equal(6 * Keys.Count, CountRegisterWrites(() => OverwriteAll(Keys)));
    }

    [Theory]
    [InlineData(1_000_000, false)]
    [InlineData(1_000, true)]
    [Trait("Tier", "CI")]
    public void Evicted_key_needs_no_phase_1_while_its_ballot_fits(long idleBallotsSizeBytes, bool preparesAgain)
    {
        var engine = new StorageNodeOptions { Paxos = new() { MaxIdleQueues = 0 } };
        using var scenario = Scenario.Start(engine with { Capacity = new() { IdleBallotsSizeBytes = idleBallotsSizeBytes } }, nodes: 3);
        var hasPrepared = false;
        OverwriteAll(scenario, Keys);
        scenario.Run(TimeSpan.FromSeconds(1));
        scenario.Cluster.Network.OnRequestSending += (_, _, request) => hasPrepared |= request.Unbundle().OfType<PrepareRequest>().Any();

        OverwriteAll(scenario, Keys);

        Assert.Equal(preparesAgain, hasPrepared);
    }

    [Fact]
    public void Strong_reads_of_absent_keys_write_nothing_while_a_replica_is_down()
    {
        var nodes = _scenario.Cluster.Nodes;
        OverwriteAll([.. Keys.Take(50)]);
        _scenario.Run(TimeSpan.FromSeconds(1));
        nodes[1].Crash();
        _scenario.Run(TimeSpan.FromSeconds(5));

        Assert.Equal(0, CountRegisterWrites(() =>
            Assert.All(Keys.Skip(50), key => Assert.Empty(ReadLinearizable(_scenario, nodes[0], key)))));
    }

    [Fact]
    public void Concurrent_commits_share_messages_and_do_not_repeat_the_value()
    {
        OverwriteAll(Keys);
        _scenario.Run(TimeSpan.FromSeconds(1));
        List<PeerRequest> commits = [];
        _scenario.Cluster.Network.OnRequestSending += (_, _, request) => commits.AddRange(request.IsCommit() ? [request] : []);

        _scenario.ExecuteAll(Keys.Select(key =>
            (_scenario.Cluster.Nodes[0], (KeyOperation)WriteKey.Linearizable(key, null, "2"u8.ToArray(), Condition.None))));
        _scenario.Run(TimeSpan.FromSeconds(1));

        Assert.Equal(2 * Keys.Count, commits.SelectMany(static message => message.Unbundle()).OfType<CommitByIdRequest>().Count());
        Assert.InRange(commits.Count, 1, Keys.Count / 2);
    }

    public void Dispose() => _scenario.Dispose();

    private static void OverwriteAll(Scenario scenario, IReadOnlyList<Key> keys) => Assert.All(keys, key =>
        Assert.Equal(OperationStatus.Written, WriteLinearizable(scenario, scenario.Cluster.Nodes[0], key, "1", Condition.None).Status));

    private void OverwriteAll(IReadOnlyList<Key> keys) => OverwriteAll(_scenario, keys);

    private int CountRegisterWrites(Action operations)
    {
        _registerWrites = 0;
        operations();
        _scenario.Run(TimeSpan.FromSeconds(1));
        return _registerWrites;
    }
}
