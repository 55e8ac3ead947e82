using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;
using DaprDynamo.Core.Versioning;
using Xunit;

namespace DaprDynamo.UnitTests.Transactions;

public class TransactionRuleTests
{
    private static readonly Key First = Key.FromText("first");
    private static readonly Key Second = Key.FromText("second");
    private static readonly Dot NewDot = new(new Actor("node-1", 7, Actor.PaxosEpoch), 5);

    [Fact]
    public void Anchor_is_the_first_key_with_a_condition_and_operations_keep_their_numbers()
    {
        var plan = TransactionPlan.Of([Put(First), Put(Second), Put(First), new(Second, TransactionVerb.Check, Condition.AnyValue)]);

        Assert.Equal([Second, First], plan.Keys.Select(key => key.Key));
        Assert.Equal([2, 4, 1, 3], plan.Keys.SelectMany(key => key.Operations).Select(operation => operation.Number));
    }

    [Fact]
    public void Transaction_must_have_an_operation_and_must_not_mix_gets_with_writes()
    {
        Assert.Throws<ArgumentException>(() => TransactionPlan.Of([]));
        Assert.Throws<ArgumentException>(() => TransactionPlan.Of([Put(First), new(Second, TransactionVerb.Get, Condition.None)]));
    }

    [Fact]
    public void Rejection_discards_the_earlier_operations_on_its_key()
    {
        var create = Put(First) with { Expected = Condition.NoValue, Number = 2 };

        var effect = KeyEffect.Of([Put(First), create], DottedVersionVectorSet.Empty, NewDot, fillsCounterGaps: true);

        Assert.Equal(new(DottedVersionVectorSet.Empty, Write: null, RejectedNumber: 2), effect);
    }

    [Fact]
    public void Put_can_keep_the_expiry_of_an_earlier_put()
    {
        var effect = KeyEffect.Of(
            [Put(First) with { ExpiresAtMs = 9 }, Put(First) with { KeepsExpiry = true }], DottedVersionVectorSet.Empty, NewDot, false);

        Assert.Equal((9, VersionVector.Empty.With(NewDot)), (effect.Record.ExpiresAtMs, effect.Record.Context));
    }

    [Theory]
    [InlineData(Challenger.BlockedOperation, 2_999, AttemptState.Running)]
    [InlineData(Challenger.BlockedOperation, 3_000, AttemptState.Aborted)]
    [InlineData(Challenger.Recovery, 6_999, AttemptState.Running)]
    [InlineData(Challenger.Recovery, 7_000, AttemptState.Aborted)]
    [InlineData(Challenger.OlderTransaction, 1_000, AttemptState.Aborted)]
    public void Attempt_is_aborted_by_an_older_transaction_or_after_silence(Challenger challenger, int atMs, AttemptState expected)
    {
        var attempts = new OpenAttempts();
        attempts.Begin(1, TimeSpan.Zero);
        attempts.Renew(1, TimeSpan.FromSeconds(1));

        attempts.Challenge(1, challenger, TimeSpan.FromMilliseconds(atMs));
        attempts.Renew(1, TimeSpan.FromMilliseconds(atMs));

        Assert.Equal(expected, attempts.StateOf(1));
    }

    [Fact]
    public void Attempt_that_is_closed_or_forgotten_is_neither_aborted_nor_revived()
    {
        var attempts = new OpenAttempts();
        attempts.Begin(1, TimeSpan.Zero);
        attempts.Begin(2, OpenAttempts.Retention);
        attempts.Close(2);

        attempts.Renew(1, OpenAttempts.Retention);
        attempts.Challenge(2, Challenger.OlderTransaction, OpenAttempts.Retention);

        Assert.Equal((AttemptState.Unknown, AttemptState.Unknown, 0), (attempts.StateOf(1), attempts.StateOf(2), attempts.Count));
    }

    private static TransactionOperation Put(Key key) => new(key, TransactionVerb.Put, Condition.None) { Value = "1"u8.ToArray() };
}
