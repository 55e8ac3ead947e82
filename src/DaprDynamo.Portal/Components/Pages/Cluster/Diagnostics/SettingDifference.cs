namespace DaprDynamo.Portal.Components.Pages.Cluster.Diagnostics;

/// <summary>A setting whose value on one node differs from its value on other nodes.</summary>
/// <param name="Key">The configuration key.</param>
/// <param name="Value">The node's value; empty if it has none.</param>
/// <param name="OtherValues">The IDs of the nodes with another value, grouped by that value.</param>
internal sealed record SettingDifference(string Key, string Value, ILookup<string, string> OtherValues)
{
    // The settings that identify or locate a node, and therefore differ in a correctly configured cluster.
    private static readonly HashSet<string> PerNodeKeys = new(StringComparer.Ordinal)
    {
        "Dynamo:NodeId", "Dynamo:Zone", "Dynamo:AdvertisedAddress", "Dynamo:PeerPort", "Dynamo:DataDirectory", "Dynamo:Seeds",
        "Dynamo:ConsulAddress", "Dynamo:SidecarInternalPort", "Dynamo:Replaces",
    };

    /// <summary>Compares a node's settings with those of all nodes. A setting that another node's release lacks is no difference.</summary>
    internal static IReadOnlyList<SettingDifference> Find(
        IReadOnlyDictionary<string, string> settings, IReadOnlyList<NodeReport> reports) =>
    [
        .. from setting in settings
           where !PerNodeKeys.Contains(setting.Key)
           let otherValues = reports
               .Select(report => (report.NodeId, Value: report.Diagnostics?.Settings.GetValueOrDefault(setting.Key)))
               .Where(other => other.Value is not null && other.Value != setting.Value)
               .ToLookup(other => other.Value!, other => other.NodeId, StringComparer.Ordinal)
           where otherValues.Count > 0
           select new SettingDifference(setting.Key, setting.Value, otherValues),
    ];
}
