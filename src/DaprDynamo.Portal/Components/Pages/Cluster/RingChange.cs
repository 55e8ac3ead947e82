using Microsoft.AspNetCore.WebUtilities;

namespace DaprDynamo.Portal.Components.Pages.Cluster;

/// <summary>The membership operations that an operator can request.</summary>
public enum RingChangeKind
{
    /// <summary>Adds a new node.</summary>
    Join,

    /// <summary>A member transfers its partitions and leaves the cluster.</summary>
    Leave,

    /// <summary>Evens out the members' partition counts.</summary>
    Rebalance,

    /// <summary>Removes a dead member. The remaining members acquire its partitions.</summary>
    Remove,

    /// <summary>Replaces a dead member with a new node.</summary>
    Replace,
}

/// <summary>A ring change that a user is previewing or has requested.</summary>
/// <param name="Kind">The operation.</param>
/// <param name="NodeId">
/// The affected member, or the new node of a join. Empty for a rebalance, and until the user has chosen a node.
/// </param>
/// <param name="Zone">The zone of a new node; null for the default.</param>
/// <param name="ReplacementId">The ID of the replacement node; null for other operations.</param>
public sealed record RingChange(RingChangeKind Kind, string NodeId = "", string? Zone = null, string? ReplacementId = null)
{
    /// <summary>The query string that asks a node's admin API for a preview (plan) of this ring change.</summary>
    public string PlanQuery => Kind switch
    {
        RingChangeKind.Join => $"join={Uri.EscapeDataString(NodeId)}{(Zone is null ? "" : $"&zone={Uri.EscapeDataString(Zone)}")}",
        RingChangeKind.Leave => $"leave={Uri.EscapeDataString(NodeId)}",
        RingChangeKind.Remove => $"remove={Uri.EscapeDataString(NodeId)}",
        RingChangeKind.Replace => $"replace={Uri.EscapeDataString(NodeId)}&by={Uri.EscapeDataString(ReplacementId ?? "")}",
        _ => "rebalance=true",
    };

    /// <summary>The description of the change in the audit log.</summary>
    public string AuditDescription => Kind switch
    {
        RingChangeKind.Join => $"add {NodeId}{(Zone is null ? "" : $" in zone {Zone}")}",
        RingChangeKind.Leave => $"decommission {NodeId}",
        RingChangeKind.Remove => $"remove {NodeId}",
        RingChangeKind.Replace => $"replace {NodeId} with {ReplacementId}",
        _ => "rebalance",
    };

    /// <summary>The heading of the change in the wizard.</summary>
    public string Title => (Kind, NodeId) switch
    {
        (RingChangeKind.Join, "") => "Add a node",
        (RingChangeKind.Join, _) => $"Add {NodeId}",
        (RingChangeKind.Leave, "") => "Decommission a node",
        (RingChangeKind.Leave, _) => $"Decommission {NodeId}",
        (RingChangeKind.Remove, "") => "Remove a dead node",
        (RingChangeKind.Remove, _) => $"Remove {NodeId}",
        (RingChangeKind.Replace, "") => "Replace a dead node",
        (RingChangeKind.Replace, _) => $"Replace {NodeId}",
        _ => "Rebalance",
    };

    /// <summary>The relative URL of the wizard for this change, at any stage.</summary>
    public string Href => "cluster?" + QueryString;

    /// <summary>Whether all node IDs that this kind of ring change requires have been filled in.</summary>
    public bool HasAllNodeIds =>
        Kind == RingChangeKind.Rebalance || (NodeId.Length > 0 && (Kind != RingChangeKind.Replace || ReplacementId is not null));

    /// <summary>
    /// Whether the change can lose data that only the dead member stored. The user must then type the member's ID to confirm.
    /// </summary>
    public bool CanLoseData => Kind is RingChangeKind.Remove or RingChangeKind.Replace;

    /// <summary>The ID of the node that joins, leaves or is removed; for a replacement, the new node's ID. Empty for a rebalance.</summary>
    internal string ChangingNodeId => ReplacementId ?? NodeId;

    /// <summary>The change serialized as a query string, for page URLs and for the audit log.</summary>
    internal string QueryString =>
        $"change={NameOf(Kind)}{FormatParameter("node", NodeId)}{FormatParameter("zone", Zone)}{FormatParameter("by", ReplacementId)}";

    /// <summary>Creates a change from query parameters; returns null if the operation is missing or unknown.</summary>
    internal static RingChange? Of(string? change, string? node, string? zone, string? by) => Enum.GetValues<RingChangeKind>()
        .Where(kind => NameOf(kind) == change)
        .Select(kind => new RingChange(kind, node?.Trim() ?? "", NullIfBlank(zone), NullIfBlank(by)))
        .FirstOrDefault();

    /// <summary>Parses the format of <see cref="QueryString"/>; returns null if the text is invalid.</summary>
    internal static RingChange? Parse(string? text)
    {
        var parts = QueryHelpers.ParseQuery(text);
        return Of(parts.GetValueOrDefault("change"), parts.GetValueOrDefault("node"), parts.GetValueOrDefault("zone"),
            parts.GetValueOrDefault("by"));
    }

    private static string NameOf(RingChangeKind kind) => kind.ToString().ToLowerInvariant();

    private static string FormatParameter(string name, string? value) =>
        string.IsNullOrEmpty(value) ? "" : $"&{name}={Uri.EscapeDataString(value)}";

    private static string? NullIfBlank(string? text) => string.IsNullOrWhiteSpace(text) ? null : text.Trim();
}
