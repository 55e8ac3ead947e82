namespace DaprDynamo.Client;

/// <summary>How <see cref="DaprDynamoClient.UpdateAsync"/> writes. See <see cref="DaprDynamoClientOptions.UpdateMode"/>.</summary>
public enum UpdateMode
{
    /// <summary>
    /// Like <see cref="Atomic"/>, except while a node runs release 0.1.0, which has no conditional writes: then like <see cref="Merge"/>,
    /// with a warning in the log. It never falls back for lack of a majority, or after a write whose outcome is unknown.
    /// </summary>
    PreferAtomic,

    /// <summary>
    /// Compare-and-swap, as counters need it. Fails without a majority of the key's replicas, and while a node runs release 0.1.0.
    /// </summary>
    Atomic,

    /// <summary>
    /// Like <see cref="DaprDynamoClient.MergeAsync"/>: needs no majority, and is not atomic. Release 0.1.0 of the client worked this way.
    /// </summary>
    Merge,
}
