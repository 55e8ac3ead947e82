using DaprDynamo.Client;

namespace DaprDynamo.Tool.Clients;

/// <summary>How well an address can serve a command, best first.</summary>
internal enum AddressState
{
    /// <summary>A node that serves clients.</summary>
    Serving,

    /// <summary>A portal, or a node that knows its cluster but does not serve clients.</summary>
    InCluster,

    /// <summary>A node that serves, but is cut off from the majority or lacks data, so that its reads can miss writes.</summary>
    NotReady,

    /// <summary>A server that responds without a cluster ID, for example because it has no cluster yet or rejects the token.</summary>
    Unidentified,

    /// <summary>A node that is dead, frozen or cut off, or a proxy in front of one.</summary>
    Unresponsive,
}

/// <summary>The result of an <see cref="AddressProbe"/> for one address.</summary>
internal sealed record ProbedAddress(Uri Uri, AddressState State)
{
    /// <summary>Null if the server has not responded, or has not named its cluster.</summary>
    internal string? ClusterId { get; init; }

    /// <summary>Whether the server says that it serves no client, as a node of a second cluster does.</summary>
    internal bool IsOutOfService { get; init; }

    /// <summary>The member that responded; null unless the admin API was probed.</summary>
    internal string? NodeId { get; init; }

    /// <summary>Why the address may be of no use, as a sentence that names the address.</summary>
    internal string? Obstacle { get; init; }

    internal NodeAddress Node => new(Uri.GetLeftPart(UriPartial.Authority), Uri);
}
