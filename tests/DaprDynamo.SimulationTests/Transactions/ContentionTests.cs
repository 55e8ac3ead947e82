using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Transactions;

/// <summary>Clients and proposers that compete for keys slow each other down, but do not stop each other.</summary>
public sealed class ContentionTests
{
    private static readonly StorageNodeOptions Engine = new();
    private static readonly Key[] HotKeys = [.. ManyKeys.Of(5)];

    [Fact]
    [Trait("Tier", "CI")]
    public void Two_hundred_clients_on_five_keys_keep_the_goodput_of_eight()
    {
        var random = new Random(1);

        var few = RunClients(8, WriteThreeKeys);
        var many = RunClients(200, WriteThreeKeys);

        Assert.InRange(many.Count(result => result.HasWritten), few.Count(result => result.HasWritten) * 0.8, double.MaxValue);
        Assert.DoesNotContain(many, result => result.Effect == OperationEffect.Unknown);

        IEnumerable<TransactionOperation> WriteThreeKeys(int client) =>
            HotKeys.OrderBy(_ => random.Next()).Take(3).Select(key => Put(key, "1"));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Sixty_four_clients_on_five_keys_all_succeed_and_undo_little_work()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var random = new Random(1);
        var clients = Enumerable.Range(0, 64)
            .Select(client => scenario.RepeatTransaction(
                scenario.Cluster.Nodes[client % 3], () => HotKeys.OrderBy(_ => random.Next()).Take(3).Select(key => Put(key, "1"))))
            .ToList();

        var changes = scenario.CountRegisterChanges(() => scenario.Run(ClientTimeout));

        // Without an abort, each of three replicas of three keys accepts and commits.
        var results = clients.SelectMany(ofClient => ofClient).ToList();
        Assert.All(clients, ofClient => Assert.Equal([OperationStatus.Written], ofClient.Select(result => result.Status).Distinct()));
        Assert.InRange((double)changes / results.Count / (3 * 3 * 2), 0.9, 2);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Transactions_that_check_the_same_key_never_have_an_unknown_outcome()
    {
        var results = RunClients(300, client => [Check(HotKeys[0], Condition.AnyValue), Put(Key.FromText($"own/{client}"), "1")]);

        Assert.Contains(results, result => result.HasWritten);
        Assert.DoesNotContain(results, result => result.Effect == OperationEffect.Unknown);
    }

    [Fact]
    public void Transactions_that_miss_their_turn_deadline_are_rejected_and_name_the_key()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var counter = Key.FromText("unread");

        var results = scenario.Invoke(scenario.AnyNode(), async node =>
        {
            var turnDeadline = Deadline.After(TimeSpan.FromMilliseconds(20), node.Clock!);
            List<Task<TransactionResult>> burst = [.. ManyKeys.Of(50).Select(key => TransactAsync(
                node, new([Put(key, "1", Condition.NoValue), Put(counter, "1")]) { TurnDeadline = turnDeadline }))];
            List<TransactionResult> ended = [];
            foreach (var transaction in burst)
            {
                ended.Add(await transaction);
            }

            return ended;
        });

        Assert.Equal(
            [(OperationStatus.Written, OperationEffect.Applied, null), (OperationStatus.Overloaded, OperationEffect.None, counter)],
            results.Select(result => (result.Outcome.Status, result.Outcome.Effect, result.BusyKey)).Distinct());
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Writer_of_large_values_gets_its_turns_among_small_ones()
    {
        var large = new string('x', Engine.Capacity.MaxSmallRecordSizeBytes + 1);
        var largeCount = 0;

        var results = RunClients(9, client =>
        {
            largeCount += client == 0 ? 1 : 0;
            return HotKeys[..2].Select(key => Put(key, client == 0 ? large : "1"));
        });

        Assert.All(results, result => Assert.True(result.HasWritten));
        Assert.InRange(largeCount, results.Count / 9 / 2, int.MaxValue);
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Node_that_does_not_know_the_cluster_time_starves_no_transaction()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var nodes = scenario.Cluster.Nodes;
        nodes[2].Crash();
        nodes[0].Crash();
        nodes[0].WallClock.Skew = TimeSpan.FromMinutes(-4);
        nodes[0].Start();
        scenario.Run(TimeSpan.FromSeconds(10));

        // Each node locks the other's anchor, so that only the start order decides between them.
        var clients = Enumerable.Range(0, 8)
            .Select(client => scenario.RepeatTransaction(
                nodes[client % 2], () => [Put(HotKeys[client % 2], "1"), Put(HotKeys[1 - (client % 2)], "1")]))
            .ToList();
        scenario.Run(ClientTimeout * 2);

        Assert.All(clients, ofClient => Assert.Equal([OperationStatus.Written], ofClient.Select(result => result.Status).Distinct()));
    }

    [Fact]
    public void Reader_behind_a_broken_link_starves_no_transaction()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        Key[] keys = [.. ManyKeys.Of(150)];
        var replicas = scenario.ReplicasOf(keys[0]);
        scenario.Cluster.Network.Conditions.Cut(new HashSet<string> { replicas[0].NodeId }, new HashSet<string> { replicas[1].NodeId });
        scenario.Run(TimeSpan.FromSeconds(8));
        var read = new ReadKey(keys[0], Quorum: null) { IsLinearizable = true };
        var reads = scenario.Repeat(
            replicas[1], node => node.Engine!.Keys.ExecuteAsync(read, Deadline.After(ClientTimeout, node.Clock!), default));

        var result = scenario.Transact(replicas[2], new([.. keys.Select(key => Put(key, "1"))]));

        Assert.True(result.IsSuccess);
        Assert.Equal([replicas[2].NodeId], reads.Select(each => each.Coordinator).Distinct());
    }

    [Fact]
    public void Crash_and_restart_of_a_peer_do_not_count_as_a_broken_link()
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        var reports = new List<NodeHealth>();
        scenario.Cluster.Network.OnResponseSending = (_, _, response) => reports.AddRange(response is Pong pong ? [pong.Health] : []);

        scenario.Cluster.Nodes[0].Crash();
        scenario.Run(TimeSpan.FromSeconds(10));
        scenario.Cluster.Nodes[0].Start();
        scenario.Run(TimeSpan.FromSeconds(10));

        Assert.Contains(reports, health => !health.SuspectIds.IsEmpty);
        Assert.DoesNotContain(reports, health => health.HasBrokenLink);
    }

    private static List<OperationResult> RunClients(int count, Func<int, IEnumerable<TransactionOperation>> next)
    {
        using var scenario = Scenario.Start(Engine, nodes: 3);
        scenario.Transact([.. HotKeys.Select(key => Put(key, "0"))]);
        var clients = Enumerable.Range(0, count)
            .Select(client => scenario.RepeatTransaction(scenario.Cluster.Nodes[client % 3], () => next(client)))
            .ToList();
        scenario.Run(ClientTimeout * 2);
        return [.. clients.SelectMany(results => results)];
    }
}
