using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Restarts;

/// <summary>What the portal has just found out about the node whose turn it is in a rolling restart.</summary>
internal closed record NodeObservation
{
    /// <summary>The node has left the cluster or was removed.</summary>
    internal sealed record Departed : NodeObservation;

    /// <summary>The node did not respond, or another node responded at its address.</summary>
    internal sealed record Unreachable(string Error) : NodeObservation;

    /// <summary>The process that is to be stopped is still running.</summary>
    internal sealed record NotRestarted(string ProcessRunId, SafetyResponse Safety) : NodeObservation;

    /// <summary>A new process is running. <paramref name="CatchUpReason"/> says what it still lacks, and is null if nothing.</summary>
    internal sealed record Restarted(string? CatchUpReason) : NodeObservation;
}
