using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.Transport.Discovery;

namespace DaprDynamo.Node.Hosting;

/// <summary>The certificates of the connection to Consul, which are read only at startup.</summary>
internal sealed class ConsulCertificates(NodeOptions options, IServiceProvider services) : ICertificateSource
{
    // Creating the agent's client validates Consul's variables, which must not stop a node that does not use Consul.
    private readonly ConsulAgent? _agent = options.Discovery == DiscoveryKind.Consul ? services.GetRequiredService<ConsulAgent>() : null;

    public string? FileError => null;

    public IEnumerable<CertificateLifetime> ListLifetimes() =>
        _agent?.Certificates.Select(static each => CertificateLifetime.Of(each.Variable, each.Certificate)) ?? [];
}
