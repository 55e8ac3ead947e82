using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Parks the linearizable writes and decisions that this node would propose, while a consistent backup reads its last changes. It opens by
/// itself, and is closed for at most <see cref="MaxClosedTime"/> in any <see cref="Window"/>, whatever its callers do.
/// <para>
/// The gate only makes a quiet moment likely; <see cref="VoteMonitor"/> proves one. So it may let a write pass, and need not know about
/// recoveries, delayed messages or queued operations. Thread-safe.
/// </para>
/// </summary>
internal sealed class WriteGate(NodeContext node)
{
    /// <summary>Leaves the parked writes a quarter of a second to finish, and is well below the silence that aborts an attempt.</summary>
    internal static readonly TimeSpan MaxClosedTime = TimeSpan.FromMilliseconds(750);

    /// <summary>Twice a request's default timeout, so that a request that meets several pauses is covered too.</summary>
    internal static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    /// <summary>With less time left, a pause would probably end too early.</summary>
    private static readonly TimeSpan MinAllowance = TimeSpan.FromMilliseconds(250);

    /// <summary>Exceeds <see cref="MinAllowance"/>, because a timer may end a pause late.</summary>
    private static readonly TimeSpan ReserveForOthers = TimeSpan.FromMilliseconds(300);

    /// <summary>Bounds the number of pauses in the window.</summary>
    private static readonly TimeSpan MinCharge = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private readonly List<EndedPause> _recent = [];
    private volatile WritePause? _current;
    private string? _client;
    private long _closedAt;
    private ITimer? _timer;

    /// <summary>The pause in progress; null if the gate is open.</summary>
    internal WritePause? Current => _current;

    /// <summary>Returns whether a new pause could begin now.</summary>
    /// <param name="client">See <see cref="PauseWrites.Client"/>.</param>
    internal bool MayCloseFor(string? client)
    {
        lock (_lock)
        {
            return _current is null && ComputeAllowance(client) >= MinAllowance;
        }
    }

    /// <summary>Begins a pause, unless it has begun already.</summary>
    /// <returns>Null if that pause has ended, another one is in progress, or the gate was closed for too long recently.</returns>
    internal WritePause? Close(PauseWrites request)
    {
        var id = request.Id;
        lock (_lock)
        {
            if (_current is { } current)
            {
                return current.Id == id ? current : null;
            }

            var allowance = ComputeAllowance(request.Client);
            if (allowance < MinAllowance || _recent.Exists(ended => ended.Id == id))
            {
                return null;
            }

            _current = new(id, request.Prefix);
            _client = request.Client;
            _closedAt = node.Time.GetTimestamp();
            _timer = node.Time.CreateTimer(_ => Open(id), state: null, allowance, Timeout.InfiniteTimeSpan);
            return _current;
        }
    }

    /// <summary>Ends a pause, if it is in progress.</summary>
    internal void Open(OperationId id)
    {
        lock (_lock)
        {
            if (_current is not { } pause || pause.Id != id)
            {
                return;
            }

            var duration = node.Time.GetElapsedTime(_closedAt);
            _recent.RemoveAll(ended => !IsInWindow(ended));
            _recent.Add(new(id, _client, node.Time.GetTimestamp(), duration > MinCharge ? duration : MinCharge));
            node.Statistics.CountWritePause(duration);
            _timer!.Dispose();
            _current = null;
            pause.Ended.SetResult();
        }
    }

    /// <summary>Completes when an operation may be proposed. It keeps half of its time, so that no pause makes it fail.</summary>
    internal Task PassAsync(KeyOperation operation, Deadline deadline)
    {
        if (_current is not { } pause || !operation.IsLinearizable || !pause.Parks(operation))
        {
            return Task.CompletedTask;
        }

        var remainingMs = deadline.Remaining(node.Time).TotalMilliseconds;
        var untilTooLateMs = operation.NotAfterMs == 0 ? remainingMs : operation.NotAfterMs - node.ClusterTime.Read().LatestMs;
        var waitMs = Math.Clamp(Math.Min(remainingMs, untilTooLateMs) / 2, 0, MaxClosedTime.TotalMilliseconds);
        var until = Deadline.After(TimeSpan.FromMilliseconds(waitMs), node.Time);
        return ResponseSignal.WaitForAsync(pause.Ended.Task, until, node.TimeoutTimer);
    }

    /// <summary>A named client's repeated pauses leave time for others, so that its retries cannot hold up their backups.</summary>
    private TimeSpan ComputeAllowance(string? client)
    {
        var left = _recent.Where(IsInWindow).Aggregate(MaxClosedTime, static (rest, ended) => rest - ended.Charge);
        var isRepeated = client is not null && _recent.Exists(ended => ended.Client == client && IsInWindow(ended));
        return isRepeated ? left - ReserveForOthers : left;
    }

    private bool IsInWindow(EndedPause pause) => node.Time.GetElapsedTime(pause.EndedAt) < Window;

    private readonly record struct EndedPause(OperationId Id, string? Client, long EndedAt, TimeSpan Charge);
}
