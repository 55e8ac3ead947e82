using System.Diagnostics;
using DaprDynamo.Contracts.Text;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Transfers;

/// <summary>
/// The progress of a command that transfers many keys, displayed as one line with a bar. The transfer only stores numbers here, and a timer
/// renders them, so reporting every key costs nothing. Thread-safe.
/// </summary>
internal sealed class KeyProgress
{
    private const int BarWidth = 20;
    private static readonly TimeSpan RefreshInterval = TimeSpan.FromMilliseconds(200);

    // How long an interrupted transfer may take to stop. A read or write of a stalled pipe cannot be cancelled, and may never return.
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    private volatile Phase _phase;
    private volatile string? _waitReason;
    private long _keyCount;

    private KeyProgress(string activity) => _phase = new Phase(activity, TotalKeys: null, Stopwatch.GetTimestamp());

    /// <summary>Runs a transfer, and displays its progress on standard error.</summary>
    /// <param name="activity">What the transfer does first, such as "Verifying".</param>
    /// <param name="stopping">Cancelled by Ctrl-C. A transfer that does not stop shortly afterwards is abandoned.</param>
    internal static Task<T> ShowAsync<T>(
        Terminal terminal, string activity, Func<KeyProgress, Task<T>> transfer, CancellationToken stopping) =>
        terminal.ShowProgressAsync(activity, async display =>
        {
            var progress = new KeyProgress(activity);
            using var abandon = new CancellationTokenSource();
            await using var registration = stopping.Register(() => abandon.CancelAfter(StopTimeout));
            var running = Task.Run(() => transfer(progress), stopping).WaitAsync(abandon.Token);
            while (await Task.WhenAny(running, Task.Delay(RefreshInterval, CancellationToken.None)) != running)
            {
                display(progress.Describe());
            }

            return await running;
        });

    /// <summary>Formats a progress line, such as "Restoring [#####---------------] 25 %, 250 of 1,000 keys, 125 per second".</summary>
    /// <param name="activity">What the transfer is doing.</param>
    /// <param name="keyCount">The number of keys so far.</param>
    /// <param name="totalKeys">The expected number of keys, which the transfer may exceed; null if it is unknown.</param>
    /// <param name="elapsed">The time since the activity began.</param>
    internal static string Format(string activity, long keyCount, long? totalKeys, TimeSpan elapsed)
    {
        var rate = $"{keyCount / Math.Max(elapsed.TotalSeconds, RefreshInterval.TotalSeconds):N0} per second";
        if (totalKeys is not > 0)
        {
            return keyCount == 0 ? activity : $"{activity}: {CountText.OfKeys(keyCount)}, {rate}";
        }

        var total = Math.Max(totalKeys.Value, keyCount);
        var bar = new string('#', (int)(BarWidth * keyCount / total)).PadRight(BarWidth, '-');
        return $"{activity} [{bar}] {100 * keyCount / total} %, {keyCount:N0} of {CountText.OfKeys(total)}, {rate}";
    }

    /// <summary>Starts the next activity, with a count of zero.</summary>
    /// <param name="activity">What the transfer does, such as "Restoring".</param>
    /// <param name="totalKeys">The expected number of keys; null if it is unknown, in which case no bar is displayed.</param>
    internal void Begin(string activity, long? totalKeys)
    {
        Report(0);
        _phase = new Phase(activity, totalKeys, Stopwatch.GetTimestamp());
    }

    /// <summary>Sets the number of keys that the current activity has processed.</summary>
    internal void Report(long keyCount)
    {
        var previous = Interlocked.Exchange(ref _keyCount, keyCount);
        if (previous != keyCount)
        {
            _waitReason = null;
        }
    }

    /// <summary>Displays why the transfer is waiting, until it makes progress again.</summary>
    internal void ReportWait(string reason) => _waitReason = reason;

    private string Describe()
    {
        var phase = _phase;
        var line = Format(phase.Activity, Interlocked.Read(ref _keyCount), phase.TotalKeys, Stopwatch.GetElapsedTime(phase.StartedAt));
        return _waitReason is { } reason ? $"{line}. Waiting: {reason}" : line;
    }

    private sealed record Phase(string Activity, long? TotalKeys, long StartedAt);
}
