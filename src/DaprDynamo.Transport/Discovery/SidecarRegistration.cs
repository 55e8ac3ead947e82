using DaprDynamo.Cluster.Scheduling;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Transport.Discovery;

/// <summary>The reason why other sidecars may not find a node in Consul.</summary>
/// <param name="Reason">The message for the operator.</param>
/// <param name="IsLost">True if Consul has no working registration; false if Consul cannot be asked.</param>
public sealed record RegistrationFault(string Reason, bool IsLost);

/// <summary>
/// Registers a substitute in Consul while the sidecar's own registration is missing. A sidecar tries to register only once, so it would
/// stay lost if it starts before the agent, if the agent loses its data, or if Consul deregisters it during a pause. The substitute stays
/// when the node stops, as the original would: its checks remove it once the sidecar is gone. A registration with the host's former
/// address is removed, because its checks use loopback, and so keep passing.
/// </summary>
/// <param name="agent">The Consul client.</param>
/// <param name="service">Describes the sidecar.</param>
/// <param name="shouldBeListed">Returns whether the sidecar responds, and its node is no duplicate of the member.</param>
/// <param name="loops">Runs the polling loop.</param>
/// <param name="logger">Receives each change of <see cref="Fault"/>.</param>
public sealed class SidecarRegistration(
    ConsulAgent agent, SidecarService service, Func<bool> shouldBeListed, BackgroundLoops loops, ILogger<SidecarRegistration> logger)
    : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    private volatile RegistrationFault? _fault;

    /// <summary>Null if the sidecar is registered, or should not be.</summary>
    public RegistrationFault? Fault => _fault;

    /// <inheritdoc/>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) =>
        loops.RunAsync(new("consul-registration", RunAsync), stoppingToken);

    private async Task RunAsync(BackgroundLoop loop, CancellationToken stopping)
    {
        service.Load();
        RegistrationFault? previous = null;
        while (true)
        {
            var fault = await ReconcileAsync(stopping).ConfigureAwait(false);

            // A single failed request may be due to an overloaded machine, so it is not reported.
            Publish(fault is { IsLost: false } && previous is null ? null : fault);
            previous = fault;
            loop.CompletePass();
            await loop.DelayAsync(PollInterval, stopping);
        }
    }

    private async Task<RegistrationFault?> ReconcileAsync(CancellationToken stopping)
    {
        // A sidecar registers before it becomes available. In this order, a starting one is therefore never taken for lost.
        if (!shouldBeListed())
        {
            return null;
        }

        try
        {
            var registered = await agent.LocalInstancesOfAsync(service.Name, stopping).ConfigureAwait(false);
            var current = await DeregisterOutdatedAsync(registered, stopping).ConfigureAwait(false);
            var substitute = current.Find(instance => instance.ID == service.SubstituteId);
            if (current.Find(instance => instance.ID != service.SubstituteId) is { } original)
            {
                service.Remember(original);
                if (substitute is not null)
                {
                    await agent.DeregisterAsync(service.SubstituteId, stopping).ConfigureAwait(false);
                }

                return null;
            }

            // The sidecar may use another agent, and a substitute would then divert some of its calls. If it has used this agent, an
            // instance at another one belongs to a copy of the node.
            var instances = await agent.InstancesOfAsync(service.Name, stopping).ConfigureAwait(false);
            var isListed = instances.Any(instance => instance.IsHealthy && (instance.Id == service.SubstituteId || !service.WasObserved));
            return isListed ? null : await SubstituteAsync(substitute, stopping).ConfigureAwait(false);
        }
        catch (ConsulException failure)
        {
            return new($"{failure.Message.TrimEnd('.')}.", IsLost: false);
        }
    }

    /// <returns>The registrations that remain.</returns>
    private async Task<List<AgentService>> DeregisterOutdatedAsync(List<AgentService> registered, CancellationToken stopping)
    {
        var current = new List<AgentService>();
        foreach (var instance in registered)
        {
            var isOutdated = await service.IsOutdatedAsync(instance, stopping).ConfigureAwait(false);
            if (!isOutdated)
            {
                current.Add(instance);
                continue;
            }

            await agent.DeregisterAsync(instance.ID!, stopping).ConfigureAwait(false);
            service.ForgetAddressOf(instance);
            logger.LogWarning("Removed the Consul registration {ServiceId}: its address is no longer the sidecar's", instance.ID);
        }

        return current;
    }

    private async Task<RegistrationFault> SubstituteAsync(AgentService? existing, CancellationToken stopping)
    {
        if (service.BuildSubstitute() is not { } wanted)
        {
            return Lost("The node cannot register it without its port. Restart the sidecar, or set Dynamo:SidecarInternalPort.");
        }

        var port = wanted.Meta[SidecarService.PortMetadataKey];
        try
        {
            if (existing?.Address != wanted.Address || existing.Meta?.GetValueOrDefault(SidecarService.PortMetadataKey) != port)
            {
                await agent.RegisterAsync(wanted, stopping).ConfigureAwait(false);
            }

            return Lost($"The node has registered it with the internal gRPC port {port}, and is waiting for Consul's health checks.");
        }
        catch (ConsulException failure)
        {
            return Lost($"The node cannot register it: {failure.Message}");
        }
    }

    private RegistrationFault Lost(string detail) => new($"Consul lists no healthy sidecar of {service.Name}. {detail}", IsLost: true);

    private void Publish(RegistrationFault? fault)
    {
        if (fault is not null && fault != _fault)
        {
            logger.LogWarning("{Registration}", fault.Reason);
        }
        else if (fault is null && _fault is not null && shouldBeListed())
        {
            logger.LogInformation("Consul lists the sidecar of {NodeId} again", service.Name);
        }

        _fault = fault;
    }
}
