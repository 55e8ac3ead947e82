using System.Net;
using DaprDynamo.StandInSidecar;
using Microsoft.AspNetCore.Builder;

namespace DaprDynamo.HostTests.Dapr;

/// <summary>An in-process fake Dapr sidecar. Unless a test configures them, it has no application and no Consul to find peers in.</summary>
internal sealed class InProcessSidecar : IAsyncDisposable
{
    private readonly WebApplication _sidecar;

    private InProcessSidecar(WebApplication sidecar) => _sidecar = sidecar;

    /// <summary>The environment variables through which an application finds this sidecar.</summary>
    internal Dictionary<string, string?> Settings => SettingsFor(_sidecar.Urls.First(), _sidecar.Urls.ElementAt(1));

    /// <summary>The address of the HTTP API that the application calls.</summary>
    internal Uri HttpAddress => new(_sidecar.Urls.First());

    /// <summary>The address of the gRPC API that the application calls.</summary>
    internal Uri GrpcAddress => new(_sidecar.Urls.ElementAt(1));

    /// <summary>The address that other sidecars call.</summary>
    internal Uri InternalAddress => new(_sidecar.Urls.ElementAt(2));

    internal static Dictionary<string, string?> SettingsFor(string http, string grpc) =>
        new(StringComparer.Ordinal) { ["DAPR_HTTP_ENDPOINT"] = http, ["DAPR_GRPC_ENDPOINT"] = grpc };

    /// <summary>Starts a sidecar. A port of 0 selects a free port.</summary>
    internal static async Task<InProcessSidecar> StartAsync(
        string appId, string? apiToken = null, SecretStores? secrets = null, int httpPort = 0, int grpcPort = 0,
        Func<SidecarOptions, SidecarOptions>? configure = null)
    {
        var options = new SidecarOptions
        {
            AppId = appId,
            App = new Uri("http://127.0.0.1:1"),
            AppHttpVersion = HttpVersion.Version11,
            HttpPort = httpPort,
            GrpcPort = grpcPort,
            InternalPort = 0,
            Host = "127.0.0.1",
            MaxBodySizeBytes = 1024 * 1024,
            ReadBufferSizeBytes = 64 * 1024,
            ApiToken = apiToken,
            AppApiToken = null,
            AppHealthPath = null,
            AppHealthInterval = TimeSpan.Zero,
            AppHealthThreshold = 1,
            Configuration = new SidecarConfiguration(
                new Uri("http://127.0.0.1:1"),
                SelfRegister: false,
                SelfDeregister: false,
                UseCache: false,
                [],
                new Dictionary<string, string>(),
                []),
            Resiliency = ResiliencyPolicies.None,
            Secrets = secrets ?? SecretStores.None,
        };
        var sidecar = new InProcessSidecar(Sidecar.Build(configure?.Invoke(options) ?? options));
        await sidecar._sidecar.StartAsync();
        return sidecar;
    }

    /// <summary>Simulates a crash: open connections are aborted, not drained.</summary>
    public ValueTask DisposeAsync() => _sidecar.DisposeAsync();
}
