using DaprDynamo.Cluster.Messages.Wire;
using DaprDynamo.Core.Transactions;

namespace DaprDynamo.Cluster.Messages;

/// <summary>
/// A peer's <see cref="StepReply"/> as it has arrived. All replies share one wire format, whose fields have a meaning only together with
/// the step, so the sender of the step calls <see cref="Decode"/>.
/// </summary>
internal sealed record EncodedReply : StepReply
{
    private readonly Content _content;

    private EncodedReply(Content content) => _content = content;

    /// <summary>The numbers are sent between nodes and must not change.</summary>
    private enum Code
    {
        Running = 1,
        Committed = 2,
        Aborted = 3,
        Ended = 4,
        Rejected = 5,
        Replayed = 6,
    }

    /// <summary>See <see cref="FieldLayout{T}"/>.</summary>
    internal static StepReply Fields(ref FieldCodec f, StepReply? reply)
    {
        Content? m = reply is null ? null : Encode(reply);
        var content = new Content(
            f.EnumValue(1, m?.Code),
            f.Fixed64(2, m?.Id),
            f.Number(3, m?.RejectedNumber),
            f.Flag(4, m?.NeedsNoCommit),
            new(f.Number(5, m?.Window.FromMs), f.Number(6, m?.Window.UntilMs)),
            f.Number(7, m?.SizeBytes));
        return reply ?? new EncodedReply(content);
    }

    /// <exception cref="InvalidDataException">The reply has an unknown code.</exception>
    internal StepReply Decode(TransactionStep step) => (step, _content.Code) switch
    {
        (BeginAttempt, Code.Running) => new AttemptBegun(_content.Id),
        (Observe, Code.Committed) => new Observed(_content.Id, _content.Window.FromMs, _content.SizeBytes),
        (WriteIntent, Code.Running) => new IntentWritten(_content.Id, _content.Window, _content.NeedsNoCommit),
        (Decide, Code.Committed) => new Decided(_content.NeedsNoCommit),
        (Resolve, var code) => new Resolved(IsCommitted: code == Code.Committed),
        (ConfirmWrite, _) => new WriteConfirmed(),
        (_, Code.Running) => new AttemptReport(AttemptOutcome.Running),
        (_, Code.Committed) => new AttemptReport(AttemptOutcome.Committed),
        (_, Code.Aborted) => new AttemptReport(AttemptOutcome.Aborted),
        (_, Code.Ended) => new AttemptReport(AttemptOutcome.Ended),
        (_, Code.Rejected) => new TransactionRejected(_content.RejectedNumber),
        (_, Code.Replayed) => new AlreadyApplied(),
        _ => throw new InvalidDataException("Unknown reply to a step of a transaction from a peer."),
    };

    private static Content Encode(StepReply reply) => reply switch
    {
        AttemptBegun begun => new(Code.Running, begun.AttemptId),
        Observed seen => new(Code.Committed, seen.StateId, Window: new(seen.ProposerTimeMs, UntilMs: 0), SizeBytes: seen.SizeBytes),
        IntentWritten intent => new(Code.Running, intent.IntentId, NeedsNoCommit: intent.NeedsNoCommit, Window: intent.Window),
        Decided decided => new(Code.Committed, NeedsNoCommit: decided.NeedsNoCommit),
        Resolved resolved => new(resolved.IsCommitted ? Code.Committed : Code.Aborted),
        WriteConfirmed => new(Code.Committed),
        AttemptReport report => new(CodeOf(report.Outcome)),
        TransactionRejected rejected => new(Code.Rejected, RejectedNumber: rejected.OperationNumber),
        AlreadyApplied => new(Code.Replayed),
        EncodedReply encoded => encoded._content,
    };

    private static Code CodeOf(AttemptOutcome outcome) => outcome switch
    {
        AttemptOutcome.Running => Code.Running,
        AttemptOutcome.Committed => Code.Committed,
        AttemptOutcome.Aborted => Code.Aborted,
        AttemptOutcome.Ended => Code.Ended,
    };

    private readonly record struct Content(
        Code Code, ulong Id = 0, int RejectedNumber = 0, bool NeedsNoCommit = false, EvaluationWindow Window = default, long SizeBytes = 0);
}
