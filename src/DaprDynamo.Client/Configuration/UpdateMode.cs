namespace DaprDynamo.Client;

/// <summary>How <c>UpdateAsync</c> writes. See <see cref="DaprDynamoClientOptions.UpdateMode"/>.</summary>
public enum UpdateMode
{
    /// <summary>
    /// Normally behaves like <see cref="Atomic"/>. While any node runs release 0.1.0, which has no conditional writes, the update falls
    /// back to <see cref="Merge"/> and logs a warning. If a majority of the replicas is unreachable, the update fails instead of falling
    /// back. An update that has already sent a write with an unknown outcome never falls back.
    /// </summary>
    PreferAtomic,

    /// <summary>
    /// Always uses compare-and-swap, which counters require. The update fails if a majority of the key's replicas is unreachable, or if any
    /// node runs release 0.1.0.
    /// </summary>
    Atomic,

    /// <summary>
    /// Like <c>MergeAsync</c>: can use fallbacks, and is not atomic. Release 0.1.0 of the client worked this way.
    /// </summary>
    Merge,
}
