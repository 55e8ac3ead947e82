using System.Globalization;
using System.Net;
using System.Net.Security;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Credentials;
using DaprDynamo.ServiceDefaults.Options;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.Transport.Carriers;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace DaprDynamo.Node.Hosting;

/// <summary>
/// Configures the peer port, a node's second port, on which other nodes open links. With Dapr, the sidecar calls this port over HTTP/2
/// without TLS, for both peer and client requests. Kestrel ignores <c>urls</c> once a named endpoint exists, so this class also rewrites
/// the client addresses as named endpoints. Afterwards, <c>Kestrel:Endpoints</c> lists every address of the node.
/// </summary>
internal sealed class PeerEndpoint
{
    private const string Name = "Peer";
    private const string EndpointsSection = ListenAddresses.EndpointsSection;

    /// <summary>The section of the endpoint's settings.</summary>
    internal const string Section = $"{EndpointsSection}:{Name}";

    /// <summary>The configuration key of the peer port.</summary>
    internal const string PeerPortKey = $"{NodeOptions.Section}:{nameof(NodeOptions.PeerPort)}";
    private const string DefaultAddress = "http://localhost:5000";

    private ListenOptions? _listenOptions;
    private Func<SslStreamCertificateContext?>? _readCertificate;

    /// <summary>The bound port; 0 before the server is configured.</summary>
    internal int Port => _listenOptions?.IPEndPoint?.Port ?? 0;

    /// <summary>Whether the port is configured for TLS. A node connects to its peers before the server listens.</summary>
    internal bool UsesTls { get; private init; }

    /// <summary>The port's current certificate, once the server listens; null for a port without TLS.</summary>
    internal SslStreamCertificateContext? Certificate => _readCertificate?.Invoke();

