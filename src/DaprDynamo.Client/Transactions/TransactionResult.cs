namespace DaprDynamo.Client;

/// <summary>The result of a <see cref="KeyTransaction"/>. A new instance without properties means that it has committed.</summary>
public sealed record TransactionResult
{
    /// <summary>True if all operations took effect; false if a condition was not met, and none did.</summary>
    public bool Committed => RejectedIndex is null;

    /// <summary>The position, from 0, of an operation whose condition was not met; null if the transaction has committed.</summary>
    public int? RejectedIndex { get; init; }

    /// <summary>The key of that operation; null if the transaction has committed.</summary>
    public string? RejectedKey { get; init; }

    /// <summary>
    /// Why that operation was rejected: the <see cref="PatchResult.Reason"/> of a patch, or else
    /// <see cref="PatchResult.ConditionFailedReason"/>. Null only if the transaction has committed.
    /// </summary>
    public string? Reason
    {
        get => field ?? (Committed ? null : PatchResult.ConditionFailedReason);
        init;
    }

    /// <summary>If that operation is a patch or an increment, its <see cref="PatchResult.PatchOperation"/>; otherwise null.</summary>
    public int? PatchOperation { get; init; }
}
