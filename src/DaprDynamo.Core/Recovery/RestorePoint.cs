using System.Collections.Immutable;
using DaprDynamo.Core.Versioning;

namespace DaprDynamo.Core.Recovery;

/// <summary>A start of this node, before which its data directory may have been replaced with an older copy.</summary>
/// <param name="Version">The state of the disk at that start.</param>
/// <param name="LaterGenerations">The storage generations under which this node and the peers that it reached have written since.</param>
public sealed record RestorePoint(DiskVersion Version, ImmutableSortedSet<ulong> LaterGenerations)
{
    /// <summary>At this limit, every value counts as new, so none is erased.</summary>
    private const int MaxGenerations = 512;

    private bool IsFull => LaterGenerations.Count >= MaxGenerations;

    /// <summary>Returns whether a value may have been written after this start.</summary>
    public bool MayPrecede(Dot dot) => MayPrecede(dot.Actor.Generation);

    internal bool MayPrecede(ulong generation) => IsFull || LaterGenerations.Contains(generation);

    internal RestorePoint WithGeneration(ulong generation) =>
        MayPrecede(generation) ? this : this with { LaterGenerations = LaterGenerations.Add(generation) };
}