    /// <summary>Adds the endpoint to a host.</summary>
    /// <exception cref="StartupFailureException">The peer port equals the client port.</exception>
    internal static PeerEndpoint AddTo(WebApplicationBuilder builder)
    {
        var usesDapr = DaprIdentity.UsesDapr(builder.Configuration);
        var publicAddresses = ReadClientAddresses(builder.Configuration);
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        if (ReadNamedClientEndpointUrls(builder.Configuration).Length == 0)
        {
            foreach (var (index, address) in publicAddresses.Index())
            {
                settings[string.Create(CultureInfo.InvariantCulture, $"{EndpointsSection}:{index}:Url")] = address;
            }
        }

        if (builder.Configuration[$"{Section}:Url"] is not { Length: > 0 })
        {
            var hasCertificate = builder.Configuration.GetSection($"{Section}:Certificate").Exists();
            var scheme = hasCertificate ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
            var authority = PeerHostAndPort(BindingAddress.Parse(publicAddresses[0]), builder.Configuration[PeerPortKey], usesDapr);
            settings[$"{Section}:Url"] = $"{scheme}://{authority}";
        }

        builder.Configuration.AddInMemoryCollection(settings);
        builder.Services.AddSingleton<IStartupFilter>(new ClearServerAddressesFilter());
        var url = builder.Configuration[$"{Section}:Url"]!;
        var endpoint = new PeerEndpoint { UsesTls = url.StartsWith(Uri.UriSchemeHttps, StringComparison.OrdinalIgnoreCase) };
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.ConfigurationLoader?.Endpoint(Name, configured => endpoint.Configure(configured, usesDapr)));
        return endpoint;
    }

    /// <summary>Returns the addresses on which the node serves clients: all listen addresses except the peer endpoint.</summary>
    internal static IReadOnlyList<string> ReadClientAddresses(IConfiguration configuration)
    {
        var named = ReadNamedClientEndpointUrls(configuration);
        if (named.Length > 0)
        {
            return named;
        }

        var unnamed = ListenAddresses.ReadUrls(configuration);
        return unnamed.Count > 0 ? unnamed : [DefaultAddress];
    }

    private static string[] ReadNamedClientEndpointUrls(IConfiguration configuration) =>
    [
        .. ListenAddresses.ReadNamedEndpoints(configuration)
            .Where(endpoint => !string.Equals(endpoint.Key, Name, StringComparison.OrdinalIgnoreCase))
            .Select(endpoint => endpoint.Value),
    ];

    /// <summary>Returns the peer port at a fixed offset from the client port; 0 (a dynamic port) if that is not possible.</summary>
    private static int DefaultPeerPort(int clientPort) =>
        clientPort is 0 or > IPEndPoint.MaxPort - NodeDefaults.PeerPortDistance ? 0 : clientPort + NodeDefaults.PeerPortDistance;

    private static string PeerHostAndPort(BindingAddress address, string? portSetting, bool usesDapr)
    {
        // Fall back to the default port if the setting is not a number. Options validation rejects such a setting later.
        var port = int.TryParse(portSetting, NumberStyles.None, CultureInfo.InvariantCulture, out var configured)
            ? configured
            : DefaultPeerPort(address.Port);
        if (port != 0 && port == address.Port)
        {
            throw new StartupFailureException(
                $"{PeerPortKey}{(usesDapr ? ", or APP_PORT," : "")} is {port}, which is also the port for clients. "
                + "Use a different port.",
                StartupFailure.ExitCodeBadOptions);
        }

        // With Dapr, bind the peer port to loopback only: the sidecar runs on the same machine, so the port need not be exposed to the
        // network.
        var isSidecarOnly = usesDapr && !ListenAddresses.IsLoopback(address.ToString());

        // For a dynamic port, replace "localhost" with an IP address. Kestrel cannot bind a dynamic port on "localhost", which stands for
        // both an IPv4 and an IPv6 address.
        var isDynamicLocalhost = port == 0 && string.Equals(address.Host, "localhost", StringComparison.OrdinalIgnoreCase);
        var host = isSidecarOnly || isDynamicLocalhost ? "127.0.0.1" : address.Host;
        return string.Create(CultureInfo.InvariantCulture, $"{host}:{port}");
    }

    private void Configure(EndpointConfiguration endpoint, bool usesDapr)
    {
        _listenOptions = endpoint.ListenOptions;
        if (usesDapr)
        {
            if (endpoint.IsHttps)
            {
                throw new StartupFailureException(
                    "The peer port has a certificate, but the Dapr sidecar connects to that port without TLS. "
                    + "Remove Kestrel:Endpoints:Peer:Certificate.", StartupFailure.ExitCodeBadOptions);
            }

            _listenOptions.Protocols = HttpProtocols.Http2;
            return;
        }

        if (endpoint.IsHttps)
        {
            // Validate the TLS client certificates of nodes that connect to this node with the same chain policy that this node applies to
            // server certificates when it connects to other nodes.
            var peerTls = _listenOptions.ApplicationServices.GetRequiredService<PeerTls>();
            var renewed = _listenOptions.ApplicationServices.GetRequiredService<RenewedCertificates>();
            var (section, initial) = (endpoint.ConfigSection.Path, endpoint.HttpsOptions.ServerCertificate);
            var fromStore = initial is null ? null : SslStreamCertificateContext.Create(initial, null, offline: true);
            _readCertificate = () => renewed.Find(initial, section) ?? fromStore;
            endpoint.HttpsOptions.OnAuthenticate = (_, tls) =>
            {
                tls.CertificateChainPolicy = peerTls.NewChainPolicy();
                renewed.ApplyTo(tls, section);
            };
            _listenOptions.UseHttps(endpoint.HttpsOptions);
        }

        _listenOptions.UseConnectionHandler<TcpLinkHandler>();
    }

    /// <summary>Clears the addresses from <c>urls</c>. Kestrel would otherwise warn that the named endpoints override them.</summary>
    private sealed class ClearServerAddressesFilter : IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
        {
            app.ServerFeatures.Get<IServerAddressesFeature>()?.Addresses.Clear();
            next(app);
        };
    }
}
