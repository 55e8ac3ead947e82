using System.Globalization;
using System.Text;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Simulation.Clients;

/// <summary>One operation as its client knows it: what it asked, when, and what it heard.</summary>
/// <param name="Number">Which of the run's operations it is, counted from 1 in the order in which they began.</param>
/// <param name="Client">Who asked.</param>
/// <param name="NodeId">Whom.</param>
/// <param name="Operation">What.</param>
/// <param name="InvokedAt">When it began.</param>
/// <param name="Timeout">How long the client was ready to wait.</param>
internal sealed record HistoryEntry(int Number, string Client, string NodeId, KeyOperation Operation, TimeSpan InvokedAt, TimeSpan Timeout)
{
    /// <summary>When the client heard of its end; null when it never did.</summary>
    internal TimeSpan? CompletedAt { get; set; }

    /// <summary>What the client heard; null when it never did: the operation may have happened, and may still.</summary>
    internal OperationResult? Result { get; set; }

    /// <summary>When the client last sent it: a request that tells itself from all others may be sent again, to another node.</summary>
    internal TimeSpan LastSentAt { get; set; } = InvokedAt;

    /// <summary>Whether it was sent more than once.</summary>
    internal bool IsRepeated => LastSentAt > InvokedAt;

    /// <summary>
    /// Whether all whose answers counted keep the key themselves, and kept it all the time: no one stood in for another. What
    /// is acknowledged with the help of a fallback a read may miss until the fallback has handed it over (Dynamo, section 4.6).
    /// </summary>
    internal bool IsByPrimaries { get; set; }

    /// <summary>Whether the ring was changing when it began or when it ended.</summary>
    internal bool IsDuringChange { get; set; }

    internal Key Key => Operation.Key;

    /// <summary>Whether it writes a value that ends by itself.</summary>
    internal bool SetsEnd => Operation is WriteKey { ExpiresAtMs: not 0 } or WriteKey { KeepsEnd: true };

    /// <summary>Whether nothing may be left of its key some time later.</summary>
    internal bool MayRemove => Operation.Verb == Verb.Delete || SetsEnd;

    /// <summary>The value written, unique in the run; null for reads and deletes.</summary>
    internal ReadOnlyMemory<byte>? Value => (Operation as WriteKey)?.Value;

    internal bool IsAcknowledgedWrite => Result?.Status is OperationStatus.Created or OperationStatus.Written;

    internal bool IsAcknowledgedDelete => Result?.Status is OperationStatus.Deleted;

    /// <summary>The ETag that a conditional write or renewal requires; null for other operations.</summary>
    internal RecordTag? IfMatch => ((Operation as WriteKey)?.Expected ?? ((ReadKey)Operation).RenewsIf).OneOf is [var tag] ? tag : null;

    /// <summary>Whether it is a renewal with If-Match whose client was told that it succeeded.</summary>
    internal bool IsAcknowledgedRenewal =>
        IsAnsweredRead && IfMatch is { } tag && RecordTag.Of(Result!.Versions) == tag;

    /// <summary>Whether a read got an answer that counts.</summary>
    internal bool IsAnsweredRead => Operation is ReadKey && Result?.Status is OperationStatus.Found or OperationStatus.NotFound;

    /// <summary>Whether the answer says that nothing was changed.</summary>
    internal bool IsCertainlyNotApplied => Result is { } result && IsNothingChangedBy(result);

    /// <summary>Whether nobody can tell yet what becomes of it.</summary>
    internal bool IsInDoubt => Result is not { } result || !(result.HasWritten || IsNothingChangedBy(result));

    /// <summary>Whether it is a write of which a majority decides.</summary>
    internal bool IsDecidedWrite => Operation is WriteKey { IsDecided: true };

    /// <summary>What the client gave as read; null when it gave nothing.</summary>
    internal VersionVector? GivenContext => (Operation as WriteKey)?.Seen;

    /// <summary>Takes in what came of sending it once more. Of a request in doubt only success and a refused condition speak for all times it was sent.</summary>
    internal void HearAgain(OperationResult? result, TimeSpan now)
    {
        if (result is { HasWritten: true } or { Status: OperationStatus.ConditionFailed } || !IsInDoubt)
        {
            (Result, CompletedAt) = (result, result is null ? null : now);
        }
    }

    private bool IsNothingChangedBy(OperationResult result) => result.Status is
        OperationStatus.AlreadyExists or OperationStatus.NotFound or OperationStatus.Overloaded or OperationStatus.TooManySiblings or OperationStatus.ConditionFailed
        || result.IsTimeUnknown
        || (Operation.IsDecided && (result.HasChangedNothing || result.Status is OperationStatus.NotServing or OperationStatus.NotSupportedYet));

    /// <summary>The value that the run's n-th operation writes: a JSON number.</summary>
    internal static ReadOnlyMemory<byte> ValueOf(int number) => Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    /// <inheritdoc/>
    public override string ToString()
    {
        var what = GivenContext is { } given ? $"{Operation.Verb} over {given}"
            : Operation is WriteKey { IsDecided: true } write ? $"decided {Operation.Verb} if {Describe(write.Expected)}"
            : Operation is ReadKey { RenewsIf.OneOf: [var tag] } renewal ? $"renewal until {renewal.PutsOffToMs} if {tag}"
            : Operation.IsDecided ? "strong read"
            : $"{Operation.Verb}";
        var end = Result is null
            ? "unanswered"
            : string.Create(CultureInfo.InvariantCulture, $"{Result.Status} at {CompletedAt!.Value.TotalSeconds:F3} s by {Result.Coordinator}");
        return string.Create(CultureInfo.InvariantCulture, $"#{Number} ({Client}, {what}, begun at {InvokedAt.TotalSeconds:F3} s, {(IsRepeated ? $"last sent at {LastSentAt.TotalSeconds:F3} s, " : "")}{end})");
    }

    private static string Describe(Condition condition) => !condition.OneOf.IsEmpty ? string.Join(" or ", condition.OneOf)
        : condition.HasValue switch { true => "it has a value", false => "it has none", null => "anything" };
}
