using System.Collections.Immutable;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Cluster.Messages;

/// <summary>
/// Summarizes the record on which a Paxos proposal is based, so that an acceptor can detect that the proposer has missed a write or a
/// delete.
/// </summary>
/// <param name="Context">The record's causal context.</param>
/// <param name="ValueDots">
/// The dots of the record's values; null for none. An unconditional delete adds no dot to the causal context, so an acceptor can detect a
/// missed delete only by finding that one of these values has been removed.
/// </param>
internal sealed record ProposalBasis(VersionVector Context, VersionVector? ValueDots)
{
    internal static ProposalBasis Of(DottedVersionVectorSet record)
    {
        var dots = ImmutableArray.CreateRange(record.Siblings, static sibling => new DotRange(sibling.Dot));
        return new(record.Context, record.IsLive ? VersionVector.FromRanges(dots) : null);
    }

    /// <summary>Creates a <see cref="ProposalBasis"/> from the two fields that encode it in a peer message.</summary>
    /// <returns>Null if <paramref name="context"/> is null, which means that the message does not include one.</returns>
    internal static ProposalBasis? Of(VersionVector? context, VersionVector? values) => context is null ? null : new(context, values);

    /// <summary>Whether a replica's record contains a write or a delete that the proposer did not see.</summary>
    internal bool HasMissedWritesIn(DottedVersionVectorSet stored) =>
        !Context.Descends(stored.Context) || (ValueDots is not null && stored.HasOverwrittenOrDeletedAnyOf(ValueDots));
}
