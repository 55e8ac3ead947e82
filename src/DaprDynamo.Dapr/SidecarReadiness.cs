using System.Net.Sockets;
using Dapr;
using Dapr.Client;
using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Dapr;

/// <summary>
/// Waits until the sidecar accepts outbound calls and has the expected app ID, and then monitors it. It uses the outbound health check,
/// because the full check waits for the application, which would deadlock the startup.
/// </summary>
/// <param name="settings">The sidecar's address and token.</param>
/// <param name="dapr">The client that reads the sidecar's app ID.</param>
/// <param name="appId">The app ID that the sidecar must have.</param>
/// <param name="time">The clock for intervals and timeouts.</param>
/// <param name="logger">Receives startup delays, outages and recoveries.</param>
public sealed class SidecarReadiness(
    DaprSettings settings, DaprClient dapr, string appId, TimeProvider time, ILogger<SidecarReadiness> logger) : BackgroundService
{
    private static readonly TimeSpan StartupProbeInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ProbeIntervalAfterStartup = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    // Windows takes two seconds to report a refused connection.
    private static readonly TimeSpan RefusalTimeout = TimeSpan.FromSeconds(3);

    // Probe with a separate client. The SDK's health check has a fixed HTTP handler, which tries the addresses of localhost sequentially.
    private readonly HttpClient _http = new(DirectHandler.Create());

    private volatile string? _notReadyReason = $"Waiting for the Dapr sidecar at {settings.HttpEndpoint}.";
    private volatile string? _outageReason;

    /// <summary>The reason why requests cannot be sent through the sidecar yet; null from the first successful probe on.</summary>
    public string? NotReadyReason => _notReadyReason;

    /// <summary>
    /// The reason why the sidecar is currently unavailable; null if it is available. After startup, requests are sent even during a
    /// reported outage, because the sidecar may have recovered since the last probe.
    /// </summary>
    public string? OutageReason => _notReadyReason ?? _outageReason;

    /// <summary>Called after each probe that follows the startup, so that a host can notice if the probes stop.</summary>
    public Action? OnProbed { get; set; }

    /// <summary>
    /// Called after each probe that finds the sidecar's gRPC port closed. A stopping sidecar closes that port first, and then waits without
    /// a limit until all streams through it have ended.
    /// </summary>
    public Action? OnRefusingConnections { get; set; }

    /// <inheritdoc/>
    public override void Dispose()
    {
        base.Dispose();
        _http.Dispose();
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await WaitUntilReadyAsync(stoppingToken).ConfigureAwait(false);
        var consecutiveFailures = 0;
        while (true)
        {
            await Task.Delay(ProbeIntervalAfterStartup, time, stoppingToken).ConfigureAwait(false);
            var failure = await FindFailureAsync(stoppingToken).ConfigureAwait(false);
            // Report an outage only after two consecutive failures, because a single timeout may be caused by an overloaded machine.
            consecutiveFailures = failure is null ? 0 : consecutiveFailures + 1;
            var outage = consecutiveFailures > 1 ? failure : null;
            if (outage is not null && _outageReason is null)
            {
                logger.LogWarning("{Sidecar}", outage);
            }
            else if (outage is null && _outageReason is not null)
            {
                logger.LogInformation("{Sidecar}", $"The Dapr sidecar of {appId} is available again");
            }

            _outageReason = outage;
            if (failure is not null && await RefusesConnectionsAsync(stoppingToken).ConfigureAwait(false))
            {
                OnRefusingConnections?.Invoke();
            }

            OnProbed?.Invoke();
        }
    }

    /// <summary>Probes the sidecar until it is ready. A host can call this to send requests before its services have started.</summary>
    /// <param name="stoppingToken">Cancels the wait.</param>
    public async Task WaitUntilReadyAsync(CancellationToken stoppingToken)
    {
        long? loggedAt = null;
        while (await FindFailureAsync(stoppingToken).ConfigureAwait(false) is { } failure)
        {
            _notReadyReason = failure;
            if (loggedAt is not { } last || time.GetElapsedTime(last) >= WarningInterval)
            {
                // Log the first wait for the sidecar as information and later ones as warnings, because an application and its sidecar
                // start together and a short wait is normal.
                logger.Log(loggedAt is null ? LogLevel.Information : LogLevel.Warning, "{Trouble}", failure);
                loggedAt = time.GetTimestamp();
            }

            await Task.Delay(StartupProbeInterval, time, stoppingToken).ConfigureAwait(false);
        }

        _notReadyReason = null;
        logger.LogInformation("The Dapr sidecar of {AppId} at {Endpoint} is ready", appId, settings.HttpEndpoint);
    }

    private async Task<bool> CheckOutboundHealthAsync(CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(settings.HttpEndpoint, "/v1.0/healthz/outbound"));
        if (settings.ApiToken is { } token)
        {
            request.Headers.Add(DaprSettings.TokenHeader, token);
        }

        try
        {
            using var response = await _http.SendAsync(request, cancellationToken).ConfigureAwait(false);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <returns>False for any other failure. The streams of a slow sidecar still work, and it may be unable to open new ones.</returns>
    private async Task<bool> RefusesConnectionsAsync(CancellationToken stopping)
    {
        using var timeout = new CancellationTokenSource(RefusalTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stopping);
        try
        {
            await dapr.GetMetadataAsync(linked.Token).ConfigureAwait(false);
            return false;
        }
        catch (Exception failure) when (failure is DaprException or OperationCanceledException)
        {
            return failure.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
        }
    }

    /// <returns>The reason why the sidecar is not ready; null if it is ready.</returns>
    private async Task<string?> FindFailureAsync(CancellationToken stopping)
    {
        using var timeout = new CancellationTokenSource(ProbeTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stopping);
        try
        {
            var isHealthy = await CheckOutboundHealthAsync(linked.Token).ConfigureAwait(false);
            if (!isHealthy)
            {
                return $"Waiting for the Dapr sidecar at {settings.HttpEndpoint}.";
            }

            var metadata = await dapr.GetMetadataAsync(linked.Token).ConfigureAwait(false);
            if (metadata.Id is { Length: > 0 } id && id != appId)
            {
                return $"The sidecar at {settings.HttpEndpoint} belongs to the Dapr app {id}, not to {appId}. "
                    + "Set DAPR_HTTP_PORT and DAPR_GRPC_PORT to the ports of this node's own sidecar.";
            }

            return null;
        }
        catch (DaprException rejection) when (rejection.InnerException is RpcException { StatusCode: StatusCode.Unauthenticated })
        {
            return $"The Dapr sidecar at {settings.HttpEndpoint} rejected this node: DAPR_API_TOKEN is missing or wrong.";
        }
        catch (DaprException failure)
        {
            return $"The Dapr sidecar at {settings.HttpEndpoint} did not return its app ID. Check DAPR_GRPC_PORT. "
                + $"{(failure.InnerException as RpcException)?.Status.Detail}";
        }
        catch (OperationCanceledException) when (!stopping.IsCancellationRequested)
        {
            return $"The request to the Dapr sidecar at {settings.HttpEndpoint} timed out.";
        }
    }
}
