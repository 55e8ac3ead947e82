using DaprDynamo.Cluster.Messages.Wire;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Cluster.Messages;

/// <summary>The wire format of each <see cref="TransactionStep"/>; see <see cref="FieldCodec"/>.</summary>
internal static class TransactionStepFields
{
    internal static TransactionStep Step(ref FieldCodec f, TransactionStep? m)
    {
        var key = f.Key(1, m?.Key);
        var quorum = f.Number(2, m?.Quorum);
        var requestId = f.Fixed64(3, m?.Identity.Id);
        var fingerprint = (uint)f.Number(4, (ulong?)m?.Identity.Fingerprint);
        var step = Variant(ref f, 5, m as BeginAttempt, (ref f, m) => new(key))
            ?? Variant(ref f, 6, m as RenewAttempt, (ref f, m) => new(key, f.Fixed64(1, m?.AttemptId)))
            ?? Variant(ref f, 7, m as WriteIntent, (ref f, m) => new(
                key, f.Fixed64(1, m?.AttemptId), f.Fixed64(2, m?.StartOrder), f.List(3, m?.Operations, OperationOn(key)),
                f.Key(4, m?.Anchor))
            {
                MayRespondEarly = f.Flag(5, m?.MayRespondEarly),
                ReportsWaiting = f.Flag(6, m?.ReportsWaiting),
                Replacement = f.LengthDelimitedField(7, m?.Replacement, Replacement),
            })
            ?? Variant(ref f, 8, m as Decide, (ref f, m) =>
                new(key, f.Fixed64(1, m?.AttemptId), f.Fixed64(2, m?.StartOrder), f.List(3, m?.Operations, OperationOn(key)))
                {
                    Intents = f.List<IntentReference>(4, m?.Intents, (ref f, m) => new(f.Key(1, m.Key), f.Fixed64(2, m.Id))),
                    RejectedNumber = f.Number(5, m?.RejectedNumber),
                    MayRespondEarly = f.Flag(6, m?.MayRespondEarly),
                    Window = new(f.Number(7, m?.Window.FromMs), f.Number(8, m?.Window.UntilMs)),
                    NotAfterMs = f.Number(9, m?.NotAfterMs),
                    ReportsWaiting = f.Flag(10, m?.ReportsWaiting),
                    Replacement = f.LengthDelimitedField(11, m?.Replacement, Replacement),
                    RejectedPatch = f.LengthDelimitedField(12, m?.RejectedPatch, PatchFields.Outcome),
                })
            ?? Variant(ref f, 9, m as AskOutcome, (ref f, m) =>
                new(key, f.Fixed64(1, m?.AttemptId), f.Fixed64(2, m?.IntentId), f.EnumValue(3, m?.Challenger)))
            ?? Variant(ref f, 10, m as Resolve, (ref f, m) =>
                new(key, f.Fixed64(1, m?.AttemptId), f.Fixed64(2, m?.IntentId), f.Flag(3, m?.IsCommitted)))
            ?? Variant(ref f, 11, m as ConfirmWrite, (ref f, m) => new(key))
            ?? Variant(ref f, 12, m as Observe, (ref f, m) =>
                new(key, f.List(1, m?.Operations, OperationOn(key)), f.Number(2, m?.ExpiredUpToMs)))
            ?? throw new InvalidDataException("Unknown step of a transaction from a peer.");
        return m ?? step with { Quorum = quorum > 0 ? quorum : null, Identity = new(requestId, fingerprint) };
    }

    private static IntentReplacement Replacement(ref FieldCodec f, IntentReplacement? m) =>
        new(f.Fixed64(1, m?.IntentId), f.Number(2, m?.MomentMs));

    private static TransactionStep? Variant<T>(ref FieldCodec f, int number, T? m, FieldLayout<T> fields)
        where T : TransactionStep => f.LengthDelimitedField(number, m, fields);

    private static FieldLayout<TransactionOperation> OperationOn(Key key) => (ref f, m) =>
    {
        var verb = f.EnumValue(1, m?.Verb);
        var value = f.Bytes(2, m?.Value);
        return new(key, verb, CoreTypeCodecs.Condition(ref f, m?.Expected))
        {
            Value = value,
            ExpiresAtMs = f.Number(6, m?.ExpiresAtMs),
            KeepsExpiry = f.Flag(7, m?.KeepsExpiry),
            Number = f.Number(8, m?.Number),
            Patch = PatchFields.Of(ref f, 9, m?.Patch, value),
        };
    };
}
