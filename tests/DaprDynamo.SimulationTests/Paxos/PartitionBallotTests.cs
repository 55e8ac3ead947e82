using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.StoredRegisters;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>Tests that one promise serves all keys of a partition.</summary>
public sealed class PartitionBallotTests : IDisposable
{
    private const int GraceMs = 10_000;

    private static readonly IReadOnlyList<Key> Keys = ManyKeys.Of(100);

    private readonly Scenario _scenario =
        Scenario.Start(new StorageNodeOptions { TombstoneGraceMs = GraceMs, Paxos = new() { MaxIdleQueues = 0 } }, nodes: 3);

    private int _registerWrites;

    public PartitionBallotTests() => _scenario.Cluster.Nodes.ToList().ForEach(node => node.Disk.RegisterChanged += (_, before, after) =>
        _registerWrites += ReferenceEquals(before.Register, after.Register) ? 0 : 1);

    [Fact]
    public void New_and_cold_keys_write_only_an_accept_and_a_commit_on_each_replica()
    {
        Assert.Equal(6 * Keys.Count, CountRegisterWrites(() => OverwriteAll(Keys)));
        Assert.Equal(6 * Keys.Count, CountRegisterWrites(() => OverwriteAll(Keys)));
    }

    [Fact]
    public void Strong_reads_after_a_restart_write_no_register_and_soon_ask_only_a_majority()
    {
        OverwriteAll(Keys);
        _scenario.Run(TimeSpan.FromSeconds(1));
        _scenario.Cluster.Nodes.ToList().ForEach(static node => node.Crash());
        _scenario.Cluster.Nodes.ToList().ForEach(static node => node.Start());
        _scenario.Run(TimeSpan.FromSeconds(5));

        Assert.Equal(0, CountRegisterWrites(ReadAll));
        var requests = 0;
        _scenario.Cluster.Network.OnRequestSending += (_, _, request) => requests += request is PrepareRequest ? 1 : 0;
        ReadAll();
        Assert.Equal(Keys.Count, requests);

        void ReadAll() => Assert.All(Keys, key => Assert.Equal(["1"], ReadLinearizable(_scenario, _scenario.Cluster.Nodes[0], key)));
    }

    [Fact]
    public void Strong_read_settles_a_proposal_that_only_one_replica_holds()
    {
        var leader = _scenario.PreferenceList[0];
        var rival = new Ballot(1, 1);
        foreach (var holder in _scenario.PreferenceList.Skip(1))
        {
            _scenario.Cluster.Nodes.ToList().ForEach(node => Put(node, Scenario.SomeKey, new Register { PromisedBallot = rival }));
            Put(holder, Scenario.SomeKey, new Register { PromisedBallot = rival, Accepted = ProposalOf(rival, "minority") });

            Assert.Empty(ReadLinearizable(_scenario, leader, Scenario.SomeKey));

            _scenario.Run(TimeSpan.FromSeconds(1.5));
            Assert.Null(RegisterAt(holder, Scenario.SomeKey)!.Accepted);
        }
    }

    [Fact]
    public void Reaping_costs_each_partition_one_new_promise_and_its_keys_nothing()
    {
        OverwriteAll(Keys);
        Assert.All(Keys, key => _scenario.Execute(_scenario.Cluster.Nodes[0], WriteKey.Linearizable(key, null, null, Condition.AnyValue)));
        _scenario.RunUntil(() => _scenario.Cluster.Nodes.All(node => CountRegistersAt(_scenario, node) == 0), "all keys are reaped");

        Assert.Equal(6 * Keys.Count, CountRegisterWrites(() => OverwriteAll(Keys)));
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

    private void OverwriteAll(IReadOnlyList<Key> keys) => Assert.All(keys, key =>
        Assert.Equal(OperationStatus.Written, WriteLinearizable(_scenario, _scenario.Cluster.Nodes[0], key, "1", Condition.None).Status));

    private int CountRegisterWrites(Action operations)
    {
        _registerWrites = 0;
        operations();
        _scenario.Run(TimeSpan.FromSeconds(1));
        return _registerWrites;
    }
}
