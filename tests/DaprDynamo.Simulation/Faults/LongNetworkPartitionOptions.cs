namespace DaprDynamo.Simulation.Faults;

/// <summary>
/// The options of a network partition that lasts so long that the majority changes the ring without the isolated members. They are
/// generated from the simulation's seed.
/// </summary>
/// <param name="Members">The number of isolated members.</param>
/// <param name="Duration">The duration of the partition.</param>
internal sealed record LongNetworkPartitionOptions(int Members, TimeSpan Duration)
{
    /// <summary>
    /// Whether one isolated member loses its disk, is removed from the ring by the majority side, and restarts with an empty disk before it
    /// learns of its removal.
    /// </summary>
    internal bool RemovesOneMember { get; init; }

    /// <summary>The number of isolated members that are asked to leave when the partition ends.</summary>
    internal int Leavers { get; init; }

    /// <inheritdoc/>
    public override string ToString() =>
        $"LongNetworkPartitionOptions {{ {Members} members for {Duration}; one taken out meanwhile: {RemovesOneMember}; "
        + $"{Leavers} leave at its end }}";
}
