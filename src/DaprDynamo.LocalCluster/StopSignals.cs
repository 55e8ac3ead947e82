using System.Runtime.InteropServices;

namespace DaprDynamo.LocalCluster;

/// <summary>Turns Ctrl-C and SIGTERM into a cancellation token, so that the cluster shuts down gracefully and exits with 0.</summary>
internal sealed class StopSignals : IDisposable
{
    private static readonly PosixSignal[] Signals = [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGQUIT];

    private readonly CancellationTokenSource _stop = new();
    private readonly List<PosixSignalRegistration> _registrations;

    internal StopSignals() => _registrations = [.. Signals.Select(signal => PosixSignalRegistration.Create(signal, OnSignal))];

    internal CancellationToken Token => _stop.Token;

    public void Dispose()
    {
        _registrations.ForEach(registration => registration.Dispose());
        _stop.Dispose();
    }

    /// <summary>Requests the shutdown, and decides whether the signal also ends the process immediately.</summary>
    internal void OnSignal(PosixSignalContext context)
    {
        // A second Ctrl-C ends the process, in case the shutdown hangs. A second SIGTERM does not, because it need not be deliberate:
        // "dapr run" sends one to the whole process group, and "dotnet run" forwards its own.
        context.Cancel = !_stop.IsCancellationRequested || context.Signal == PosixSignal.SIGTERM;
        _stop.Cancel();
    }
}
