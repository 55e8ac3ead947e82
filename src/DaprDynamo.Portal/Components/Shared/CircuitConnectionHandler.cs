using Microsoft.AspNetCore.Components.Server.Circuits;

namespace DaprDynamo.Portal.Components.Shared;

/// <summary>
/// Reports the circuit's connection state to <see cref="PageVisibility"/>, so that live updates pause while the browser is disconnected.
/// </summary>
internal sealed class CircuitConnectionHandler(PageVisibility visibility) : CircuitHandler
{
    public override Task OnConnectionUpAsync(Circuit circuit, CancellationToken cancellationToken)
    {
        visibility.SetConnected(true);
        return Task.CompletedTask;
    }

    public override Task OnConnectionDownAsync(Circuit circuit, CancellationToken cancellationToken)
    {
        visibility.SetConnected(false);
        return Task.CompletedTask;
    }
}
