using System.Text.Json.Serialization;

namespace DaprDynamo.Transport.Carriers;

/// <summary>
/// The JSON response that a node serves at <see cref="Path"/> on its public address. It tells other nodes which TCP port (the peer port) to
/// connect to.
/// </summary>
/// <param name="Port">The peer port, on the same host as the public address.</param>
/// <param name="HasTls">Whether the peer port uses TLS.</param>
public sealed record PeerPort([property: JsonRequired] string NodeId, [property: JsonRequired] int Port, bool HasTls = false)
{
    /// <summary>The HTTP path at which a node reports its port for node-to-node connections.</summary>
    public const string Path = "/peer";
}
