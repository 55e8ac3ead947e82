using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Messages.Wire;
using DaprDynamo.Core.Ring;
using Xunit;

namespace DaprDynamo.UnitTests.Transport;

public sealed class EncodedReplyTests
{
    private static readonly Key SomeKey = Key.FromText("key");

    [Fact]
    public void Each_reply_keeps_its_released_bytes_and_its_type()
    {
        var (decide, renewal) = (new Decide(SomeKey, 1, 1, []), new RenewAttempt(SomeKey, 1));
        (TransactionStep Step, StepReply Reply, string Hex)[] cases =
        [
            (new BeginAttempt(SomeKey), new AttemptBegun(7), "0801110700000000000000"),
            (new Observe(SomeKey, [], 0), new Observed(7, 8, 9), "080211070000000000000028083809"),
            (new WriteIntent(SomeKey, 1, 1, [], SomeKey), new IntentWritten(7, new(8, 9), true), "0801110700000000000000200128083009"),
            (decide, new Decided(NeedsNoCommit: true), "08022001"),
            (decide, new AttemptReport(AttemptOutcome.Aborted), "0803"),
            (decide, new AttemptReport(AttemptOutcome.Ended), "0804"),
            (decide, new TransactionRejected(3), "08051803"),
            (decide, new AlreadyApplied(), "0806"),
            (renewal, new AttemptReport(AttemptOutcome.Running), "0801"),
            (renewal, new AttemptReport(AttemptOutcome.Committed), "0802"),
            (new Resolve(SomeKey, 1, 1, true), new Resolved(IsCommitted: true), "0802"),
            (new Resolve(SomeKey, 1, 1, false), new Resolved(IsCommitted: false), "0803"),
            (new ConfirmWrite(SomeKey), new WriteConfirmed(), "0802"),
        ];

        Assert.All(cases, static each =>
        {
            var received = FieldCodec.Read<StepReply>(Convert.FromHexString(each.Hex), EncodedReply.Fields);
            Assert.Equal(each.Reply, Assert.IsType<EncodedReply>(received).Decode(each.Step));
            Assert.Equal(each.Hex, Convert.ToHexString(FieldCodec.Write(each.Reply, EncodedReply.Fields).ToArray()));
        });
    }
}
