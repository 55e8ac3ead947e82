namespace DaprDynamo.Core.Transactions;

/// <summary>What an anchor's proposer remembers of an attempt.</summary>
public enum AttemptState
{
    /// <summary>The attempt began under another ballot, was forgotten, or was proposed. It may have taken effect.</summary>
    Unknown,

    /// <summary>The attempt may still be decided.</summary>
    Running,

    /// <summary>The attempt was never decided, and never will be.</summary>
    Aborted,
}

/// <summary>The source of an inquiry about an attempt. It determines how long the attempt may go without progress.</summary>
public enum Challenger
{
    /// <summary>An operation that the attempt blocks.</summary>
    BlockedOperation,

    /// <summary>A blocked transaction that is at least as old.</summary>
    OlderTransaction,

    /// <summary>The background recovery of proposals, for which no client waits.</summary>
    Recovery,
}

/// <summary>
/// The attempts that began under one ballot of their anchor. Only a running one can be decided, so an abort needs no write, and losing the
/// ballot or this object aborts them all. Time affects only how long others wait. Not thread-safe.
/// </summary>
public sealed class OpenAttempts
{
    /// <summary>After this long without progress, any operation that an attempt blocks may abort it.</summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(2);

    /// <summary>The limit for an attempt that blocks nobody. It outlasts a request's default timeout, so a slow one can finish.</summary>
    public static readonly TimeSpan MaxSilenceWithoutWaiters = TimeSpan.FromSeconds(6);

    /// <summary>How long a silent attempt is remembered, so that its coordinator learns that it had no effect.</summary>
    public static readonly TimeSpan Retention = TimeSpan.FromSeconds(10);

    private readonly Dictionary<ulong, Entry> _entries = [];
    private TimeSpan _nextSweep;

    /// <summary>The number of remembered attempts.</summary>
    public int Count => _entries.Count;

    /// <summary>Begins an attempt with an ID that was never used.</summary>
    public void Begin(ulong attemptId, TimeSpan now)
    {
        if (now >= _nextSweep)
        {
            ForgetOld(now);
        }

        _entries.Add(attemptId, new(AttemptState.Running, now));
    }

    /// <summary>Returns the state of an attempt.</summary>
    public AttemptState StateOf(ulong attemptId) => _entries.GetValueOrDefault(attemptId).State;

    /// <summary>Records that the coordinator is still at work.</summary>
    public void Renew(ulong attemptId, TimeSpan now)
    {
        if (StateOf(attemptId) == AttemptState.Running)
        {
            _entries[attemptId] = new(AttemptState.Running, now);
        }
    }

    /// <summary>
    /// Aborts a running attempt if it is silent, or blocks an older transaction. Transactions therefore wait only for older ones, which
    /// rules out deadlocks (wound-wait; Rosenkrantz, Stearns and Lewis, 1978).
    /// </summary>
    public void Challenge(ulong attemptId, Challenger challenger, TimeSpan now)
    {
        var maxSilence = challenger switch
        {
            Challenger.OlderTransaction => TimeSpan.Zero,
            Challenger.Recovery => MaxSilenceWithoutWaiters,
            _ => MaxSilence,
        };
        if (now - _entries.GetValueOrDefault(attemptId).ProgressAt >= maxSilence)
        {
            Abort(attemptId, now);
        }
    }

    /// <summary>Aborts an attempt if it is running.</summary>
    public void Abort(ulong attemptId, TimeSpan now)
    {
        if (StateOf(attemptId) == AttemptState.Running)
        {
            _entries[attemptId] = new(AttemptState.Aborted, now);
        }
    }

    /// <summary>Forgets an attempt before its outcome is proposed, so that it is proposed at most once.</summary>
    public void Close(ulong attemptId) => _entries.Remove(attemptId);

    private void ForgetOld(TimeSpan now)
    {
        foreach (var (attemptId, _) in _entries.Where(pair => now - pair.Value.ProgressAt >= Retention).ToList())
        {
            _entries.Remove(attemptId);
        }

        _nextSweep = now + MaxSilence;
    }

    private readonly record struct Entry(AttemptState State, TimeSpan ProgressAt);
}
