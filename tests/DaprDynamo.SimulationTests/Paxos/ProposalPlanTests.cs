using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;
using DaprDynamo.SimulationTests.Cluster;
using DaprDynamo.TestKit.Storage;
using Xunit;

namespace DaprDynamo.SimulationTests.Paxos;

public class ProposalPlanTests
{
    [Theory]
    [InlineData(false, OperationStatus.Found)]
    [InlineData(true, OperationStatus.QuorumNotReached)]
    public async Task TTL_renewal_has_an_unknown_outcome_if_the_ETag_changes_after_its_proposal(
        bool wasProposed, OperationStatus expected)
    {
        var node = await IdleNode.CreateAsync();
        var own = Condition.AnyValue with { IfMatchTags = [RecordTag.Of(StoreSamples.RecordWithExpiries(5_000).Versions)!.Value] };
        var renewal = new ReadKey(Key.FromText("lock"), null) { IsLinearizable = true, ExtendExpiryToMs = 9_000, RenewalCondition = own };
        var queued = new QueuedOperation(new(node.Members.Current, renewal, Deadline.Never, Calls: null), node);
        if (wasProposed)
        {
            queued.MarkProposed(write: null);
        }

        var withSibling = StoreSamples.RecordWithExpiries(5_000, 7_000).Versions;

        var plan = ProposalPlan.Of([queued], new(withSibling, new TimeReading(1_000, IsKnown: true), default, new()));

        Assert.Equal((expected, false), (Assert.Single(plan.Results.ToArray()).Status, plan.NeedsProposal));
    }

    [Fact]
    public async Task Recovered_rejection_shows_the_value_that_caused_it()
    {
        var node = await IdleNode.CreateAsync();
        var identity = new RequestIdentity(Id: 1, Fingerprint: 1);
        var create = WriteKey.Linearizable(Key.FromText("lock"), null, "1"u8.ToArray(), Condition.NoValue);
        var held = StoreSamples.RecordWithExpiries(5_000).Versions;
        var queued = new QueuedOperation(
            new(node.Members.Current, create with { IdempotencyIdentity = identity }, Deadline.Never, Calls: null), node)
        {
            RejectedAgainst = held,
        };
        var current = held.Delete(held.Context);
        var receipts = new KnownReceipts { RequestIdsToLookUp = identity.ReceiptLookupIds };
        receipts.Add(identity.ReceiptsFor(write: null, expiresAtMs: 0));

        var plan = ProposalPlan.Of([queued], new(current, new TimeReading(1_000, IsKnown: true), default, receipts));

        var result = Assert.Single(plan.Results.ToArray());
        Assert.Equal((OperationStatus.ConditionFailed, held), (result.Status, result.Versions));
    }
}
