using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;
using DaprDynamo.Simulation.Nodes;
using DaprDynamo.Simulation.Scenarios;
using DaprDynamo.SimulationTests.Cluster;
using DaprDynamo.Storage;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.ScriptedProposer;

namespace DaprDynamo.SimulationTests.Paxos;

/// <summary>A violated invariant fails its operation before that stores anything, and is reported.</summary>
public sealed class InvariantTests
{
    private static readonly Register Valid = new()
    {
        PromisedBallot = new(5, 1),
        LastCommittedProposalId = ProposalOf(ballot: 2).Id,
        Accepted = ProposalOf(ballot: 4),
    };

    private static readonly Dictionary<string, Register> InvalidSuccessors = new()
    {
        ["lower promise"] = Valid with { PromisedBallot = new(4, 1) },
        ["undone commit"] = Valid with { LastCommittedProposalId = ProposalId.None },
        ["committed, but still accepted"] = Valid with { LastCommittedProposalId = ProposalOf(ballot: 4).Id },
        ["vote without a promise"] = Valid with { Accepted = ProposalOf(ballot: 6) },
        ["older vote"] = Valid with { Accepted = ProposalOf(ballot: 3) },
        ["lost vote"] = Valid with { Accepted = null },
    };

    public static TheoryData<string> Defects => [.. InvalidSuccessors.Keys];

    [Theory]
    [MemberData(nameof(Defects))]
    public async Task Invalid_change_of_a_register_is_not_stored(string defect)
    {
        var node = await IdleNode.CreateAsync();
        await using var store = new MemoryRecordStore(node.Space);
        var records = new LocalRecords(store, node.Space, node.Time, node.ClusterTime, node.Options);
        var retention = new ReceiptRetention(store.Receipts, node.Options.Paxos, node.Time, node.Logger);
        var registers = await RegisterStore.OpenAsync(store, records, retention, node.Violations, default);
        await registers.ChangeAsync(SomeKey, static _ => Valid);

        await Assert.ThrowsAsync<StoreInvariantException>(() => registers.ChangeAsync(SomeKey, _ => InvalidSuccessors[defect]).AsTask());

        Assert.Equal(RegisterCodec.Encode(Valid), RegisterCodec.Encode(await registers.ReadAsync(SomeKey, default)));
        Assert.Equal(1, node.Violations.Summary?.Count);
    }

    [Fact]
    public void Proposer_in_an_invalid_state_fails_its_write_and_then_starts_afresh()
    {
        using var scenario = Scenario.Start(new(), nodes: 3);
        var proposer = scenario.PreferenceList[0];
        scenario.ExpectError("invariant");
        scenario.Cluster.Network.OnRequestSending = (_, _, request) =>
        {
            if (request is PrepareRequest)
            {
                // Attempts need a ballot, which the proposer does not have yet.
                EngineUnderTest.KeyProposersOf(proposer.Engine!).Single().State.Attempts = new();
                scenario.Cluster.Network.OnRequestSending = null;
            }
        };

        var failedOver = scenario.Execute(proposer, WriteKey.Linearizable(SomeKey, null, "1"u8.ToArray(), Condition.NoValue));
        var next = scenario.Execute(proposer, WriteKey.Linearizable(SomeKey, null, "2"u8.ToArray(), Condition.AnyValue));

        Assert.Equal(1, proposer.Engine!.Admin.Violations?.Count);
        Assert.Equal((true, scenario.PreferenceList[1].NodeId), (failedOver.HasWritten, failedOver.Coordinator));
        Assert.Equal((true, proposer.NodeId), (next.HasWritten, next.Coordinator));
    }

    private static Proposal ProposalOf(ulong ballot) => new(new(new(ballot, 1), Step: 1), DottedVersionVectorSet.Empty, Receipts: []);
}
