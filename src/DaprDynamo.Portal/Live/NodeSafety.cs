using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>The result of asking one node whether it is safe to stop it.</summary>
/// <param name="Conditions">
/// The <see cref="SafetyConditions"/> under which the check began. The result is outdated as soon as the cluster's conditions differ.
/// </param>
/// <param name="Stop">The node's verdict. It is unknown, with the cause as its reason, if the request failed.</param>
public sealed record NodeSafety(string Conditions, SafetyResponse Stop)
{
    /// <summary>Whether the node's release had no check. Only the history of earlier portals sets it.</summary>
    public bool IsUnsupported { get; init; }

    /// <summary>Returns whether both results have the same content. The record's own equality compares the lists by reference.</summary>
    internal bool HasSameContentAs(NodeSafety other) =>
        Conditions == other.Conditions
        && (Stop.Verdict, Stop.NeedsMoreNodes) == (other.Stop.Verdict, other.Stop.NeedsMoreNodes)
        && Stop.PartitionsAtRisk.SequenceEqual(other.Stop.PartitionsAtRisk)
        && Stop.Reasons.SequenceEqual(other.Stop.Reasons);
}
