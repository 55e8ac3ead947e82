using System.Net;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Options;

namespace DaprDynamo.ServiceDefaults.Options;

/// <summary>
/// Determines the listen addresses before the server starts, with Kestrel's precedence: <c>Kestrel:Endpoints</c>, then <c>urls</c>, then
/// <c>http_ports</c> and <c>https_ports</c>.
/// </summary>
public sealed class ListenAddresses(IConfiguration configuration, IOptions<KestrelServerOptions> kestrel)
{
    /// <summary>The configuration section of Kestrel's named endpoints.</summary>
    public const string EndpointsSection = "Kestrel:Endpoints";

    /// <summary>The configured addresses. If the list is empty, Kestrel listens on <c>http://localhost:5000</c>.</summary>
    public IReadOnlyList<string> All =>
        kestrel.Value.ConfigurationLoader is not null && ReadNamedEndpoints(configuration) is { Count: > 0 } endpoints
            ? [.. endpoints.Select(endpoint => endpoint.Value)]
            : ReadUrls(configuration);

    /// <summary>The host part of each address: a name, an IP address, or <c>*</c>.</summary>
    public IEnumerable<string> Hosts => All.Select(address => BindingAddress.Parse(address).Host);

    /// <summary>The first non-loopback address; null if there is none.</summary>
    public string? FirstNonLoopback => All.FirstOrDefault(address => !IsLoopback(address));

    /// <summary>Returns the name and URL of each endpoint in <c>Kestrel:Endpoints</c>.</summary>
    public static IReadOnlyList<KeyValuePair<string, string>> ReadNamedEndpoints(IConfiguration configuration)
    {
        return
        [
            .. configuration.GetSection(EndpointsSection).GetChildren()
                .Where(endpoint => endpoint["Url"] is not null)
                .Select(endpoint => KeyValuePair.Create(endpoint.Key, endpoint["Url"]!)),
        ];
    }

    /// <summary>
    /// Returns the addresses that apply without named endpoints: <c>urls</c>, or else wildcard addresses for <c>http_ports</c> and
    /// <c>https_ports</c>, which container images set.
    /// </summary>
    public static IReadOnlyList<string> ReadUrls(IConfiguration configuration) =>
        Split(configuration[WebHostDefaults.ServerUrlsKey]) is { Length: > 0 } addresses ? addresses :
        [
            .. Split(configuration[WebHostDefaults.HttpPortsKey]).Select(port => $"http://*:{port}"),
            .. Split(configuration[WebHostDefaults.HttpsPortsKey]).Select(port => $"https://*:{port}"),
        ];

    /// <summary>Whether only this machine can reach an address.</summary>
    public static bool IsLoopback(string address)
    {
        var host = BindingAddress.Parse(address).Host;
        return string.Equals(host, "localhost", StringComparison.OrdinalIgnoreCase)
            || (IPAddress.TryParse(host, out var ip) && IPAddress.IsLoopback(ip));
    }

    private static string[] Split(string? list) =>
        (list ?? "").Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
