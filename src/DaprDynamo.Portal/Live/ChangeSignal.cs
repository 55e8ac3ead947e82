using System.Threading.Channels;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Wakes one loop when any of several sources changes. Changes that happen while the loop is busy are coalesced into one wake-up, so a slow
/// subscriber never delays a source or accumulates a backlog.
/// </summary>
internal sealed class ChangeSignal
{
    private readonly Channel<bool> _wakeUps =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true });

    internal void Set() => _wakeUps.Writer.TryWrite(true);

    /// <summary>Completes when <see cref="Set"/> has been called since the previous wait completed.</summary>
    internal async ValueTask WaitAsync(CancellationToken cancellationToken) => await _wakeUps.Reader.ReadAsync(cancellationToken);
}
