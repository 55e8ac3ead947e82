using DaprDynamo.Client;
using DaprDynamo.StateStore.Configuration;

namespace DaprDynamo.StateStore.Components;

/// <summary>Compares the settings that Init has received with those in use, which other sidecars may depend on.</summary>
/// <param name="Current">The settings in use.</param>
/// <param name="CurrentClusterId">The cluster that their client has chosen; null if it has chosen none.</param>
/// <param name="CurrentProbe">Their probe; null if there is none.</param>
/// <param name="New">The received settings.</param>
/// <param name="NewProbe">Their probe.</param>
internal sealed record SettingsChange(
    ClusterSettings Current, string? CurrentClusterId, ProbeResult? CurrentProbe, ClusterSettings New, ProbeResult NewProbe)
{
    /// <summary>Whether the current settings can serve the new sidecar too, because only <c>nodes</c> differs, and not entirely.</summary>
    internal bool CanKeepCurrent => Current with { Nodes = New.Nodes } == New && Current.Urls.Intersect(New.Urls).Any();

    // The client's ID is outdated if the cluster was recreated, and the probe has none if the current URLs are down.
    private string?[] CurrentIds => [CurrentClusterId, CurrentProbe?.Members?.ClusterId];

    private bool IsSameCluster => Current.Nodes == New.Nodes || (NewProbe.Members is { } members && CurrentIds.Contains(members.ClusterId));

    // A token that works is replaced only by one with the same rights.
    private bool IsTokenAllowed => Current.ApiToken == New.ApiToken
        || CurrentProbe?.Failure is DaprDynamoUnauthorizedException
        || CurrentProbe?.HasSameRightsAs(NewProbe) == true;

    /// <summary>Describes what the other sidecars use, and would lose with the new settings.</summary>
    /// <returns>Null if the change cannot harm them.</returns>
    internal string? FindConflict()
    {
        if (!IsSameCluster)
        {
            var isIdentified = NewProbe.Members is not null && CurrentIds is not [null, null];
            var relation = isIdentified ? "belong to another cluster" : "could not be confirmed to belong to that cluster";
            return $"the cluster at {Current.Nodes}. The nodes at {New.Nodes} {relation}";
        }

        if (!IsTokenAllowed)
        {
            return "another 'apiToken'";
        }

        return Current.OutboxKeyPrefix == New.OutboxKeyPrefix ? null : $"another '{ClusterSettings.OutboxKeyPrefixName}'";
    }
}
