using System.Text;
using DaprDynamo.Cluster.Configuration;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Transactions;
using DaprDynamo.Core.Patching;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.Simulation.Time;
using DaprDynamo.Simulation.Transactions;
using DaprDynamo.SimulationTests.Cluster;
using Xunit;
using static DaprDynamo.SimulationTests.Transactions.TransactionScenario;

namespace DaprDynamo.SimulationTests.Paxos;

public class PatchTests
{
    private const string AddOne = """[{"op":"increment","path":"","value":1}]""";

    private static readonly string Growth = """[{"op":"add","path":"","value":[1]}"""
        + string.Concat(Enumerable.Repeat(""",{"op":"copy","from":"","path":"/-"}""", 15)) + "]";

    [Fact]
    public void Concurrent_increments_share_their_proposals()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var increments = Enumerable.Range(0, 60).Select(i => (scenario.PreferenceList[i % 3], (KeyOperation)WriteOf(AddOne)));
        IReadOnlyList<OperationResult> results = [];

        var registerChanges = scenario.CountRegisterChanges(() => results = scenario.ExecuteAll(increments));

        Assert.Equal(Enumerable.Range(1, 60).Select(n => $"{n}").ToHashSet(), results.Select(each => each.Patch!.Incremented).ToHashSet());
        Assert.InRange(registerChanges, 1, 60);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Increments_of_a_modest_value_share_their_proposals_on_a_small_node(int receiverIndex)
    {
        var capacity = new CapacityLimits { MaxSmallRecordSizeBytes = 4_096, OperationMemorySizeBytes = 12 * 1024 * 1024 };
        using var scenario = Scenario.Start(new StorageNodeOptions { Capacity = capacity }, nodes: 3);
        scenario.Transact(Put(Scenario.SomeKey, $"[0,\"{new string('x', 5_000)}\"]"));
        var increment = WriteOf("""[{"op":"increment","path":"/0","value":1}]""");
        HashSet<RecordTag?> stored = [];
        scenario.PreferenceList[0].Disk.RecordStored += (_, record) => stored.Add(RecordTag.Of(record));

        var results = scenario.ExecuteAll(Enumerable.Repeat((scenario.PreferenceList[receiverIndex], (KeyOperation)increment), 60));

        Assert.All(results, result => Assert.Equal(OperationStatus.Written, result.Status));
        Assert.InRange(stored.Count, 1, 4);
    }

    [Fact]
    public async Task Later_plan_evaluates_a_patch_again_only_if_its_input_has_changed()
    {
        var node = await IdleNode.CreateAsync();
        var queued = new QueuedOperation(new(node.Members.Current, WriteOf(AddOne), Deadline.Never, Calls: null), node);

        ReadOnlyMemory<byte>[] results = [PlanOver("1"), PlanOver("1"), PlanOver("7")];

        Assert.Equal(["2", "2", "8"], results.Select(static result => Encoding.UTF8.GetString(result.Span)));
        Assert.True(results[0].Span.Overlaps(results[1].Span));

        ReadOnlyMemory<byte> PlanOver(string value)
        {
            var dot = new Dot(new("b", 1, 1), 1);
            var record = DottedVersionVectorSet.FromParts(VersionVector.Empty.With(dot), [new(dot, Encoding.UTF8.GetBytes(value))]);
            return ProposalPlan.Of([queued], new(record, new(1_000, IsKnown: true), new("a", 1, 1), new())).NewRecord.Values.Single();
        }
    }

    [Fact]
    public void Key_without_space_for_receipts_rejects_only_new_writes_that_need_one()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var node = scenario.PreferenceList[1];
        var first = WriteOf(AddOne) with { IdempotencyIdentity = new(Id: 1, Fingerprint: 1) };
        var second = first with { IdempotencyIdentity = new(Id: 2, Fingerprint: 1) };
        var delete = WriteKey.Linearizable(Scenario.SomeKey, quorum: null, value: null, Condition.None);
        scenario.Execute(node, first);
        scenario.PreferenceList[0].Disk.KeyWithoutSpaceForReceipts = Scenario.SomeKey;

        var rejected = scenario.Execute(node, second);

        Assert.Equal((OperationStatus.Overloaded, OperationEffect.None), (rejected.Status, rejected.Effect));
        Assert.Equal(["1", "2", "1"], [Count(first), Count(WriteOf(AddOne)), Count(second with { Key = Key.FromText("other") })]);
        Assert.Equal(OperationStatus.Deleted, scenario.Execute(node, delete with { IdempotencyIdentity = new(3, 1) }).Status);
        scenario.PreferenceList[0].Disk.KeyWithoutSpaceForReceipts = null;
        Assert.Equal("1", Count(second));

