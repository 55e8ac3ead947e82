using System.Collections.Immutable;
using DaprDynamo.Core.Paxos;
using DaprDynamo.Core.Ring;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Messages;

/// <summary>
/// A portion of what a replica stores for its keys, on its way to another replica. Joins, leaves, refills and register repairs all move
/// state in this form, so whatever is added to a <see cref="Register"/> and its merge travels with each of them.
/// </summary>
internal sealed record KeyStates
{
    /// <summary>The records, in the order of their keys. They contain every proposal that the registers mark as committed.</summary>
    public ImmutableArray<KeyValuePair<Key, DottedVersionVectorSet>> Records { get; init; } = [];

    /// <summary>The Paxos registers, in the order of their keys.</summary>
    public ImmutableArray<KeyValuePair<Key, Register>> Registers { get; init; } = [];

    /// <summary>The ballot number that the sender counts as promised for keys without a register.</summary>
    public ulong HighestDroppedBallotNumber { get; init; }

    /// <summary>The receipts (outcomes of idempotent writes), each with the ring position of its key.</summary>
    public ImmutableArray<KeyValuePair<ulong, Receipt>> Receipts { get; init; } = [];
}
