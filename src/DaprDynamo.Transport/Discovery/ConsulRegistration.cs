using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Transport.Discovery;

/// <summary>
/// Keeps a node registered with its local Consul agent. It is used only without Dapr, where no sidecar registers the node. It polls the
/// registration and renews it, so Consul may start late, be unavailable or lose its state.
/// </summary>
/// <param name="agent">The Consul client.</param>
/// <param name="node">The local node.</param>
/// <param name="address">The address at which other nodes reach this node.</param>
/// <param name="loops">Runs the polling loop.</param>
/// <param name="logger">Receives one warning per Consul outage.</param>
public sealed class ConsulRegistration(
    ConsulAgent agent, ConsulNode node, Uri address, BackgroundLoops loops, ILogger<ConsulRegistration> logger)
    : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DeregisterTimeout = TimeSpan.FromSeconds(2);

    private bool _isRegistrationFailing;

    /// <summary>
    /// Whether Consul's health checks skip certificate validation. The agent may not trust the CA of the node's certificate.
    /// </summary>
    public bool SkipsTlsVerification { get; init; }

    /// <summary>The ID of the registration at the agent.</summary>
    private string ServiceId => $"{node.NodeId}-{address.Host}-{address.Port}";

    /// <inheritdoc/>
    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken).ConfigureAwait(false);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(DeregisterTimeout);
        try
        {
            await agent.DeregisterAsync(ServiceId, timeout.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is ConsulException or OperationCanceledException)
        {
            logger.LogInformation(
                "Failed to deregister {NodeId} from Consul. "
                + "Consul will remove the registration automatically after the node's health check fails. Cause: {Reason}",
                node.NodeId, failure.Message);
        }
    }

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        loops.RunAsync(new("consul-registration", RunAsync), stoppingToken);

    private async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        // Start as unregistered, so that the node registers at startup even if Consul already has its service ID. A crashed process may
        // have left an outdated registration with that ID.
        var hasRegistered = false;
        while (true)
        {
            try
            {
                if (!hasRegistered || !await agent.IsRegisteredAsync(ServiceId, stopping).ConfigureAwait(false))
                {
                    await agent.RegisterAsync(BuildServiceDefinition(), stopping).ConfigureAwait(false);
                    hasRegistered = true;
                    logger.LogInformation("Registered {NodeId} in Consul as {ServiceId}", node.NodeId, ServiceId);
                }

                _isRegistrationFailing = false;
                loop.CompletePass();
            }
            catch (ConsulException failure)
            {
                if (!_isRegistrationFailing)
                {
                    logger.LogWarning("Failed to register {NodeId} in Consul; retrying: {Reason}", node.NodeId, failure.Message);
                }

                _isRegistrationFailing = true;
                loop.FailPass();
            }

            await loop.DelayAsync(PollInterval, stopping);
        }
    }

    private ServiceDefinition BuildServiceDefinition() => new(
        ID: ServiceId,
        Name: node.NodeId,
        Tags: [ConsulNode.Tag],
        Address: address.Host,
        Port: address.Port,
        Meta: new(StringComparer.Ordinal)
        {
            [ConsulNode.ClusterNameMetadataKey] = node.ClusterName,
            [ConsulNode.UriSchemeMetadataKey] = address.Scheme,
        },

        // Register a readiness check that never deregisters the node; only the separate liveness check does. A node that is copying its
        // data fails the readiness check for minutes, and its peers must be able to find it during that time.
        Check: BuildCheck($"service:{ServiceId}", "The node serves clients", "/healthz/ready", deregisterAfter: null),
        Checks: [BuildCheck($"service:{ServiceId}:live", "The node is running", "/healthz/live", deregisterAfter: "1m")]);

    private CheckDefinition BuildCheck(string id, string name, string path, string? deregisterAfter) => new(
        CheckID: id,
        Name: name,
        HTTP: new Uri(address, path).ToString(),
        Interval: "5s",
        Timeout: "2s",
        TLSSkipVerify: SkipsTlsVerification,
        DeregisterCriticalServiceAfter: deregisterAfter);
}
