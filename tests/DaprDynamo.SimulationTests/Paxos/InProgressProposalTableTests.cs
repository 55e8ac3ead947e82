using DaprDynamo.Cluster.Records;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Versioning;
using Xunit;
using static DaprDynamo.SimulationTests.Paxos.ScriptedProposer;

namespace DaprDynamo.SimulationTests.Paxos;

public sealed class InProgressProposalTableTests
{
    [Theory]
    [InlineData(2, false)]
    [InlineData(1, true)]
    public void Deleted_register_ends_only_the_proposal_that_was_tracked_before_its_read(ulong stepBeforeRead, bool remains)
    {
        var table = new InProgressProposalTable();
        var ballot = new Ballot(Number: 1, ProposerId: 1);
        table.Update(SomeKey, new() { Accepted = new(new(ballot, Step: 2), DottedVersionVectorSet.Empty, Receipts: []) });

        table.Update(SomeKey, Register.Empty, endedId: new(ballot, stepBeforeRead));

        Assert.Equal(remains, table.Contains(SomeKey));
    }
}
