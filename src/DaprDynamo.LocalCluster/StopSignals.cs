using System.Runtime.InteropServices;

namespace DaprDynamo.LocalCluster;

/// <summary>Turns Ctrl-C and SIGTERM into a cancellation token, so that the cluster shuts down gracefully and exits with 0.</summary>
internal sealed class StopSignals : IDisposable
{
    /// <summary>
    /// A SIGTERM that follows the first signal within this time is a duplicate of it: <c>dapr run</c> sends SIGTERM to the whole process
    /// group, and <c>dotnet run</c> also forwards its own.
    /// </summary>
    internal static readonly TimeSpan DuplicateWindow = TimeSpan.FromSeconds(5);

    private static readonly PosixSignal[] Signals = [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGQUIT];

    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private readonly TimeProvider _time;
    private readonly List<PosixSignalRegistration> _registrations;
    private long? _firstSignalAt;

    internal StopSignals(TimeProvider time)
    {
        _time = time;
        _registrations = [.. Signals.Select(signal => PosixSignalRegistration.Create(signal, OnSignal))];
    }

    internal CancellationToken Token => _stop.Token;

    public void Dispose()
    {
        _registrations.ForEach(registration => registration.Dispose());
        _stop.Dispose();
    }

    /// <summary>Requests the shutdown, and decides whether the signal also ends the process immediately.</summary>
    internal void OnSignal(PosixSignalContext context)
    {
        lock (_lock)
        {
            // A deliberate second signal ends the process, in case the shutdown hangs.
            context.Cancel = _firstSignalAt is not { } firstSignalAt
                || (context.Signal == PosixSignal.SIGTERM && _time.GetElapsedTime(firstSignalAt) < DuplicateWindow);
            _firstSignalAt ??= _time.GetTimestamp();
        }

        _stop.Cancel();
    }
}
