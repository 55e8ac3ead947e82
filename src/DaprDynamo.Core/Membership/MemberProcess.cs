namespace DaprDynamo.Core.Membership;

/// <summary>Describes a process that runs as a member, so that two such processes can agree on which of them continues.</summary>
/// <param name="RunId">A random number that the process chose at its start.</param>
/// <param name="Location">Tells an operator where to find the process.</param>
/// <param name="Incarnation">That of the process's own member record. The process with the lower one has been removed.</param>
/// <param name="IsEstablished">Whether the process has finished starting, and a peer has accepted it at some time.</param>
/// <param name="SupporterCount">The number of peers that currently accept the process.</param>
/// <param name="IsRestored">Whether the operator declared its data directory a restored copy.</param>
/// <param name="StartedAtMs">The start by the process's own clock, in milliseconds since 1970. It only breaks ties.</param>
public sealed record MemberProcess(
    ulong RunId, string Location, ulong Incarnation, bool IsEstablished, int SupporterCount, bool IsRestored, long StartedAtMs)
{
    // Age counts last, because a process that was replaced while it was frozen lacks the votes of its successor.
    private (ulong, bool, int, bool, long, ulong) Rank => (Incarnation, IsEstablished, SupporterCount, !IsRestored, -StartedAtMs, RunId);

    /// <summary>Returns whether this process continues if it meets the other. That is true for exactly one of the two.</summary>
    public bool Outranks(MemberProcess other) => Rank.CompareTo(other.Rank) > 0;
}
