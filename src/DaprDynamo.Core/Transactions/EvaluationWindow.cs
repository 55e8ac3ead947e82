namespace DaprDynamo.Core.Transactions;

/// <summary>
/// The span of cluster time in which a transaction's conditions and reads hold. Locks do not stop values from expiring, and each key is
/// evaluated at its own time, so a transaction may commit only if the windows of all its keys overlap. The default is unbounded.
/// </summary>
/// <param name="FromMs">The time of the evaluation, in milliseconds since 1970; 0 if it is unknown.</param>
/// <param name="UntilMs">When the first value that the evaluation relies on expires; 0 for never.</param>
public readonly record struct EvaluationWindow(long FromMs, long UntilMs)
{
    /// <summary>Whether the window contains no moment.</summary>
    public bool IsEmpty => HasEndedAt(FromMs);

    /// <summary>Returns whether a value that the evaluation relies on has expired at a time, in milliseconds since 1970.</summary>
    public bool HasEndedAt(long timeMs) => UntilMs != 0 && timeMs >= UntilMs;

    /// <summary>Returns the span that lies in both windows.</summary>
    public EvaluationWindow Intersect(EvaluationWindow other) => new(
        Math.Max(FromMs, other.FromMs),
        UntilMs == 0 || other.UntilMs == 0 ? Math.Max(UntilMs, other.UntilMs) : Math.Min(UntilMs, other.UntilMs));
}
