namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// Counts of the tombstones that this node has yet to reap, grouped by what delays them. A key's first replica that responds is
/// responsible for its tombstone.
/// </summary>
/// <param name="InGrace">Tombstones that wait for their grace period, or for a ring change, to end.</param>
/// <param name="MemberUnreachable">Tombstones that wait for an unreachable member, which may hold an older value.</param>
/// <param name="ReplicaDiffers">Tombstones that wait for anti-entropy, because a replica holds a different record.</param>
/// <param name="HintPending">Tombstones that wait for a hint for the key to be delivered.</param>
/// <param name="MemberBusy">
/// Tombstones that wait because a member is overloaded, has just started, or is waiting for anti-entropy.
/// </param>
/// <param name="InFlight">Tombstones that are being reaped right now.</param>
public sealed record PendingTombstones(
    int InGrace, int MemberUnreachable, int ReplicaDiffers, int HintPending, int MemberBusy, int InFlight);
