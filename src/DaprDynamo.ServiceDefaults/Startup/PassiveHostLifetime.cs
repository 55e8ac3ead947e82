using Microsoft.Extensions.Hosting;

namespace DaprDynamo.ServiceDefaults.Startup;

/// <summary>Prevents a host that shares its process from handling Ctrl-C, so that the process's owner controls the shutdown.</summary>
public sealed class PassiveHostLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
