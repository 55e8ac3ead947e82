using Dapr;
using Dapr.Client;
using Grpc.Core;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Dapr;

/// <summary>
/// Waits until the application's sidecar takes requests for others, and looks whether it is its own; then watches that it stays there. It
/// does not ask for the sidecar's whole health: that waits for the application, which waits for this.
/// </summary>
/// <param name="settings">Where the sidecar is.</param>
/// <param name="dapr">Asks the sidecar.</param>
/// <param name="appId">The app id that the sidecar is to have.</param>
/// <param name="time">The clock of the waits.</param>
/// <param name="logger">Told what is waited for.</param>
public sealed class SidecarReadiness(DaprSettings settings, DaprClient dapr, string appId, TimeProvider time, ILogger<SidecarReadiness> logger) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan WatchEvery = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    private volatile string? _trouble = $"Waiting for the Dapr sidecar at {settings.HttpEndpoint}.";
    private volatile string? _outage;

    /// <summary>Why nothing can be sent through the sidecar yet, in a sentence; null once it is ready.</summary>
    public string? NotReadyReason => _trouble;

    /// <summary>
    /// Why nothing comes through the sidecar now, in a sentence; null when it is there. Requests are tried all the same once it was ready:
    /// it may be back before the next look.
    /// </summary>
    public string? Outage => _trouble ?? _outage;

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await WaitUntilReadyAsync(stoppingToken).ConfigureAwait(false);
        var misses = 0;
        while (true)
        {
            await Task.Delay(WatchEvery, time, stoppingToken).ConfigureAwait(false);
            var trouble = await ProbeAsync(stoppingToken).ConfigureAwait(false);
            // One answer that does not come may be the machine's fault.
            misses = trouble is null ? 0 : misses + 1;
            var outage = misses > 1 ? trouble : null;
            if (outage is null != _outage is null)
            {
                logger.Log(outage is null ? LogLevel.Information : LogLevel.Warning, "{Sidecar}", outage ?? $"The Dapr sidecar of {appId} is available again");
            }

            _outage = outage;
        }
    }

    private async Task WaitUntilReadyAsync(CancellationToken stoppingToken)
    {
        long? toldAt = null;
        while (await ProbeAsync(stoppingToken).ConfigureAwait(false) is { } trouble)
        {
            _trouble = trouble;
            if (toldAt is not { } last || time.GetElapsedTime(last) >= WarningInterval)
            {
                // An application and its sidecar start together: a short wait is nothing to worry about.
                logger.Log(toldAt is null ? LogLevel.Information : LogLevel.Warning, "{Trouble}", trouble);
                toldAt = time.GetTimestamp();
            }

            await Task.Delay(PollInterval, time, stoppingToken).ConfigureAwait(false);
        }

        _trouble = null;
        logger.LogInformation("The Dapr sidecar of {AppId} at {Endpoint} is ready", appId, settings.HttpEndpoint);
    }

    private async Task<string?> ProbeAsync(CancellationToken stopping)
    {
        using var limit = new CancellationTokenSource(AnswerLimit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
        try
        {
            if (!await dapr.CheckOutboundHealthAsync(either.Token).ConfigureAwait(false))
            {
                return $"Waiting for the Dapr sidecar at {settings.HttpEndpoint}.";
            }

            var metadata = await dapr.GetMetadataAsync(either.Token).ConfigureAwait(false);
            return metadata.Id is { Length: > 0 } id && id != appId
                ? $"The sidecar at {settings.HttpEndpoint} belongs to the Dapr app {id}, not to {appId}. "
                    + "Set DAPR_HTTP_PORT and DAPR_GRPC_PORT to the ports of this node's own sidecar."
                : null;
        }
        catch (DaprException refusal) when (refusal.InnerException is RpcException { StatusCode: StatusCode.Unauthenticated })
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
