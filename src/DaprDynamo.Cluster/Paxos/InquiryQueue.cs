using System.Collections.Concurrent;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// Passes the proposers' inquiries to one consumer, so that Paxos need not know how steps reach other keys. Each locked key has at most two
/// inquiries. Thread-safe.
/// </summary>
internal sealed class InquiryQueue(TimeProvider time)
{
    private readonly ConcurrentQueue<Inquiry> _inquiries = new();
    private readonly AsyncAutoResetEvent _added = new();

    internal void Add(Inquiry inquiry)
    {
        _inquiries.Enqueue(inquiry);
        _added.Raise();
    }

    /// <exception cref="OperationCanceledException">The node is stopping.</exception>
    internal async Task<Inquiry> TakeAsync(CancellationToken stopping)
    {
        while (true)
        {
            _inquiries.TryDequeue(out var inquiry);
            if (inquiry is not null)
            {
                return inquiry;
            }

            await _added.WaitAsync(Timeout.InfiniteTimeSpan, time, stopping);
        }
    }
}
