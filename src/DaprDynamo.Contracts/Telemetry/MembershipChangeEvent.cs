using System.Text.Json.Serialization;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Contracts.Telemetry;

/// <summary>
/// A membership change reached a stage. Every node reports every step, and after its start also the latest earlier ones. <c>at</c> is the
/// time of the step, by the clock of the node that took it.
/// </summary>
/// <param name="ChangeId">Identifies the change. It is the same for all its steps, and on all nodes.</param>
/// <param name="NodeId">The member that joins, leaves, is removed or takes more partitions.</param>
/// <param name="Change">What the change does.</param>
/// <param name="Stage">The stage that it has reached, or its outcome.</param>
/// <param name="StartedAt">The time of its first step.</param>
public sealed record MembershipChangeEvent(
    string ChangeId, string NodeId, MembershipChangeKind Change, MembershipChangeStage Stage, DateTimeOffset StartedAt) : TelemetryEvent
{
    /// <summary>The dead member whose place a joining member takes; null for none, and until the join copies.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Replaces { get; init; }
}

/// <summary>The kind of a membership change.</summary>
[JsonConverter(typeof(TolerantEnumConverter<MembershipChangeKind>))]
public enum MembershipChangeKind
{
    /// <summary>The node sent a value that this version of the package does not recognize.</summary>
    Unknown = -1,

    /// <summary>The member creates the cluster.</summary>
    Creation,

    /// <summary>The member joins.</summary>
    Join,

    /// <summary>The member leaves.</summary>
    Leave,

    /// <summary>Other members remove the member.</summary>
    Removal,

    /// <summary>The member takes more partitions, as one step of a rebalance.</summary>
    Rebalance,

    /// <summary>The ring adopts the zones in the members' settings.</summary>
    ZoneChange,
}

/// <summary>How far a membership change has come. The values from <c>Unrecorded</c> on end it.</summary>
[JsonConverter(typeof(TolerantEnumConverter<MembershipChangeStage>))]
public enum MembershipChangeStage
{
    /// <summary>The node sent a value that this version of the package does not recognize.</summary>
    Unknown = -1,

    /// <summary>A new member waits for its turn to join.</summary>
    Waiting,

    /// <summary>The new owners copy the partitions.</summary>
    Copying,

    /// <summary>Reads go to the partitions' new owners.</summary>
    Switched,

    /// <summary>The change is over, but the reporting node has no record of its outcome. Another node may report it.</summary>
    Unrecorded,

    /// <summary>The change could not continue, for example because a node was down. Another attempt is another change.</summary>
    Aborted,

    /// <summary>An operator cancelled the change.</summary>
    Cancelled,

    /// <summary>The change took effect.</summary>
    Completed,
}
