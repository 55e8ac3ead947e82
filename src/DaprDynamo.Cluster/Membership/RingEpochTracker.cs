namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// Counts this node's in-flight requests by the ring epoch that they use. A ring change takes its next step only when the requests that use
/// older epochs have finished on every member that is not down. Members that are down are skipped; see <c>RingChangeBarrier</c>.
/// <para>
/// A skipped member may be alive, and still write to the old owners only. So a node fences off older ring epochs before its data is copied
/// (<see cref="FenceEpochsBefore"/>). Every vote that it has given in those epochs is then part of the copy.
/// </para>
/// </summary>
internal sealed class RingEpochTracker(IMembership membership)
{
    private readonly Lock _lock = new();
    private readonly SortedDictionary<ulong, int> _requestCountsByEpoch = [];

    // After a restart during a ring change, assume that the previous process had set the fence.
    private ulong _fenceEpoch = membership.Current.Ring.IsChanging ? membership.Current.RingEpoch : 0;

    /// <summary>
    /// The oldest ring epoch that an in-flight request on this node uses, or the current ring epoch if there is no such request.
    /// </summary>
    internal ulong OldestActiveEpoch
    {
        get
        {
            lock (_lock)
            {
                var current = membership.Current.RingEpoch;
                return _requestCountsByEpoch.Count > 0 ? Math.Min(_requestCountsByEpoch.First().Key, current) : current;
            }
        }
    }

    /// <summary>
    /// Returns the current ring view for a request, and counts the request as in flight in that view's ring epoch. Dispose of the result
    /// when the client has its response.
    /// </summary>
    internal ViewLease AcquireViewLease()
    {
        lock (_lock)
        {
            var view = membership.Current;
            _requestCountsByEpoch[view.RingEpoch] = _requestCountsByEpoch.GetValueOrDefault(view.RingEpoch) + 1;
            return new ViewLease(this, view);
        }
    }

    /// <summary>Stops this node from acknowledging its peers' reads and writes that use an older ring epoch than the given one.</summary>
    internal void FenceEpochsBefore(ulong epoch)
    {
        lock (_lock)
        {
            Interlocked.Exchange(ref _fenceEpoch, Math.Max(_fenceEpoch, epoch));
        }
    }

    /// <summary>Whether <see cref="FenceEpochsBefore"/> has fenced off a ring epoch.</summary>
    internal bool IsFenced(ulong epoch) => epoch < Interlocked.Read(ref _fenceEpoch);

    private void ReleaseViewLease(ulong epoch)
    {
        lock (_lock)
        {
            _requestCountsByEpoch[epoch]--;
            if (_requestCountsByEpoch[epoch] == 0)
            {
                _requestCountsByEpoch.Remove(epoch);
            }
        }
    }

    /// <summary>
    /// The ring view of one in-flight request. Until it is disposed of, a ring change that waits for requests with this view's epoch cannot
    /// take its next step.
    /// </summary>
    internal readonly struct ViewLease(RingEpochTracker tracker, ClusterView view) : IDisposable
    {
        internal ClusterView View => view;

        public void Dispose() => tracker.ReleaseViewLease(view.RingEpoch);
    }
}
