using System.Text.Json.Serialization;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Contracts.Admin;

/// <summary>What a member's own record says of it.</summary>
[JsonConverter(typeof(TolerantEnumConverter<MemberState>))]
public enum MemberState
{
    /// <summary>Something that only newer releases know.</summary>
    Unknown = -1,

    /// <summary>Known, and holds nothing yet.</summary>
    New,

    /// <summary>Takes over its partitions: already written to, not yet read from.</summary>
    Pending,

    /// <summary>Serves its partitions.</summary>
    Ready,

    /// <summary>Hands its partitions over.</summary>
    Leaving,

    /// <summary>Belongs to the cluster no more.</summary>
    Left,
}

/// <summary>How far a member's change of the ring is.</summary>
[JsonConverter(typeof(TolerantEnumConverter<ChangePhase>))]
public enum ChangePhase
{
    /// <summary>Something that only newer releases know.</summary>
    Unknown = -1,

    /// <summary>It changes nothing.</summary>
    None,

    /// <summary>The new owners copy what the old ones hold.</summary>
    Copying,

    /// <summary>Reads go to the new owners.</summary>
    Switched,
}

/// <summary>How the answering node finds a member.</summary>
[JsonConverter(typeof(TolerantEnumConverter<MemberHealth>))]
public enum MemberHealth
{
    /// <summary>Something that only newer releases know.</summary>
    Unknown = -1,

    /// <summary>It answers.</summary>
    Up,

    /// <summary>It does not answer.</summary>
    Suspect,
}
