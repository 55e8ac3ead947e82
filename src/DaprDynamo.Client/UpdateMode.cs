namespace DaprDynamo.Client;

/// <summary>How <see cref="DaprDynamoClient.UpdateAsync"/> writes. See <see cref="DaprDynamoClientOptions.UpdateMode"/>.</summary>
public enum UpdateMode
{
    /// <summary>
    /// Behaves like <see cref="Atomic"/>, but falls back to <see cref="Merge"/> and logs a warning while any node runs release 0.1.0, which
    /// has no conditional writes. It never falls back for lack of a majority, or after a write whose outcome is unknown.
    /// </summary>
    PreferAtomic,

    /// <summary>
    /// Always uses compare-and-swap, which counters require. It fails without a majority of the key's replicas, and while any node runs
    /// release 0.1.0.
    /// </summary>
    Atomic,

    /// <summary>
    /// Like <see cref="DaprDynamoClient.MergeAsync"/>: needs no majority, and is not atomic. Release 0.1.0 of the client worked this way.
    /// </summary>
    Merge,
}
