using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Disks;
using DaprDynamo.Simulation.Network;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Runs;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.Simulation.Time;
using DaprDynamo.SimulationTests.Scenarios;
using Xunit;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Transactions;

/// <summary>Tests what a client sees of transactions.</summary>
public sealed class TransactionTests : IDisposable
{
    private static readonly RequestIdentity Identity = new(Id: 7, Fingerprint: 1);

    private readonly Scenario _scenario = Scenario.Start(new StorageNodeOptions().RememberingIdleKeys(50));
    private readonly Key[] _keys;

    public TransactionTests() => _keys = _scenario.SpreadKeys(3);

    [Theory]
    [InlineData(null, 2)]
    [InlineData(3, 3)]
    public void Write_quorum_stores_every_key_before_the_response(int? quorum, int copies)
    {
        var replicas = _scenario.ReplicasOf(_keys[0]);
        _scenario.Cluster.Network.Conditions.AddLatency(replicas[2].NodeId, TimeSpan.FromMilliseconds(100));

        var result = _scenario.Transact(replicas[0], new([.. _keys.Select(key => Put(key, "1"))]) { Quorum = quorum });

        Assert.Equal(OperationStatus.Written, result.Outcome.Status);
        Assert.All(_keys, key =>
            Assert.InRange(_scenario.ReplicasOf(key).Count(node => TagAt(node, key) == TagOf(result, key)), copies, 3));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Failed_condition_is_named_and_changes_no_key(int failing)
    {
        _scenario.Transact(Put(_keys[failing], "old"));

        var result = _scenario.Transact([.. _keys.Select(key => Put(key, "new", Condition.NoValue))]);

        Assert.Equal((OperationStatus.ConditionFailed, failing + 1), (result.Outcome.Status, result.RejectedNumber));
        Assert.Equal(["old"], Scenario.ValuesOf(result.Outcome.Versions));
        Assert.Equal(_keys.Select(key => key == _keys[failing] ? "old" : ""), _scenario.ReadAll(_keys));
    }

    [Fact]
    public void Operations_on_one_key_apply_in_order_and_may_delete_a_missing_key()
    {
        var result = _scenario.Transact(
            Put(_keys[0], "1"), Delete(_keys[1]), Put(_keys[2], "1"), Delete(_keys[0]), Put(_keys[0], "2", Condition.NoValue),
            Check(_keys[2], Condition.AnyValue), Delete(_keys[2]));

        Assert.Equal([_keys[0]], result.Records.Keys);
        Assert.Equal(["2", "", ""], _scenario.ReadAll(_keys));
    }

    [Fact]
    public void Retry_returns_the_first_versions_and_does_not_write_again()
    {
        var create = new Transaction([.. _keys.Select(key => Put(key, "1", Condition.NoValue))]) { IdempotencyIdentity = Identity };
        var first = _scenario.Transact(_scenario.AnyNode(), create);
        _scenario.Transact(Delete(_keys[0]), Put(_keys[1], "2"));

        var retry = _scenario.Transact(_scenario.Cluster.Nodes[^1], create);

        Assert.Equal((OperationStatus.Written, RetryKind.Replay), (retry.Outcome.Status, retry.Outcome.RetryKind));
        Assert.All(_keys, key => Assert.Equal(TagOf(first, key), TagOf(retry, key)));
        Assert.Equal(["", "2", "1"], _scenario.ReadAll(_keys));
    }

    [Fact]
    public void Retry_of_a_rejected_transaction_is_rejected_although_its_conditions_hold()
    {
        var create = new Transaction([.. _keys.Select(key => Put(key, "1", Condition.NoValue))]) { IdempotencyIdentity = Identity };
        _scenario.Transact(Put(_keys[2], "taken"));
        _scenario.Transact(_scenario.AnyNode(), create);
        _scenario.Transact(Delete(_keys[2]));

        var retry = _scenario.Transact(_scenario.AnyNode(), create);

        Assert.Equal((OperationStatus.ConditionFailed, 3), (retry.Outcome.Status, retry.RejectedNumber));
        Assert.Equal(["", "", ""], _scenario.ReadAll(_keys));
    }

    [Fact]
    public void Idempotency_key_of_another_transaction_is_rejected()
    {
        _scenario.Transact(_scenario.AnyNode(), new([Put(_keys[0], "1"), Put(_keys[1], "1")]) { IdempotencyIdentity = Identity });
        var other = new Transaction([Put(_keys[0], "2"), Put(_keys[2], "2")]) { IdempotencyIdentity = Identity with { Fingerprint = 2 } };

        var result = _scenario.Transact(_scenario.AnyNode(), other);

        Assert.Equal((OperationStatus.ConditionFailed, RetryKind.KeyReused), (result.Outcome.Status, result.Outcome.RetryKind));
        Assert.Equal(["1", "1", ""], _scenario.ReadAll(_keys));
    }

    [Fact]
    public void Check_of_an_expired_lock_fails()
    {
        var held = _scenario.Transact(Put(_keys[1], "owner") with { ExpiresAtMs = SimulatedClock.UnixMsAt(_scenario.Now) + 1_000 });
        var isHeld = Condition.AnyValue with { IfMatchTags = [TagOf(held, _keys[1])!.Value] };
        var fenced = new[] { Put(_keys[0], "1", Condition.None with { IfNoneMatchTags = isHeld.IfMatchTags }), Check(_keys[1], isHeld) };
        Assert.Equal(OperationStatus.Written, _scenario.Transact(fenced).Outcome.Status);

        _scenario.Run(TimeSpan.FromSeconds(2));

        Assert.Equal(2, _scenario.Transact(fenced).RejectedNumber);
    }

    [Fact]
    public void Read_beyond_its_size_limit_fails_and_unlocks_its_keys()
    {
        _scenario.Transact([.. _keys.Select(key => Put(key, new string('x', 40_000)))]);

        var result = _scenario.Transact(_scenario.AnyNode(), new([.. _keys.Select(Get)]) { MaxReadSizeBytes = 100_000 });
        _scenario.Run(TimeSpan.FromMilliseconds(100));

        Assert.Equal(OperationStatus.LeftOut, result.Outcome.Status);
        Assert.False(_scenario.IsAnyLocked(_keys));
        Assert.All(_scenario.ReadAll(_keys), value => Assert.Equal(40_000, value.Length));
    }

    [Fact]
    public void Each_key_gets_one_proposal_even_with_more_keys_than_idle_queues()
    {
        var keys = ManyKeys.Of(600);
        var proposals = new HashSet<(Key, ProposalId)>();
        _scenario.Cluster.Network.OnRequestSending += (_, _, request) =>
            proposals.UnionWith(request.Unbundle().OfType<AcceptRequest>().Select(accept => (accept.Key, accept.Proposal.Id)));

        var result = _scenario.Transact([.. keys.Select(key => Put(key, "1"))]);

        Assert.Equal((OperationStatus.Written, keys.Count), (result.Outcome.Status, proposals.Count));
    }

    [Fact]
    [Trait("Tier", "CI")]
    public void Competing_transactions_and_strong_reads_all_succeed()
    {
        var keys = ManyKeys.Of(6);
        var statuses = new List<OperationStatus>();
        for (var client = 0; client < 8; client++)
        {
            var random = new Random(client);
            _ = _scenario.Invoke(_scenario.Cluster.Nodes[client % 5], node => Task.FromResult(RunClientAsync(node, random)));
        }

        _scenario.RunUntil(() => statuses.Count == 8 * 20, "all clients finish");

        Assert.All(statuses, status => Assert.Contains(status, new[] { OperationStatus.Written, OperationStatus.Found }));
        Assert.Single(_scenario.ReadAll([.. keys]).Distinct());

        async Task RunClientAsync(SimulatedNode node, Random random)
        {
            for (var i = 0; i < 10; i++)
            {
                var value = $"{random.Next()}";
                var written = await TransactAsync(node, new([.. keys.OrderBy(_ => random.Next()).Select(key => Put(key, value))]));
                var read = new ReadKey(keys[random.Next(keys.Count)], Quorum: null) { IsLinearizable = true };
                var found = await node.Engine!.Keys.ExecuteAsync(read, Deadline.After(ClientTimeout, node.Clock!), default);
                statuses.AddRange(written.Outcome.Status, found.Status);
            }
        }
    }

    public void Dispose() => _scenario.Dispose();

    private static RecordTag? TagOf(TransactionResult result, Key key) => RecordTag.Of(result.Records[key]);

    private static RecordTag? TagAt(SimulatedNode node, Key key) =>
        RecordTag.Of(StoredPages.RecordOf(node.Disk.DurableStore, key)?.Versions ?? DottedVersionVectorSet.Empty);
}
