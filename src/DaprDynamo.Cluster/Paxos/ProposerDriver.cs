using System.Collections.Immutable;
using System.Runtime.InteropServices;
using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Core.Ring;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>The components that all drivers of a node share.</summary>
internal sealed record ProposerServices(
    NodeContext Node, RingEpochTracker RingEpochs, AcceptorClient Acceptors, ReplicaClient Replicas, FailureDetector Detector,
    LocalCopyLoader Loader, ProposerIds Ids, InquiryQueue Inquiries);

/// <summary>
/// Runs the <see cref="KeyProposer"/>s of some keys, and performs their I/O. Each pass drains the inbox, steps every key that has had an
/// event, and then sends one message per <see cref="AcceptorLane"/>. Any thread may post to the inbox. Passes run one at a time, so nothing
/// else needs a lock.
/// </summary>
internal sealed class ProposerDriver : IProposerHost
{
    private static readonly TimeSpan MinTimerDelay = TimeSpan.FromMilliseconds(1);

    private readonly ProposerServices _services;
    private readonly KeyProposerTable _proposers;
    private readonly ITimer _timer;
    private readonly Lock _inboxLock = new();

    // A response waits for its message's slowest request, so reads have their own lane, apart from requests that need an fsync.
    private readonly Dictionary<(string NodeId, bool IsReadOnly), AcceptorLane> _lanes = [];
    private readonly Dictionary<KeyProposer, Deadline> _wakeTimesOfBusy = [];
    private readonly HashSet<KeyProposer> _ready = [];
    private readonly List<(RingEpochTracker.ViewLease Lease, int UserCount)> _views = [];
    private readonly List<TaskCompletionSource> _idleWaiters = [];
    private List<object> _inbox = [];
    private List<object> _drained = [];
    private bool _isRunning;
    private Deadline _requestedWake;
    private Deadline _nextWake = Deadline.Never;
    private Deadline _timerDueAt = Deadline.Never;

