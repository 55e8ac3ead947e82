using System.Globalization;
using System.Net;
using DaprDynamo.Dapr;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.ServiceDefaults.Guard;
using Microsoft.AspNetCore.Http.Extensions;

namespace DaprDynamo.Portal.Access;

/// <summary>
/// Tells what the portal's Dapr sidecar passes on from what the users of this machine send. No header says so: a sidecar names a caller only
/// when that has a sidecar too. So the sidecar calls the portal at a port of its own, which <c>dapr run</c> names in <c>APP_PORT</c>. Where
/// people use that same port, and no token tells them apart, the portal opens another one for its pages.
/// </summary>
internal sealed class SidecarPort
{
    private const string DefaultAddress = "http://localhost:5000";
    private const string EndpointName = "Sidecar";
    private const int Distance = 1000;

    private readonly int[] _called;

    private SidecarPort(int[] called, Uri? pages = null) => (_called, Pages) = (called, pages);

    /// <summary>Where the pages are when the sidecar calls the address that was meant for them; null when it does not.</summary>
    internal Uri? Pages { get; }

    /// <summary>Finds out which port it is, and has the portal listen wherever it is called.</summary>
    internal static SidecarPort AddTo(WebApplicationBuilder builder)
    {
        var configuration = builder.Configuration;
        var own = OwnAddressesIn(configuration);
        var called = CalledPortsIn(configuration, [.. own.Select(PortOf).Where(port => port != 0)]);
        if (called.Length > 0 && !own.Any(address => called.Contains(PortOf(address))))
        {
            Listen(configuration, own, called[0]);
            return new SidecarPort(called);
        }

        if (called.Length == 0 || configuration[$"{PortalOptions.Section}:{nameof(PortalOptions.Token)}"]?.Trim() is { Length: > 0 })
        {
            return new SidecarPort([]);
        }

        var pages = own.FirstOrDefault(address => !called.Contains(PortOf(address)))
            ?? Listen(configuration, own, called[0] + (called[0] > IPEndPoint.MaxPort - Distance ? -Distance : Distance));
        return new SidecarPort(called, new Uri(pages));
    }

    /// <summary>Whether a request came through the sidecar, or claims so.</summary>
    internal bool HasPassedOn(HttpContext context) => _called.Contains(context.Connection.LocalPort) || context.Request.CameThroughSidecar();

    /// <summary>Where a page is that was asked for at the port of the sidecar.</summary>
    internal Uri? AddressOf(HttpRequest page) => Pages is null ? null : new Uri(Pages, page.GetEncodedPathAndQuery());

    /// <summary>Tells the operator when the pages are not where they were to be.</summary>
    internal void Warn(ILogger logger)
    {
        if (Pages is not null)
        {
            logger.LogWarning(
                "Port {Port} serves only the key API, because the portal has no token and other machines may be able to reach this port "
                + "through the Dapr sidecar. "
                + "The portal's pages are at {Pages}. "
                + "To serve the pages on port {AppPort} instead, either set Portal:Token or give the sidecar another --app-port (appPort "
                + "in dapr.yaml)",
                _called[0],
                Pages,
                _called[0]);
        }
    }

    private static IReadOnlyList<string> OwnAddressesIn(ConfigurationManager configuration) =>
        ListenAddresses.NamedIn(configuration) is { Count: > 0 } named ? [.. named.Select(endpoint => endpoint.Value)]
        : ListenAddresses.UnnamedIn(configuration) is { Count: > 0 } unnamed ? unnamed
        : [DefaultAddress];

    /// <summary>What the sidecar may call. One that was started by hand calls what it was told, and the portal does not know.</summary>
    private static int[] CalledPortsIn(ConfigurationManager configuration, int[] own)
    {
        var isThroughDapr = string.Equals(
            configuration[$"{PortalOptions.Section}:{nameof(PortalOptions.Transport)}"], nameof(TransportKind.Dapr), StringComparison.OrdinalIgnoreCase);
        return !isThroughDapr && configuration[SidecarVariables.HttpPort] is null && configuration[SidecarVariables.HttpEndpoint] is null ? []
            : int.TryParse(configuration[SidecarVariables.AppPort], NumberStyles.None, CultureInfo.InvariantCulture, out var told) && told > 0 ? [told]
            // "dapr run" names the app in any case, and the port only when the sidecar calls one.
            : configuration[SidecarVariables.AppId] is null ? own : [];
    }

    private static string Listen(ConfigurationManager configuration, IEnumerable<string> own, int port)
    {
        var address = string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}");
        configuration.AddInMemoryCollection(ListenAddresses.NamedIn(configuration).Count > 0
            ? [KeyValuePair.Create($"{ListenAddresses.EndpointsSection}:{EndpointName}:Url", (string?)address)]
            : [KeyValuePair.Create(WebHostDefaults.ServerUrlsKey, (string?)string.Join(';', own.Append(address)))]);
        return address;
    }

    private static int PortOf(string address) => BindingAddress.Parse(address).Port;
}
