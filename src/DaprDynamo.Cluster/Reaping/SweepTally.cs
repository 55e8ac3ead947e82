using System.Collections.Immutable;
using DaprDynamo.Cluster.Records;

namespace DaprDynamo.Cluster.Reaping;

/// <summary>
/// Counts what one sweep could not reap. A member that is busy for a whole step is usually waiting for something that younger records need
/// too, such as anti-entropy. The sweep then only counts those, because asking about a large backlog in vain would slow down clients.
/// </summary>
internal sealed class SweepTally
{
    private (long FromMs, DelayedTombstone Delay)? _busy;

    internal ImmutableDictionary<DelayedTombstone, int> Delayed { get; private set; } = [];

    internal bool HasProgressed { get; private set; }

    internal bool HasMetBusyMember => Delayed.Keys.Any(static delay => delay.Reason == ReapDelayReason.MemberBusy);

    /// <summary>Counts the keys that a busy member would reject, and returns the others.</summary>
    internal List<DueKey> SkipBusy(List<DueKey> step)
    {
        if (_busy is not var (fromMs, delay))
        {
            return step;
        }

        var older = step.FindAll(due => due.AtMs < fromMs);
        Add(delay, step.Count - older.Count);
        return older;
    }

    /// <param name="keys">The result of <see cref="SkipBusy"/>.</param>
    /// <param name="delays">One entry for each of them that was not reaped.</param>
    internal void AddStep(List<DueKey> keys, List<DelayedTombstone> delays)
    {
        foreach (var (delay, count) in delays.CountBy(static delay => delay))
        {
            Add(delay, count);
        }

        HasProgressed |= delays.Count < keys.Count;
        if (keys.Count > 0 && delays.Count(static delay => delay.Reason == ReapDelayReason.MemberBusy) == keys.Count)
        {
            _busy = (keys.Min(static due => due.AtMs), delays[0]);
        }
    }

    private void Add(DelayedTombstone delay, int count) => Delayed = Delayed.SetItem(delay, Delayed.GetValueOrDefault(delay) + count);
}