    internal ProposerDriver(ProposerServices services, Random random)
    {
        _services = services;
        Random = random;
        _proposers = new(this, Node.Options.Paxos.MaxIdleQueues / Node.Options.ProposerDriverCount);
        _timer = Node.Time.CreateTimer(
            static self => ((ProposerDriver)self!).Post(TimerFired.Instance), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    public NodeContext Node => _services.Node;

    public ProposerIds Ids => _services.Ids;

    public Random Random { get; }

    internal void Enqueue(QueuedOperation operation) => Post(operation);

    internal void EndInquiry(Inquiry inquiry) => Post(inquiry);

    /// <summary>Sends the deferred commits, and completes when no key has work left.</summary>
    internal Task WhenIdleAsync()
    {
        var idle = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(idle);
        return idle.Task;
    }

    /// <summary>All batches that use a view share one lease.</summary>
    public ClusterView AcquireView()
    {
        if (_views.Count == 0 || _views[^1].Lease.View != Node.Members.Current)
        {
            _views.Add((_services.RingEpochs.AcquireViewLease(), UserCount: 0));
        }

        CollectionsMarshal.AsSpan(_views)[^1].UserCount++;
        return _views[^1].Lease.View;
    }

    public void RetainView(ClusterView view) => CollectionsMarshal.AsSpan(_views)[IndexOf(view)].UserCount++;

    public void ReleaseView(ClusterView view)
    {
        var index = IndexOf(view);
        CollectionsMarshal.AsSpan(_views)[index].UserCount--;
        if (_views[index].UserCount == 0)
        {
            _views[index].Lease.Dispose();
            _views.RemoveAt(index);
        }
    }

    public bool IsSuspect(string nodeId) => _services.Detector.IsSuspect(nodeId);

    public List<string> OrderForRead(ImmutableArray<string> acceptorIds) => _services.Replicas.OrderForRead(acceptorIds);

    public TimeSpan HedgeDelayOf(string nodeId) => _ready.Count > 1 || LaneOf(nodeId, isReadOnly: true).IsBusy
        ? _services.Detector.BundleHedgeDelay(nodeId)
        : _services.Detector.HedgeDelay(nodeId);

    public void Load(LoadRequest request)
    {
        var loading = _services.Loader.LoadAsync(request);
        if (loading.IsCompletedSuccessfully)
        {
            _proposers.Find(request.Key)!.OnLoaded(loading.Result);
        }
        else
        {
            _ = PostWhenLoadedAsync(request.Key, loading);
        }
    }

    public void Send(AcceptorRound round, string nodeId)
    {
        if (_services.Acceptors.CreateSharedRequest(round.Context, round.Request, nodeId) is { } request)
        {
            LaneOf(nodeId, round.IsReadOnly).Add(new(round, request));
        }
        else
        {
            _ = SendAloneAsync(round, nodeId);
        }
    }

    public void Expedite(AcceptorRound round)
    {
        foreach (var nodeId in AcceptorRound.AcceptorIdsOf(round.Context.View, round.Context.Key))
        {
            LaneOf(nodeId, round.IsReadOnly).Expedite();
        }
    }

    public void Inquire(Inquiry inquiry) => _services.Inquiries.Add(inquiry);

    public void WakeBy(Deadline deadline) => _requestedWake = _requestedWake.Min(deadline);

    private void Post(object message)
    {
        lock (_inboxLock)
        {
            _inbox.Add(message);
            if (_isRunning)
            {
                return;
            }

            _isRunning = true;
        }

        _ = RunAsync();
    }

    private async Task RunAsync()
    {
        while (true)
        {
            // Leave the poster's thread, which may be a link's receive loop. Events that arrive in the meantime share the pass.
            await Task.Yield();
            lock (_inboxLock)
            {
                (_inbox, _drained) = (_drained, _inbox);
            }

            RunPass();
            lock (_inboxLock)
            {
                _isRunning = _inbox.Count > 0;
                if (!_isRunning)
                {
                    return;
                }
            }
        }
    }

    private void RunPass()
    {
        foreach (var message in _drained)
        {
            Apply(message);
        }

        _drained.Clear();
        foreach (var proposer in _ready)
        {
            Step(proposer);
        }

        _ready.Clear();
        SetTimer(SendDueMessages().Min(_nextWake));
        if (_wakeTimesOfBusy.Count == 0)
        {
            _idleWaiters.ForEach(static waiter => waiter.SetResult());
            _idleWaiters.Clear();
        }
    }

    private void Apply(object message)
    {
        switch (message)
        {
            case QueuedOperation operation:
                Admit(operation);
                break;
            case MessageAnswered answered:
                Distribute(answered);
                break;
            case RequestAnswered(var round, var nodeId, var response):
                round.Add(nodeId, response);
                MarkReady(round.Context.Key);
                break;
            case Loaded(var key, var local, null):
                MarkReady(key)!.OnLoaded(local!);
                break;
            case Loaded(var key, _, { } error):
                MarkReady(key)!.Fail(error);
                break;
            case Inquiry inquiry:
                inquiry.Held.OnInquiryEnded(inquiry.UncommittedIntents, Node.Time);
                MarkReady(inquiry.Key);
                break;
            case TaskCompletionSource idle:
                _idleWaiters.Add(idle);
                break;
            case TimerFired:
                WakeDueKeys();
                break;
        }
    }

    /// <summary>A key stays busy after its clients have left, so their limits do not bound the number of busy keys.</summary>
    private void Admit(QueuedOperation operation)
    {
        var proposer = _proposers.GetOrCreate(operation.Operation.Key);
        if (proposer.IsIdle && _wakeTimesOfBusy.Count >= Node.Options.MaxBackgroundTasks)
        {
            operation.Fail(OperationStatus.Overloaded);
            operation.ReleaseMemory();
            return;
        }

        proposer.Enqueue(operation);
        _wakeTimesOfBusy.TryAdd(proposer, Deadline.Never);
        _ready.Add(proposer);
    }

    private void Distribute(MessageAnswered answered)
    {
        var (lane, calls, message) = answered;
        lane.OnAnswered(calls);
        var responses = ResponseBundle.Split(message, calls.Length);
        for (var i = 0; i < calls.Length; i++)
        {
            var (round, response) = (calls[i].Round, responses[i]);
            if (_services.Acceptors.NeedsRepeating(calls[i].Request, lane.NodeId, response))
            {
                _ = SendAloneAsync(round, lane.NodeId);
                continue;
            }

            round.Add(lane.NodeId, response);
            MarkReady(round.Context.Key);
        }
    }

    /// <returns>Null if the key's proposer was evicted, so that the event is a late one.</returns>
    private KeyProposer? MarkReady(Key key)
    {
        var proposer = _proposers.Find(key);
        if (proposer is { IsIdle: false })
        {
            _ready.Add(proposer);
        }

        return proposer;
    }

    private void WakeDueKeys()
    {
        var now = Node.Time.GetTimestamp();
        _timerDueAt = Deadline.Never;
        _nextWake = Deadline.Never;
        foreach (var (proposer, wakeAt) in _wakeTimesOfBusy)
        {
            if (wakeAt.Timestamp <= now)
            {
                _ready.Add(proposer);
            }
            else
            {
                _nextWake = _nextWake.Min(wakeAt);
            }
        }
    }

    private void Step(KeyProposer proposer)
    {
        _requestedWake = Deadline.Never;
        try
        {
            proposer.Step();
        }
        catch (Exception error)
        {
            // One key's error must not stop the others. Its own queue continues with the next tick.
            proposer.Fail(error);
            _requestedWake = default;
        }

        if (proposer.IsIdle)
        {
            _wakeTimesOfBusy.Remove(proposer);
            return;
        }

        _wakeTimesOfBusy[proposer] = _requestedWake;
        _nextWake = _nextWake.Min(_requestedWake);
    }

    /// <returns>When the next message is due.</returns>
    private Deadline SendDueMessages()
    {
        var now = Node.Time.GetTimestamp();
        var next = Deadline.Never;
        foreach (var lane in _lanes.Values)
        {
            if (_idleWaiters.Count > 0)
            {
                lane.Expedite();
            }

            while (lane.DueAt.Timestamp <= now)
            {
                _ = SendAsync(lane, lane.TakeMessage());
            }

            next = next.Min(lane.DueAt);
        }

        return next;
    }

    /// <summary>The timer is never postponed, because a spurious tick costs less than a change for each request.</summary>
    private void SetTimer(Deadline dueAt)
    {
        if (dueAt.Timestamp < _timerDueAt.Timestamp)
        {
            _timerDueAt = dueAt;
            var delay = TimeSpan.FromMilliseconds(Math.Ceiling(dueAt.Remaining(Node.Time).TotalMilliseconds));
            _timer.Change(delay > MinTimerDelay ? delay : MinTimerDelay, Timeout.InfiniteTimeSpan);
        }
    }

    private async Task SendAsync(AcceptorLane lane, AcceptorCall[] calls)
    {
        var deadline = default(Deadline);
        var requests = new PeerRequest[calls.Length];
        for (var i = 0; i < calls.Length; i++)
        {
            requests[i] = calls[i].Request;
            deadline = new(Math.Max(deadline.Timestamp, calls[i].Round.Context.Deadline.Timestamp));
        }

        var message = requests is [var only] ? only : new RequestBundle(ImmutableCollectionsMarshal.AsImmutableArray(requests));
        PeerResponse response;
        try
        {
            response = await _services.Acceptors.SendSharedAsync(calls[0].Round.Context.View, lane.NodeId, message, deadline);
        }
        catch (Exception error)
        {
            response = ToFailure(error);
        }

        Post(new MessageAnswered(lane, calls, response));
    }

    private async Task SendAloneAsync(AcceptorRound round, string nodeId)
    {
        PeerResponse response;
        try
        {
            response = await _services.Acceptors.SendAloneAsync(round.Context, round.Request, nodeId);
        }
        catch (Exception error)
        {
            response = ToFailure(error);
        }

        Post(new RequestAnswered(round, nodeId, response));
    }

    private async Task PostWhenLoadedAsync(Key key, ValueTask<LocalCopy> loading)
    {
        try
        {
            Post(new Loaded(key, await loading, Error: null));
        }
        catch (Exception error)
        {
            Post(new Loaded(key, Local: null, error));
        }
    }

    /// <summary>Without a response, a round would wait for this node's own acceptor forever.</summary>
    private PeerFailure ToFailure(Exception error)
    {
        Node.Logger.LogError(error, "Failed to send a Paxos request");
        return new(PeerFailureKind.Failed, error.Message);
    }

    private AcceptorLane LaneOf(string nodeId, bool isReadOnly)
    {
        ref var lane = ref CollectionsMarshal.GetValueRefOrAddDefault(_lanes, (nodeId, isReadOnly), out _);
        lane ??= new(nodeId, Node.Options.Capacity, Node.Time);
        return lane;
    }

    private int IndexOf(ClusterView view)
    {
        var index = 0;
        while (_views[index].Lease.View != view)
        {
            index++;
        }

        return index;
    }

    private sealed record MessageAnswered(AcceptorLane Lane, AcceptorCall[] Calls, PeerResponse Response);

    private sealed record RequestAnswered(AcceptorRound Round, string NodeId, PeerResponse Response);

    private sealed record Loaded(Key Key, LocalCopy? Local, Exception? Error);

    private sealed class TimerFired
    {
        internal static readonly TimerFired Instance = new();
    }
}
