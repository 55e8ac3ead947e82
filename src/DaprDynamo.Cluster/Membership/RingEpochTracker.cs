using System.Collections.Immutable;
using System.Runtime.InteropServices;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.Cluster.Membership;

/// <summary>
/// Counts this node's in-flight requests by the ring that they use. A ring change takes its next step only when the requests that use
/// earlier rings have finished on every member that is not down. Members that are down are skipped; see <c>RingChangeBarrier</c>.
/// <para>
/// A skipped member may be alive, and still write to the old owners only. So a node fences off the ring from before the change before its
/// data is copied (<see cref="FencePreviousStep"/>). Every vote that it has given in that ring is then part of the copy.
/// </para>
/// </summary>
internal sealed class RingEpochTracker(IMembership membership)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<RingStep, int> _requestCountsByRing = [];

    // The fence belongs to changes, not to an epoch, because the steps of other members can raise the epoch while a change is copying.
    // After a restart during a ring change, assume that the previous process had set it.
    private ImmutableHashSet<CopyingChange> _fencedChanges = [.. CopyingChangesOf(membership.Current)];

    /// <summary>
    /// The current ring epoch if all in-flight requests on this node use the current ring; otherwise a lower one. That holds even for a
    /// removed member, whose epoch can fall because it may not change its record.
    /// </summary>
    internal ulong OldestActiveEpoch
    {
        get
        {
            lock (_lock)
            {
                var current = membership.Current.RingStep;
                var oldest = current.Epoch;
                foreach (var ring in _requestCountsByRing.Keys.Where(ring => ring != current))
                {
                    oldest = Math.Min(oldest, Math.Min(ring.Epoch, Math.Max(current.Epoch, 1) - 1));
                }

                return oldest;
            }
        }
    }

    /// <summary>Returns whether every in-flight request uses a view's ring or, if allowed, the step before it.</summary>
    internal bool IsDrainedFor(ClusterView view, bool allowsPreviousStep = false)
    {
        lock (_lock)
        {
            return _requestCountsByRing.Keys.Select(ring => ring.RelationTo(view.RingStep))
                .All(relation => relation == RingRelation.Same || (allowsPreviousStep && relation == RingRelation.Previous));
        }
    }

    /// <summary>
    /// Returns the current ring view for a request, and counts the request as in flight in that view's ring. Dispose of the result when the
    /// client has its response.
    /// </summary>
    internal ViewLease AcquireViewLease()
    {
        lock (_lock)
        {
            var view = membership.Current;
            CollectionsMarshal.GetValueRefOrAddDefault(_requestCountsByRing, view.RingStep, out _)++;
            return new ViewLease(this, view);
        }
    }

    /// <summary>Stops this node from serving peers that do not know of the changes that are copying in a view.</summary>
    internal void FencePreviousStep(ClusterView view)
    {
        lock (_lock)
        {
            var stillCopying = _fencedChanges.Intersect(CopyingChangesOf(membership.Current));
            Interlocked.Exchange(ref _fencedChanges, stillCopying.Union(CopyingChangesOf(view)));
        }
    }

    /// <summary>Returns whether <see cref="FencePreviousStep"/> was called for a change that is still copying in a view.</summary>
    internal bool IsPreviousStepFenced(ClusterView view) => Volatile.Read(ref _fencedChanges).Overlaps(CopyingChangesOf(view));

    private static IEnumerable<CopyingChange> CopyingChangesOf(ClusterView view) => view.ChangingMembers
        .Where(static record => record.RingChangePhase == ChangePhase.Copying)
        .Select(static record => new CopyingChange(record.NodeId, record.Incarnation, record.RingChangeStepCount));

    private void ReleaseViewLease(RingStep ring)
    {
        lock (_lock)
        {
            ref var count = ref CollectionsMarshal.GetValueRefOrNullRef(_requestCountsByRing, ring);
            count--;
            if (count == 0)
            {
                _requestCountsByRing.Remove(ring);
            }
        }
    }

    /// <summary>
    /// The ring view of one in-flight request. Until it is disposed of, a ring change that waits for requests with this view's ring cannot
    /// take its next step.
    /// </summary>
    internal readonly struct ViewLease(RingEpochTracker tracker, ClusterView view) : IDisposable
    {
        internal ClusterView View => view;

        public void Dispose() => tracker.ReleaseViewLease(view.RingStep);
    }

    /// <summary>Identifies a change as its transfer does, so a change that gets a new identity is copied and fenced again.</summary>
    private readonly record struct CopyingChange(string NodeId, ulong Incarnation, ulong StepCount);
}
