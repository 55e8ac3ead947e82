using System.Globalization;
using System.Net;
using DaprDynamo.Dapr;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.ServiceDefaults.Options;
using Microsoft.AspNetCore.Http.Extensions;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Distinguishes requests that the portal's Dapr sidecar forwards from those of local users, by the port on which they arrive. Headers are
/// not enough, because a sidecar identifies the caller only if that caller also has a sidecar. <c>dapr run</c> passes the port for sidecar
/// requests in <c>APP_PORT</c>. If the portal's web pages use the same port and no token is set, the pages move to another port.
/// </summary>
internal sealed class SidecarPort
{
    private const string DefaultAddress = "http://localhost:5000";
    private const string EndpointName = "Sidecar";
    private const int RelocatedUiPortOffset = 1000;

    private readonly int[] _sidecarPorts;

    private SidecarPort(int[] sidecarPorts, Uri? pages = null)
    {
        _sidecarPorts = sidecarPorts;
        RelocatedWebUiUrl = pages;
    }

    /// <summary>
    /// The URL to which the portal has moved its web pages, because the Dapr sidecar sends requests to the port that was configured for
    /// them; null if the pages were not moved.
    /// </summary>
    internal Uri? RelocatedWebUiUrl { get; }

    /// <summary>Determines the sidecar's port, and adds any missing listen address to the configuration.</summary>
    internal static SidecarPort AddTo(WebApplicationBuilder builder)
    {
        var configuration = builder.Configuration;
        var own = GetListenAddresses(configuration);
        var sidecarPorts = GetSidecarPorts(configuration, [.. own.Select(PortOf).Where(port => port != 0)]);
        if (sidecarPorts.Length > 0 && !own.Any(address => sidecarPorts.Contains(PortOf(address))))
        {
            AddListenAddress(configuration, own, sidecarPorts[0]);
            return new SidecarPort(sidecarPorts);
        }

        if (sidecarPorts.Length == 0 || PortalOptions.IsSignInConfigured(configuration))
        {
            return new SidecarPort([]);
        }

        var pages = own.FirstOrDefault(address => !sidecarPorts.Contains(PortOf(address)));
        if (pages is null)
        {
            var offset = sidecarPorts[0] > IPEndPoint.MaxPort - RelocatedUiPortOffset ? -RelocatedUiPortOffset : RelocatedUiPortOffset;
            pages = AddListenAddress(configuration, own, sidecarPorts[0] + offset);
        }

        return new SidecarPort(sidecarPorts, new Uri(pages));
    }

    /// <summary>Returns whether a request arrived on the sidecar's port or carries a sidecar's headers.</summary>
    internal bool IsFromSidecar(HttpContext context) =>
        _sidecarPorts.Contains(context.Connection.LocalPort) || context.Request.CameThroughSidecar();

    /// <summary>
    /// Returns the URL at which a requested page is served if the portal has moved its pages off the Dapr sidecar's port; null if it has
    /// not.
    /// </summary>
    internal Uri? GetRelocatedPageUrl(HttpRequest page) =>
        RelocatedWebUiUrl is null ? null : new Uri(RelocatedWebUiUrl, page.GetEncodedPathAndQuery());

    /// <summary>
    /// Logs a warning if the portal's web pages were moved to another port to separate them from the Dapr sidecar's requests.
    /// </summary>
    internal void WarnIfWebUiMovedToOtherPort(ILogger logger)
    {
        if (RelocatedWebUiUrl is not null)
        {
            logger.LogWarning(
                "Port {Port} serves only the key API, because the portal has no token and other machines may be able to reach this port "
                + "through the Dapr sidecar. "
                + "The portal's pages are at {Pages}. "
                + "To serve the pages on port {AppPort} instead, either set Portal:Token or give the sidecar another --app-port (appPort "
                + "in dapr.yaml)",
                _sidecarPorts[0],
                RelocatedWebUiUrl,
                _sidecarPorts[0]);
        }
    }

    private static IReadOnlyList<string> GetListenAddresses(ConfigurationManager configuration)
    {
        if (ListenAddresses.ReadNamedEndpoints(configuration) is { Count: > 0 } named)
        {
            return [.. named.Select(endpoint => endpoint.Value)];
        }

        return ListenAddresses.ReadUrls(configuration) is { Count: > 0 } unnamed ? unnamed : [DefaultAddress];
    }

    /// <summary>
    /// Returns the portal's ports on which the Dapr sidecar may deliver requests. If the sidecar was started manually, its app port is
    /// unknown, so all of the portal's ports are returned.
    /// </summary>
    private static int[] GetSidecarPorts(ConfigurationManager configuration, int[] own)
    {
        var transport = configuration[$"{PortalOptions.Section}:{nameof(PortalOptions.Transport)}"];
        var hasSidecar = string.Equals(transport, nameof(TransportKind.Dapr), StringComparison.OrdinalIgnoreCase)
            || configuration[SidecarVariables.HttpPort] is not null
            || configuration[SidecarVariables.HttpEndpoint] is not null;
        if (!hasSidecar)
        {
            return [];
        }

        if (int.TryParse(configuration[SidecarVariables.AppPort], NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            && port > 0)
        {
            return [port];
        }

        // APP_PORT is not set. If APP_ID is not set either, the sidecar was started manually and may call any of the portal's ports. If
        // APP_ID is set, "dapr run" started the sidecar without an app port, so it calls none.
        return configuration[SidecarVariables.AppId] is null ? own : [];
    }

    private static string AddListenAddress(ConfigurationManager configuration, IEnumerable<string> own, int port)
    {
        var address = string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}");
        configuration.AddInMemoryCollection(ListenAddresses.ReadNamedEndpoints(configuration).Count > 0
            ? [KeyValuePair.Create($"{ListenAddresses.EndpointsSection}:{EndpointName}:Url", (string?)address)]
            : [KeyValuePair.Create(WebHostDefaults.ServerUrlsKey, (string?)string.Join(';', own.Append(address)))]);
        return address;
    }

    private static int PortOf(string address) => BindingAddress.Parse(address).Port;
}
