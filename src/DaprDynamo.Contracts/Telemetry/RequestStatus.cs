using System.Text.Json.Serialization;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Contracts.Telemetry;

/// <summary>The result of a request.</summary>
[JsonConverter(typeof(TolerantEnumConverter<RequestStatus>))]
public enum RequestStatus
{
    /// <summary>The node sent a value that this version of the package does not recognize.</summary>
    Unknown = -1,

    /// <summary>A read found values.</summary>
    Found = 1,

    /// <summary>The key has no value.</summary>
    NotFound = 2,

    /// <summary>The key was created.</summary>
    Created = 3,

    /// <summary>The value was written.</summary>
    Written = 4,

    /// <summary>The key's values were deleted.</summary>
    Deleted = 5,

    /// <summary>A create failed because the key already has a value.</summary>
    AlreadyExists = 6,

    /// <summary>Too few replicas responded in time. A write may still take effect.</summary>
    QuorumNotReached = 7,

    /// <summary>The node was overloaded. Nothing was changed.</summary>
    Overloaded = 8,

    /// <summary>A disk is full.</summary>
    StoreFull = 9,

    /// <summary>The key has reached its limit of siblings. Nothing was changed.</summary>
    TooManySiblings = 10,

    /// <summary>An unexpected error occurred. See the node's log for the cause.</summary>
    Failed = 11,

    /// <summary>The node is not ready yet. Nothing was changed.</summary>
    NotServing = 12,

    /// <summary>The client cancelled the request.</summary>
    GivenUp = 13,

    /// <summary>The request's precondition failed. Nothing was changed.</summary>
    ConditionFailed = 14,

    /// <summary>A node runs an older release that does not support the operation. Nothing was changed.</summary>
    NotSupportedYet = 15,

    /// <summary>An operation was left out of its batch, because the response was full or its key was blocked.</summary>
    LeftOut = 16,
}
