using System.Globalization;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Node.Configuration;
using DaprDynamo.ServiceDefaults.Guard;
using DaprDynamo.ServiceDefaults.Startup;
using DaprDynamo.Transport.Carriers;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace DaprDynamo.Node.Hosting;

/// <summary>
/// The second port of a node. Other nodes open their links there; through Dapr it is the port that the sidecar calls, with HTTP/2 without
/// TLS, and serves clients as well. The server takes endpoints either as addresses or by name, not both, so the public addresses become
/// named ones beside it. Whoever looks for what a node listens on finds all of them in the server's own section.
/// </summary>
internal sealed class PeerEndpoint
{
    private const string Name = "Peer";
    private const string Endpoints = ListenAddresses.EndpointsSection;

    /// <summary>The setting that says which port it is.</summary>
    internal const string PeerPortKey = $"{NodeOptions.Section}:{nameof(NodeOptions.PeerPort)}";
    private const string DefaultAddress = "http://localhost:5000";

    private ListenOptions? _listen;

    /// <summary>The port, once the server listens.</summary>
    internal int Port => _listen?.IPEndPoint?.Port ?? 0;

    /// <summary>The port's certificate, once the server listens; null for a port without TLS.</summary>
    internal X509Certificate2? Certificate { get; private set; }

    /// <summary>Adds the endpoint to a host.</summary>
    /// <exception cref="StartupFailureException">It would be where the node serves its clients.</exception>
    internal static PeerEndpoint AddTo(WebApplicationBuilder builder)
    {
        var throughDapr = DaprIdentity.IsNeeded(builder.Configuration);
        var publicAddresses = PublicAddressesIn(builder.Configuration);
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        if (NamedAddressesIn(builder.Configuration).Length == 0)
        {
            foreach (var (index, address) in publicAddresses.Index())
            {
                settings[string.Create(CultureInfo.InvariantCulture, $"{Endpoints}:{index}:Url")] = address;
            }
        }

        if (builder.Configuration[$"{Endpoints}:{Name}:Url"] is not { Length: > 0 })
        {
            var scheme = builder.Configuration.GetSection($"{Endpoints}:{Name}:Certificate").Exists() ? Uri.UriSchemeHttps : Uri.UriSchemeHttp;
            settings[$"{Endpoints}:{Name}:Url"] = $"{scheme}://{PlaceBeside(BindingAddress.Parse(publicAddresses[0]), builder.Configuration[PeerPortKey], throughDapr)}";
        }

        builder.Configuration.AddInMemoryCollection(settings);
        builder.Services.AddSingleton<IStartupFilter>(new NamedEndpointsAlone());
        var endpoint = new PeerEndpoint();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.ConfigurationLoader?.Endpoint(Name, configured => endpoint.Configure(configured, throughDapr)));
        return endpoint;
    }

    /// <summary>Where a node serves its clients: all that the server listens on but this endpoint.</summary>
    internal static IReadOnlyList<string> PublicAddressesIn(IConfiguration configuration) =>
        NamedAddressesIn(configuration) is { Length: > 0 } named ? named
        : ListenAddresses.UnnamedIn(configuration) is { Count: > 0 } addresses ? addresses
        : [DefaultAddress];

    private static string[] NamedAddressesIn(IConfiguration configuration) =>
        [.. ListenAddresses.NamedIn(configuration).Where(endpoint => !string.Equals(endpoint.Key, Name, StringComparison.OrdinalIgnoreCase)).Select(endpoint => endpoint.Value)];

    private static string PlaceBeside(BindingAddress address, string? portSetting, bool throughDapr)
    {
        // One that is no number is refused with the other settings.
        var port = int.TryParse(portSetting, NumberStyles.None, CultureInfo.InvariantCulture, out var set) ? set
            : address.Port is 0 or > IPEndPoint.MaxPort - NodeDefaults.PeerPortDistance ? 0
            : address.Port + NodeDefaults.PeerPortDistance;
        if (port != 0 && port == address.Port)
        {
            throw new StartupFailureException(
                $"{PeerPortKey}{(throughDapr ? ", or APP_PORT," : "")} is {port}, which is also the port for clients. "
                + "Use a different port.",
                StartupFailure.ExitCodeBadOptions);
        }

        // A sidecar is on the same machine.
        var host = throughDapr && !ListenAddresses.IsLoopback(address.ToString()) ? "127.0.0.1"
            // The server chooses ports only for addresses, not for the name that stands for two of them.
            : port == 0 && string.Equals(address.Host, "localhost", StringComparison.OrdinalIgnoreCase) ? "127.0.0.1"
            : address.Host;
        return string.Create(CultureInfo.InvariantCulture, $"{host}:{port}");
    }

    private void Configure(EndpointConfiguration endpoint, bool throughDapr)
    {
        _listen = endpoint.ListenOptions;
        if (throughDapr)
        {
            _listen.Protocols = endpoint.IsHttps
                ? throw new StartupFailureException(
                    "The peer port has a certificate, but the Dapr sidecar connects to that port without TLS. "
                    + "Remove Kestrel:Endpoints:Peer:Certificate.", StartupFailure.ExitCodeBadOptions)
                : HttpProtocols.Http2;
            return;
        }

        if (endpoint.IsHttps)
        {
            // Peers that show certificates are judged like those that are called.
            var rules = _listen.ApplicationServices.GetRequiredService<PeerTls>();
            endpoint.HttpsOptions.OnAuthenticate = (_, tls) => tls.CertificateChainPolicy = rules.NewChainPolicy();
            Certificate = endpoint.HttpsOptions.ServerCertificate;
            _listen.UseHttps(endpoint.HttpsOptions);
        }

        _listen.UseConnectionHandler<TcpLinkHandler>();
    }

    /// <summary>The host hands the server the addresses as well, which would only complain of them.</summary>
    private sealed class NamedEndpointsAlone : IStartupFilter
    {
        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
        {
            app.ServerFeatures.Get<IServerAddressesFeature>()?.Addresses.Clear();
            next(app);
        };
    }
}
