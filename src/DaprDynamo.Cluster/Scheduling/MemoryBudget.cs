namespace DaprDynamo.Cluster.Scheduling;

/// <summary>
/// A first-come, first-served semaphore that counts bytes of memory. A request for more than the capacity is granted when nothing else is
/// reserved. Thread-safe. The rate limiters of .NET are not used, because they use the thread pool, which the simulator cannot replay.
/// </summary>
/// <param name="capacityBytes">The total size of all reservations.</param>
/// <param name="exemptSizeBytes">Sizes up to this one are not counted, so that small requests never wait behind large ones.</param>
/// <param name="time">The clock for timeouts.</param>
public sealed class MemoryBudget(long capacityBytes, long exemptSizeBytes, TimeProvider time)
{
    // Under overload every request waits this long. With too little time left, writes would then start, only to end with unknown outcomes.
    private const double MaxWaitFractionOfRemainingTime = 0.5;

    private readonly Lock _lock = new();
    private readonly SharedTimer _timer = new(time);
    private readonly LinkedList<Waiter> _waiters = [];
    private long _reservedBytes;

    /// <summary>The longest wait for memory, however far away the deadline is.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>How many requests may wait. The default suits callers that hold a permit of a client's or a link's limit.</summary>
    public int MaxWaiters { get; init; } = 64 * 1024;

    /// <summary>Whether a request is waiting for memory.</summary>
    public bool HasWaiters => _waiters.Count > 0;

    /// <summary>The bytes that are not reserved. Negative if records that were already in memory have exceeded the capacity.</summary>
    public long AvailableSizeBytes => capacityBytes - Volatile.Read(ref _reservedBytes);

    /// <summary>Creates a lease that holds no bytes yet.</summary>
    public MemoryLease CreateLease() => new(this);

    internal bool IsExempt(long sizeBytes) => sizeBytes <= exemptSizeBytes;

    internal ValueTask<bool> GrowAsync(MemoryLease lease, long sizeBytes, Deadline deadline)
    {
        LinkedListNode<Waiter> queued;
        lock (_lock)
        {
            if (sizeBytes <= lease.SizeBytes)
            {
                return new(true);
            }

            // Give up the bytes held so far. Two leases that each waited for the other's bytes would deadlock.
            SetSize(lease, 0);
            GrantWaiters();
            if (_waiters.Count >= MaxWaiters)
            {
                return new(false);
            }

            queued = _waiters.AddLast(new Waiter(lease, sizeBytes));
            GrantWaiters();
        }

        return queued.Value.Signal.Task.IsCompleted ? new(true) : WaitAsync(queued, deadline);
    }

    /// <summary>Reserves bytes that the lease has held before, ahead of all waiters, if they are available.</summary>
    internal bool TryRestore(MemoryLease lease, long sizeBytes)
    {
        lock (_lock)
        {
            var fits = Fits(sizeBytes);
            SetSize(lease, fits && !lease.IsDisposed ? sizeBytes : 0);
            return fits;
        }
    }

    internal void Resize(MemoryLease lease, long sizeBytes)
    {
        lock (_lock)
        {
            SetSize(lease, lease.IsDisposed || IsExempt(sizeBytes) ? 0 : sizeBytes);
            GrantWaiters();
        }
    }

    private async ValueTask<bool> WaitAsync(LinkedListNode<Waiter> queued, Deadline deadline)
    {
        queued.Value.Lease.PermitToReleaseOnWait?.Dispose();
        var wait = deadline.Remaining(time) * MaxWaitFractionOfRemainingTime;
        _timer.CompleteAt(Deadline.After(wait < MaxWait ? wait : MaxWait, time), queued.Value.Signal);
        await queued.Value.Signal.Task;
        lock (_lock)
        {
            var isGranted = queued.List is null;
            if (!isGranted)
            {
                _waiters.Remove(queued);
                GrantWaiters();
            }

            return isGranted;
        }
    }

    private bool Fits(long sizeBytes) => _reservedBytes == 0 || _reservedBytes + sizeBytes <= capacityBytes;

    private void SetSize(MemoryLease lease, long sizeBytes)
    {
        _reservedBytes += sizeBytes - lease.SizeBytes;
        lease.SizeBytes = sizeBytes;
    }

    private void GrantWaiters()
    {
        while (_waiters.First?.Value is { } next && Fits(next.SizeBytes))
        {
            _waiters.RemoveFirst();
            SetSize(next.Lease, next.Lease.IsDisposed ? 0 : next.SizeBytes);
            next.Signal.TrySetResult();
        }
    }

    private sealed record Waiter(MemoryLease Lease, long SizeBytes)
    {
        /// <summary>
        /// Completes when the bytes are granted or the wait times out. Continuations run asynchronously, because the signal is set while
        /// the budget's lock is held.
        /// </summary>
        internal TaskCompletionSource Signal { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

/// <summary>One request's bytes in a <see cref="MemoryBudget"/>. They stay reserved until the lease is disposed.</summary>
public sealed class MemoryLease : IDisposable
{
    private int _holderCount = 1;

    internal MemoryLease(MemoryBudget budget) => Budget = budget;

    /// <summary>
    /// The request's concurrency permit, which it gives up if it has to wait, so that waiting requests do not crowd out small ones. The
    /// budget's limits bound the request from then on.
    /// </summary>
    public IDisposable? PermitToReleaseOnWait { get; set; }

    internal MemoryBudget Budget { get; }

    internal long SizeBytes { get; set; }

    internal bool IsDisposed { get; private set; }

    /// <summary>
    /// Waits until the lease holds at least this many bytes. Call it before loading the data, and not concurrently for one lease.
    /// </summary>
    /// <returns>False if half of the remaining time has passed, or too many are waiting. The lease then holds nothing.</returns>
    public ValueTask<bool> GrowToAsync(long sizeBytes, Deadline deadline) =>
        Budget.IsExempt(sizeBytes) ? new(true) : Budget.GrowAsync(this, sizeBytes, deadline);

    /// <summary>
    /// Sets the lease to the size of data that is already in memory, without waiting, even if that exceeds the budget's capacity. Does
    /// nothing after disposal.
    /// </summary>
    public void Resize(long sizeBytes)
    {
        if (SizeBytes > 0 || !Budget.IsExempt(sizeBytes))
        {
            Budget.Resize(this, sizeBytes);
        }
    }

    /// <summary>Releases the bytes, unless another holder still needs them.</summary>
    public void Dispose()
    {
        var holderCount = Interlocked.Decrement(ref _holderCount);
        if (holderCount <= 0)
        {
            IsDisposed = true;
            Budget.Resize(this, 0);
        }
    }

    /// <summary>Adds a holder for work that may outlive the request. That work must dispose of the lease too.</summary>
    internal void Retain() => Interlocked.Increment(ref _holderCount);
}
