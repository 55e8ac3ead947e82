using System.Text.Json.Serialization;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Contracts.Telemetry;

/// <summary>What came of a request.</summary>
[JsonConverter(typeof(TolerantEnumConverter<RequestStatus>))]
public enum RequestStatus
{
    /// <summary>Something that only newer releases know.</summary>
    Unknown = -1,

    /// <summary>A read found values.</summary>
    Found = 1,

    /// <summary>The key has no value.</summary>
    NotFound = 2,

    /// <summary>The first value is written.</summary>
    Created = 3,

    /// <summary>The value is written.</summary>
    Written = 4,

    /// <summary>The values read are deleted.</summary>
    Deleted = 5,

    /// <summary>A create found a value.</summary>
    AlreadyExists = 6,

    /// <summary>Too few replicas answered in time. A write may still take effect.</summary>
    QuorumNotReached = 7,

    /// <summary>The node had too much to do. Nothing was done.</summary>
    Overloaded = 8,

    /// <summary>A disk is full.</summary>
    StoreFull = 9,

    /// <summary>The key has as many unresolved values as it may have. Nothing was done.</summary>
    TooManySiblings = 10,

    /// <summary>The node failed; its log says why.</summary>
    Failed = 11,

    /// <summary>The node is not ready yet. Nothing was done.</summary>
    NotServing = 12,

    /// <summary>The client cancelled the request.</summary>
    GivenUp = 13,

    /// <summary>The key was not as the client expected. Nothing was done.</summary>
    ConditionFailed = 14,

    /// <summary>Some node runs a release that cannot do it yet. Nothing was done.</summary>
    NotSupportedYet = 15,

    /// <summary>A read of a batch whose answer had no room for it.</summary>
    LeftOut = 16,
}
