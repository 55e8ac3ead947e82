using System.Text.Json.Serialization;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Contracts.Admin;

/// <summary>What an operator should know first about a member. If several conditions apply, the last in this list counts.</summary>
[JsonConverter(typeof(TolerantEnumConverter<MemberCondition>))]
public enum MemberCondition
{
    /// <summary>There is no recent report, or the node sent a value that this version of the package does not recognize.</summary>
    Unknown = -1,

    /// <summary>The member serves its partitions.</summary>
    Ready,

    /// <summary>The member serves its partitions, but its volume is at least 90 % full.</summary>
    DiskNearlyFull,

    /// <summary>The member is taking over more partitions.</summary>
    Rebalancing,

    /// <summary>The member is known to the cluster, but stores no partitions yet.</summary>
    WaitingToJoin,

    /// <summary>The member is copying its first partitions.</summary>
    Joining,

    /// <summary>The member is transferring its partitions to other members.</summary>
    Leaving,

    /// <summary>The member responds, but is catching up or cannot serve clients.</summary>
    NotReady,

    /// <summary>The member lacks data of some partitions, so these copies count towards no majority.</summary>
    CopyingMissingData,

    /// <summary>The member rejects the writes that need more space.</summary>
    DiskFull,

    /// <summary>The member's reads or writes have not completed for several seconds.</summary>
    DiskStalled,

    /// <summary>The member's reads or writes return errors.</summary>
    DiskFailing,

    /// <summary>The member does not respond to another member, or to the portal or tool.</summary>
    NotResponding,

    /// <summary>The member was given up, and the other members are still copying its partitions.</summary>
    BeingRemoved,

    /// <summary>The member has left the cluster.</summary>
    Left,

    /// <summary>The member was given up, and owns no partition any more.</summary>
    Removed,
}
