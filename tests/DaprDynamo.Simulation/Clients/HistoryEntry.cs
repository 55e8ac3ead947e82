using System.Globalization;
using System.Text;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Simulation.Clients;

/// <summary>One operation as its client observed it: the request, its timing and its result.</summary>
/// <param name="Number">The operation's position in the history, starting at 1.</param>
/// <param name="Client">The client's name.</param>
/// <param name="NodeId">The node that received the first attempt.</param>
/// <param name="Operation">The requested operation.</param>
/// <param name="InvokedAt">The time at which the client first sent it.</param>
internal sealed record HistoryEntry(int Number, string Client, string NodeId, KeyOperation Operation, TimeSpan InvokedAt, TimeSpan Timeout)
{
    /// <summary>The time at which the response arrived; null if none did.</summary>
    internal TimeSpan? CompletedAt { get; set; }

    /// <summary>The response; null if none arrived, in which case the operation may have taken effect or may do so later.</summary>
    internal OperationResult? Result { get; set; }

    /// <summary>
    /// The time at which the client last sent the request. It is later than the first attempt if the request was retried.
    /// </summary>
    internal TimeSpan LastSentAt { get; set; } = InvokedAt;

    /// <summary>Whether the request was retried.</summary>
    internal bool IsRetried => LastSentAt > InvokedAt;

    /// <summary>
    /// Whether the quorum consisted only of nodes that were primary replicas throughout the operation. A read may miss a write that a
    /// fallback acknowledged until the hint is delivered (Dynamo, section 4.6).
    /// </summary>
    internal bool IsServedByPrimaries { get; set; }

    /// <summary>Whether a ring change was in progress when the operation began or completed.</summary>
    internal bool IsDuringRingChange { get; set; }

    /// <summary>The TTL with which the client acquires or renews a lock; null for other operations.</summary>
    internal TimeSpan? LeaseTtl { get; set; }

    internal Key Key => Operation.Key;

    /// <summary>The expiry that the operation sets or renews, in milliseconds since 1970; 0 for none.</summary>
    internal long RequestedExpiryMs => (Operation as WriteKey)?.ExpiresAtMs ?? ((ReadKey)Operation).ExtendExpiryToMs;

    /// <summary>Whether the operation writes a value that expires.</summary>
    internal bool SetsExpiry => Operation is WriteKey { ExpiresAtMs: not 0 } or WriteKey { KeepsExpiry: true };

    /// <summary>Whether the operation can lead to the removal of the key's record, by a delete or an expiry.</summary>
    internal bool MayRemoveRecord => Operation.Verb == Verb.Delete || SetsExpiry;

    /// <summary>The value written, unique in the run; null for reads and deletes.</summary>
    internal ReadOnlyMemory<byte>? Value => (Operation as WriteKey)?.Value;

    internal bool IsAcknowledgedWrite => Result?.Status is OperationStatus.Created or OperationStatus.Written;

    internal bool IsAcknowledgedDelete => Result?.Status is OperationStatus.Deleted;

    /// <summary>The ETag that a conditional write or a conditional TTL renewal requires; null for other operations.</summary>
    internal RecordTag? IfMatch =>
        ((Operation as WriteKey)?.Expected ?? ((ReadKey)Operation).RenewalCondition).IfMatchTags is [var tag] ? tag : null;

    /// <summary>Whether the operation is a TTL renewal with If-Match that was acknowledged as successful.</summary>
    internal bool IsAcknowledgedRenewal =>
        IsSuccessfulRead && IfMatch is { } tag && RecordTag.Of(Result!.Versions) == tag;

    /// <summary>Whether the operation is a read that returned "found" or "not found".</summary>
    internal bool IsSuccessfulRead => Operation is ReadKey && Result?.Status is OperationStatus.Found or OperationStatus.NotFound;

    /// <summary>Whether the response guarantees that nothing was changed.</summary>
    internal bool IsCertainlyNotApplied => Result is { } result && GuaranteesNoChange(result);

    /// <summary>Whether the outcome is unknown: the operation may or may not take effect.</summary>
    internal bool IsInDoubt => Result is not { } result || !(result.HasWritten || GuaranteesNoChange(result));

    /// <summary>Whether the operation is a linearizable write.</summary>
    internal bool IsLinearizableWrite => Operation is WriteKey { IsLinearizable: true };

    /// <summary>Whether a proposer may have executed the write: it is linearizable, or a delete without a clock.</summary>
    internal bool MayBeProposersWrite => Operation is WriteKey { MayWaitForProposer: true };

    /// <summary>The causal context that the client sent; null if it sent none.</summary>
    internal VersionVector? SentContext => (Operation as WriteKey)?.Seen;

    /// <summary>
    /// Records the result of a retry. Only a success or a failed condition resolves an unknown outcome, because any other error says
    /// nothing about the earlier attempts.
    /// </summary>
    internal void RecordRetry(OperationResult? result, TimeSpan now)
    {
        if (result is { HasWritten: true } or { Status: OperationStatus.ConditionFailed } || !IsInDoubt)
        {
            Result = result;
            CompletedAt = result is null ? null : now;
        }
    }

    private bool GuaranteesNoChange(OperationResult result) => result.Status switch
    {
        OperationStatus.AlreadyExists or OperationStatus.NotFound or OperationStatus.ConditionFailed => true,
        OperationStatus.Overloaded or OperationStatus.TooManySiblings => true,
        OperationStatus.NotServing or OperationStatus.NotSupportedYet or OperationStatus.TooLate when Operation.IsLinearizable => true,
        _ => result.IsClusterTimeUnknown || (Operation.IsLinearizable && result.Effect == OperationEffect.None),
    };

    /// <summary>The value that the run's n-th operation writes: a JSON number.</summary>
    internal static ReadOnlyMemory<byte> ValueOf(int number) => Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture));

    /// <inheritdoc/>
    public override string ToString()
    {
        var what = Operation switch
        {
            WriteKey { Seen: { } given } => $"{Operation.Verb} over {given}",
            WriteKey { IsLinearizable: true } write => $"linearizable {Operation.Verb} if {Describe(write.Expected)}",
            ReadKey { RenewalCondition.IfMatchTags: [var tag] } renewal => $"renewal until {renewal.ExtendExpiryToMs} if {tag}",
            { IsLinearizable: true } => "strong read",
            _ => $"{Operation.Verb}",
        };
        var culture = CultureInfo.InvariantCulture;
        var retry = IsRetried ? string.Create(culture, $"last sent at {LastSentAt.TotalSeconds:F3} s, ") : "";
        var outcome = Result is null
            ? "no response"
            : string.Create(culture, $"{Result.Status} at {CompletedAt!.Value.TotalSeconds:F3} s by {Result.Coordinator}");
        return string.Create(culture, $"#{Number} ({Client}, {what}, begun at {InvokedAt.TotalSeconds:F3} s, {retry}{outcome})");
    }

    private static string Describe(Condition condition) => !condition.IfMatchTags.IsEmpty ? string.Join(" or ", condition.IfMatchTags)
        : condition.Requirement switch
        {
            ValueRequirement.Present => "it has a value",
            ValueRequirement.Absent => "it has none",
            _ => "anything",
        };
}