        string Count(WriteKey write) => scenario.Execute(node, write).Patch!.Incremented;
    }

    [Fact]
    public void Counter_starts_again_after_its_initial_expiry()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions());

        Assert.Equal(["1", "2", "1"], [CountAndWait(), CountAndWait(), CountAndWait()]);

        string CountAndWait()
        {
            scenario.Run(TimeSpan.FromSeconds(6));
            var increment = WriteOf(AddOne, SimulatedClock.UnixMsAt(scenario.Now) + 10_000);
            return scenario.Execute(scenario.PreferenceList[^1], increment).Patch!.Incremented;
        }
    }

    [Fact]
    public async Task Result_above_the_reserved_memory_is_not_proposed()
    {
        var node = await IdleNode.CreateAsync();
        var write = WriteOf(Growth) with { IdempotencyIdentity = new(Id: 1, Fingerprint: 1) };
        var queued = new QueuedOperation(new(node.Members.Current, write, Deadline.Never, Calls: null), node);

        var plan = ProposalPlan.Of([queued], new(DottedVersionVectorSet.Empty, new(1_000, IsKnown: true), new("a", 1, 1), new()));

        Assert.Equal((false, 131_071), (plan.NeedsProposal, plan.Results[0].RequiredSizeBytes));
    }

    [Fact]
    public void Forwarded_patch_intent_and_decision_each_grow_a_value_past_their_reservation()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions());
        var keys = scenario.SpreadKeys(3);

        var single = scenario.Execute(scenario.PreferenceList[^1], WriteOf(Growth));
        scenario.Transact([.. keys.Select(key => WriteOf(Growth).ToTransactionOperation() with { Key = key })]);

        Assert.All([Scenario.ValuesOf(single.Versions)[0], .. scenario.ReadAll(keys)], value => Assert.Equal(131_071, value.Length));
    }

    [Fact]
    public void Transaction_whose_patched_values_are_too_large_together_locks_nothing()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var keys = Enumerable.Range(0, 130).Select(number => Key.FromText($"key-{number}")).ToList();

        var result = scenario.Transact([.. keys.Select(key => WriteOf(Growth).ToTransactionOperation() with { Key = key })]);

        Assert.Equal((PatchFailure.TooLarge, false), (result.Outcome.Patch?.Failure, scenario.IsAnyLocked(keys)));
    }

    [Fact]
    public void Costly_patches_are_spread_over_proposals_and_each_applied_once()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        scenario.Transact(Put(Scenario.SomeKey, $"[{string.Join(',', new int[15_000])}]"));
        var increment = WriteOf("""[{"op":"increment","path":"/0","value":1}]""");
        HashSet<RecordTag?> stored = [];
        scenario.PreferenceList[0].Disk.RecordStored += (_, record) => stored.Add(RecordTag.Of(record));

        var results = scenario.ExecuteAll(Enumerable.Repeat((scenario.PreferenceList[0], (KeyOperation)increment), 60));

        Assert.Equal(Enumerable.Range(1, 60).Select(n => $"{n}").ToHashSet(), results.Select(each => each.Patch!.Incremented).ToHashSet());
        Assert.InRange(stored.Count, 5, 20);
    }

    [Fact]
    public void Concurrent_appends_to_a_growing_value_do_not_keep_starting_again()
    {
        using var scenario = Scenario.Start(new StorageNodeOptions(), nodes: 3);
        var append = WriteOf($$"""[{"op":"add","path":"/-","value":"{{new string('x', 5_000)}}"}]""");
        HashSet<RecordTag?> stored = [];
        scenario.PreferenceList[0].Disk.RecordStored += (_, record) => stored.Add(RecordTag.Of(record));

        var results = scenario.ExecuteAll(Enumerable.Repeat((scenario.PreferenceList[1], (KeyOperation)append), 40));

        Assert.All(results, result => Assert.Equal(OperationStatus.Written, result.Status));
        Assert.InRange(stored.Count, 1, 7);
    }

    [Theory]
    [InlineData("""{"count":1,"balance":5,"1":5}""", "1,5", true)]
    [InlineData("""{"count":2,"balance":10,"1":5}""", "1,5", false)]
    [InlineData("""{"count":1,"balance":5,"1":5}""", "2,5", false)]
    [InlineData("""{"count":0,"balance":0}""", "1,5", false)]
    public void Checker_finds_a_repeated_misreported_or_lost_increment(string stored, string reported, bool isValid)
    {
        var key = Ledger.Keys[0];
        var entry = new TransactionEntry(1, new([Ledger.Book(key, writer: 1, amount: 5)]), TimeSpan.Zero);
        var written = new OperationResult(OperationStatus.Written, "node", OperationEffect.Applied);
        entry.Responses.Add(new TransactionResult(written) { Patches = [new(key, PatchOutcome.Of([reported]))] });
        Ledger[] values = [Ledger.Decode(Encoding.UTF8.GetBytes(stored))];

        Assert.Equal(isValid, !new PatchesAreExact([entry], values.ToLookup(_ => key)).Check().Any());
    }

    private static WriteKey WriteOf(string json, long initialExpiresAtMs = 0)
    {
        var patch = Patch.Parse(PatchFormat.JsonPatch, Encoding.UTF8.GetBytes(json));
        return WriteKey.Linearizable(Scenario.SomeKey, quorum: null, value: null, Condition.None)
            .WithPatch(patch with { MayCreate = true, InitialExpiresAtMs = initialExpiresAtMs });
    }
}
