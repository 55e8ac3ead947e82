using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Membership;

namespace DaprDynamo.HostTests.Costs;

/// <summary>Counts the requests between nodes and tracks the unfinished ones, without allocating memory. Thread-safe.</summary>
internal sealed class PeerMeter
{
    private readonly UnfinishedTasks _sent = new();
    private readonly UnfinishedTasks _received = new();
    private readonly UnfinishedTasks _longPolls = new();
    private long _sentCount;

    internal long SentCount => Interlocked.Read(ref _sentCount);

    /// <summary>The number of requests whose senders are waiting for a response.</summary>
    internal int AwaitedCount => _sent.Count;

    /// <summary>The number of requests that have arrived, and that their receivers have not finished.</summary>
    internal int HandlingCount => _received.Count;

    /// <summary>How many of the requests in <see cref="HandlingCount"/> wait for a key to change.</summary>
    internal int LongPollCount => _longPolls.Count;

    internal IReplicaTransport Wrap(IReplicaTransport transport) => new MeteredTransport(this, transport);

    internal IPeerRequestHandler Wrap(IPeerRequestHandler handler) => new MeteredHandler(this, handler);

    private sealed class MeteredTransport(PeerMeter meter, IReplicaTransport inner) : IReplicaTransport
    {
        public string? NotReadyReason => inner.NotReadyReason;

        public Task<PeerResponse> SendAsync(
            MemberRecord target, PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
        {
            var response = inner.SendAsync(target, request, deadline, cancellationToken);
            meter._sent.Add(response);
            Interlocked.Increment(ref meter._sentCount);
            return response;
        }
    }

    private sealed class MeteredHandler(PeerMeter meter, IPeerRequestHandler inner) : IPeerRequestHandler
    {
        public Task<PeerResponse> HandleAsync(PeerRequest request, Deadline deadline, CancellationToken cancellationToken)
        {
            var response = inner.HandleAsync(request, deadline, cancellationToken);
            meter._received.Add(response);
            if (request is ReadChanges)
            {
                meter._longPolls.Add(response);
            }

            return response;
        }
    }

    private sealed class UnfinishedTasks
    {
        private readonly Lock _lock = new();
        private readonly List<Task> _tasks = [];

        internal int Count
        {
            get
            {
                lock (_lock)
                {
                    _tasks.RemoveAll(static task => task.IsCompleted);
                    return _tasks.Count;
                }
            }
        }

        internal void Add(Task task)
        {
            lock (_lock)
            {
                _tasks.Add(task);
            }
        }
    }
}
