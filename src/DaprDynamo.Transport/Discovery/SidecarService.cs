using System.Globalization;
using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Text.Json;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Transport.Discovery;

/// <summary>
/// Knows how to register the node's sidecar. Dapr tells an application neither the address nor the port at which other sidecars call it,
/// so this class remembers the sidecar's own registration, and keeps it in a file for the next start. Not thread-safe.
/// </summary>
/// <param name="nodeId">The node's ID, which is also the name of the service.</param>
/// <param name="httpEndpoint">The sidecar's HTTP API.</param>
/// <param name="canConnect">Tries a port, as <see cref="CanConnectAsync"/> does.</param>
/// <param name="logger">Receives a warning if the file cannot be used.</param>
public sealed class SidecarService(
    string nodeId, Uri httpEndpoint, Func<IPEndPoint, CancellationToken, Task<bool>> canConnect, ILogger<SidecarService> logger)
{
    /// <summary>The metadata key in which sidecars look up each other's internal gRPC port.</summary>
    internal const string PortMetadataKey = "DAPR_PORT";

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    private byte[] _observedJson = [];
    private AgentService? _observed;
    private AgentService? _saved;

    /// <summary>Returns the file's content, or null if there is no file.</summary>
    public Func<byte[]?>? ReadFile { get; init; }

    /// <summary>Replaces the file's content; null if the node has no data directory.</summary>
    public Action<byte[]>? WriteFile { get; init; }

    /// <summary>The sidecar's internal gRPC port according to the settings; 0 if they do not name it.</summary>
    public int ConfiguredPort { get; init; }

    /// <summary>The sidecar's address according to the settings; null if they do not name it.</summary>
    public string? ConfiguredAddress { get; init; }

    internal string Name => nodeId;

    /// <summary>The ID of the node's registration. It differs from the sidecar's, so that it never overwrites a newer one.</summary>
    internal string SubstituteId => $"{nodeId}-substitute";

    /// <summary>Whether this process has seen the sidecar's own registration at its agent.</summary>
    internal bool WasObserved => _observed is not null;

    /// <summary>Returns whether a port accepts a TCP connection within five seconds.</summary>
    public static async Task<bool> CanConnectAsync(IPEndPoint endPoint, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(ConnectTimeout);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(endPoint, timeout.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return false;
        }
    }

    /// <summary>Reads the registration that an earlier process has saved.</summary>
    internal void Load()
    {
        try
        {
            var json = ReadFile?.Invoke();
            var saved = json is null ? null : JsonSerializer.Deserialize(json, ConsulJson.Default.AgentService);

            // The machine may have a new address, or the directory may be a copy. Calls must not go to the machine with the old address.
            _saved = saved is null || IsOfThisMachine(saved.Address) ? saved : saved with { Address = null };
        }
        catch (Exception failure) when (failure is JsonException or IOException or UnauthorizedAccessException)
        {
            logger.LogWarning("Ignoring the sidecar's saved Consul registration: {Reason}", failure.Message);
        }
    }

    internal void Remember(AgentService original)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(original, ConsulJson.Default.AgentService);
        var isSaved = json.SequenceEqual(_observedJson);
        _observed = original;
        _observedJson = json;
        if (isSaved)
        {
            return;
        }

        try
        {
            WriteFile?.Invoke(json);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            logger.LogWarning("Failed to save the sidecar's Consul registration: {Reason}", failure.Message);
        }
    }

    /// <summary>
    /// Returns whether a registration has an address that is not this host's, and at which no sidecar listens. The first alone proves
    /// nothing behind NAT, and the second nothing on an overloaded host.
    /// </summary>
    internal async Task<bool> IsOutdatedAsync(AgentService instance, CancellationToken cancellationToken)
    {
        if (!IPAddress.TryParse(instance.Address, out var address) || PortOf(instance.Meta) is not { } port)
        {
            return false;
        }

        var isOwn = ConfiguredAddress is null ? IsOfThisMachine(instance.Address) : instance.Address == ConfiguredAddress;
        return !isOwn && !await canConnect(new(address, port), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Keeps only the port and tags of an outdated registration for the substitute.</summary>
    internal void ForgetAddressOf(AgentService outdated)
    {
        _observed = null;
        _saved = outdated with { Address = null };
    }

    /// <summary>Builds a registration from the newest source: this process's observation, then the settings, then the file.</summary>
    /// <returns>Null if the sidecar's port is unknown.</returns>
    internal ServiceDefinition? BuildSubstitute()
    {
        var known = _observed ?? _saved;
        var meta = new Dictionary<string, string>(known?.Meta ?? [], StringComparer.Ordinal);
        if (_observed is null && ConfiguredPort > 0)
        {
            meta[PortMetadataKey] = ConfiguredPort.ToString(CultureInfo.InvariantCulture);
        }

        if (PortOf(meta) is not { } port)
        {
            return null;
        }

        // For an empty address, sidecars use that of the Consul agent, which runs on the same host.
        var address = _observed?.Address ?? ConfiguredAddress ?? _saved?.Address ?? "";
        var checkedHost = new UriBuilder(Uri.UriSchemeHttp, address.Length > 0 ? address : httpEndpoint.Host).Host;
        return new(
            SubstituteId, nodeId, known?.Tags ?? [ConsulNode.Tag], address, known?.Port ?? 0, meta,
            BuildCheck("http", "Dapr sidecar") with { HTTP = new Uri(httpEndpoint, "/v1.0/healthz/outbound").AbsoluteUri },

            // Check the port too, so that an outdated or mistyped one does not pass for healthy.
            [BuildCheck("port", "Dapr's internal gRPC port") with { TCP = FormattableString.Invariant($"{checkedHost}:{port}") }]);
    }

    private static ushort? PortOf(Dictionary<string, string>? meta) =>
        ushort.TryParse(meta?.GetValueOrDefault(PortMetadataKey), CultureInfo.InvariantCulture, out var port) ? port : null;

    /// <returns>Also false if the system does not list its adapters.</returns>
    private static bool IsOfThisMachine(string? address)
    {
        try
        {
            return IPAddress.TryParse(address, out var ip) && (IPAddress.IsLoopback(ip) || NetworkInterface.GetAllNetworkInterfaces()
                .SelectMany(adapter => adapter.GetIPProperties().UnicastAddresses).Any(own => own.Address.Equals(ip)));
        }
        catch (NetworkInformationException)
        {
            return false;
        }
    }

    private CheckDefinition BuildCheck(string id, string name) => new(
        $"service:{SubstituteId}:{id}", name, HTTP: null, Interval: "2s", Timeout: "5s", TLSSkipVerify: false,
        DeregisterCriticalServiceAfter: "1m");
}
