using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using DaprDynamo.Node.Configuration;
using DaprDynamo.Node.Hosting;
using DaprDynamo.Node.Telemetry;

namespace DaprDynamo.Node.PublicApi.Admission;

/// <summary>Applies <see cref="AdmissionPolicy"/> to HTTP requests. Handlers use it through an <see cref="AdmissionScope"/>.</summary>
internal sealed class AdmissionControl(
    NodeOptions options, MemoryBudget responses, HotSpots hotSpots, RunningNode running, TimeProvider time)
{
    private readonly AdmissionPolicy _policy = new(options.MaxConcurrentRequests, TimeSpan.FromMilliseconds(options.RequestTimeoutMs));
    private readonly RejectionPacer _rejections = new(options, time);
    private readonly long _createdAt = time.GetTimestamp();
    private readonly Lock _lock = new();

    /// <summary>The time since this object was created.</summary>
    internal TimeSpan Now => time.GetElapsedTime(_createdAt);

    /// <inheritdoc cref="AdmissionPolicy.IsBusy"/>
    /// <remarks>It is only a hint, so it takes no lock.</remarks>
    internal bool IsBusy => _policy.IsBusy;

    internal AdmissionScope Begin(HttpContext context) => new(this, context, responses.CreateLease());

    /// <summary>Returns whether the caller would get no permit now, so that its request need not be read.</summary>
    internal bool IsFullFor(HttpContext context)
    {
        // A stale value is harmless, because every request is checked again when it takes its permit.
        if (!_policy.Small.IsFull)
        {
            return false;
        }

        var client = ClientOf(context);
        using (LockPolicy())
        {
            _policy.ReclaimPermitsOfBlocked(Now);
            return !_policy.Small.HasRoomFor(client);
        }
    }

    /// <inheritdoc cref="RejectionPacer.WaitAsync"/>
    internal ValueTask PaceRejectionAsync(HttpContext context) => _rejections.WaitAsync(context);

    internal Deadline NewDeadline(int extraMs = 0) => Deadline.After(TimeSpan.FromMilliseconds(options.RequestTimeoutMs + extraMs), time);

    /// <summary>Admits a request until the result is disposed.</summary>
    /// <returns>The permit; null if the request was rejected, or its turn did not come in time.</returns>
    /// <exception cref="OperationCanceledException">The client disconnected while the request was queued.</exception>
    internal ValueTask<IDisposable?> EnterAsync(HttpContext context, Demand demand, Deadline deadline, Deadline? waitUntil = null)
    {
        for (var i = 0; i < demand.Operations.Count; i++)
        {
            hotSpots.RecordKey(demand.Operations[i].Key);
        }

        var permit = new Permit(this, ClientOf(context), demand);
        TicketState state;
        Key? busyKey;
        bool mustEndPause;
        using (LockPolicy())
        {
            _policy.Enter(permit, Now);
            state = permit.State;
            busyKey = permit.BusyKey;
            mustEndPause = _policy.MustEndPause;
            permit.Dequeued = permit.IsQueued ? new(TaskCreationOptions.RunContinuationsAsynchronously) : null;
        }

        PublicRequest.Of(context).BusyKey = busyKey;
        if (mustEndPause)
        {
            running.Node.Backups.EndPause();
        }

        if (permit.Dequeued is not null)
        {
            var ownLimit = Deadline.After(deadline.Remaining(time) * demand.MaxWaitFraction, time);
            return WaitAsync(permit, ownLimit.Min(waitUntil ?? Deadline.Never).Remaining(time), context.RequestAborted);
        }

        return state == TicketState.Outside ? RejectAsync(context) : new(permit);
    }

    private static ClientId ClientOf(HttpContext context)
    {
        var request = PublicRequest.Of(context);
        return request.Client is { } client ? new(client.Name) : new(Name: null, request.CallerLabel.GetHashCode(StringComparison.Ordinal));
    }

    /// <summary>Takes the policy's lock, and tells it whether writes are paused.</summary>
    private Lock.Scope LockPolicy()
    {
        var areWritesPaused = running.IsRunning && running.Node.Backups.AreWritesPaused;
        var scope = _lock.EnterScope();
        _policy.AreWritesPaused = areWritesPaused;
        return scope;
    }

    private async ValueTask<IDisposable?> RejectAsync(HttpContext context)
    {
        await PaceRejectionAsync(context);
        return null;
    }

    private async ValueTask<IDisposable?> WaitAsync(Permit permit, TimeSpan maxWait, CancellationToken aborted)
    {
        var dequeued = permit.Dequeued!.Task;
        await dequeued.WaitAsync(maxWait, time, aborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (dequeued.IsCompleted && permit.State != TicketState.Outside && !aborted.IsCancellationRequested)
        {
            return permit;
        }

        permit.Dispose();
        aborted.ThrowIfCancellationRequested();
        return null;
    }

    private void Leave(Ticket ticket)
    {
        List<Ticket>? dequeued;
        using (LockPolicy())
        {
            dequeued = _policy.Leave(ticket, Now);
        }

        dequeued?.ForEach(static next => ((Permit)next).Dequeued!.SetResult());
    }

    private sealed class Permit(AdmissionControl owner, ClientId client, Demand demand) : Ticket(client, demand), IDisposable
    {
        internal TaskCompletionSource? Dequeued { get; set; }

        public void Dispose() => owner.Leave(this);
    }
}
