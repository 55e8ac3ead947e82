using System.Text.Json.Serialization;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Contracts.Admin;

/// <summary>A member's stage in its life cycle, from joining to leaving.</summary>
[JsonConverter(typeof(TolerantEnumConverter<MemberState>))]
public enum MemberState
{
    /// <summary>The node sent a value that this version of the package does not recognize.</summary>
    Unknown = -1,

    /// <summary>The member is known to the cluster, but stores no partitions yet.</summary>
    New,

    /// <summary>
    /// The member is copying its partitions from other members. It already receives writes, but does not serve reads yet.
    /// </summary>
    Pending,

    /// <summary>The member serves its partitions.</summary>
    Ready,

    /// <summary>The member is transferring its partitions to other members.</summary>
    Leaving,

    /// <summary>The member no longer belongs to the cluster.</summary>
    Left,
}

/// <summary>The phase of a member's ring change, such as a join or a leave.</summary>
[JsonConverter(typeof(TolerantEnumConverter<ChangePhase>))]
public enum ChangePhase
{
    /// <summary>The node sent a value that this version of the package does not recognize.</summary>
    Unknown = -1,

    /// <summary>The member has no ring change in progress.</summary>
    None,

    /// <summary>The new owners are copying the partitions from the old owners.</summary>
    Copying,

    /// <summary>Copying has finished, and reads now go to the partitions' new owners.</summary>
    Switched,
}

/// <summary>A member's health, as seen by the responding node.</summary>
[JsonConverter(typeof(TolerantEnumConverter<MemberHealth>))]
public enum MemberHealth
{
    /// <summary>The node sent a value that this version of the package does not recognize.</summary>
    Unknown = -1,

    /// <summary>The member responds.</summary>
    Up,

    /// <summary>The member does not respond.</summary>
    Suspect,
}
