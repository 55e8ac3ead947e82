namespace DaprDynamo.Contracts.Admin;

/// <summary>Whether a ring survives the loss of a zone. It uses the zones in the members' settings, even if they are not applied.</summary>
public sealed record ZonesResponse
{
    /// <summary>
    /// Whether every partition keeps a majority of its replicas after the loss of any one zone. False while a member does not respond.
    /// </summary>
    public required bool SurvivesZoneLoss { get; init; }

    /// <summary>The zones, ordered by name. Members without a zone are in <see cref="NodeDefaults.Zone"/>.</summary>
    public required IReadOnlyList<ZoneResponse> Zones { get; init; }

    /// <summary>The verdict, as a message for the operator.</summary>
    public required string Summary { get; init; }

    /// <summary>
    /// A message with a remedy. It names the members whose zone is missing or not in effect, or else a zone that has at least half of the
    /// members. Null if there is neither.
    /// </summary>
    public string? Warning { get; init; }
}

/// <summary>A zone, and the effect of its loss. Members without a zone count as lost with each zone.</summary>
/// <param name="Zone">The zone's name.</param>
/// <param name="Members">The IDs of the members that are in the zone.</param>
/// <param name="PartitionsAtRisk">The number of partitions that would have no majority of their replicas without the zone.</param>
public sealed record ZoneResponse(string Zone, IReadOnlyList<string> Members, int PartitionsAtRisk);
