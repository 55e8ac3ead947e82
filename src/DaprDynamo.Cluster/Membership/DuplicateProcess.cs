namespace DaprDynamo.Cluster.Membership;

/// <summary>Two processes that have run as one member at the same time.</summary>
/// <param name="ContinuingLocation">Where the process runs that has kept the member's place.</param>
/// <param name="YieldedLocation">Where the process runs that neither votes nor serves any more.</param>
/// <param name="IsThisProcess">Whether the reporting process is the one that has yielded.</param>
public sealed record DuplicateProcess(string ContinuingLocation, string YieldedLocation, bool IsThisProcess = false);
