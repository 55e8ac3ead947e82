using System.Collections.Immutable;
using DaprDynamo.ServiceDefaults.Credentials;

namespace DaprDynamo.Node.Health;

/// <summary>The input of <see cref="TlsRules"/>.</summary>
/// <param name="HandshakeFailures">Why TLS prevents a new link from this node, by member.</param>
internal sealed record TlsFacts(CertificateState Certificates, IReadOnlyDictionary<string, string> HandshakeFailures)
{
    internal static TlsFacts None { get; } = new(CertificateState.None, ImmutableDictionary<string, string>.Empty);
}
