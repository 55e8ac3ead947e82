using System.Text.Json.Serialization;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Contracts.Admin;

/// <summary>The state of a member's disk, as the member reports it.</summary>
[JsonConverter(typeof(TolerantEnumConverter<MemberDisk>))]
public enum MemberDisk
{
    /// <summary>The node sent a value that this version of the package does not recognize.</summary>
    Unknown = -1,

    /// <summary>Reads and writes succeed.</summary>
    Healthy,

    /// <summary>A recent write failed because the disk had no free space. Reads succeed.</summary>
    Full,

    /// <summary>Reads or writes have not completed for several seconds. Other replicas handle requests for the member's keys.</summary>
    Stalled,

    /// <summary>Reads or writes return errors. Other replicas handle requests for the member's keys.</summary>
    Failing,
}
