using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Threading.Channels;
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
    LocalCopyLoader Loader, ProposerIds Ids)
{
    /// <summary>Keeps Paxos from knowing how steps reach other keys. Each locked key has at most two inquiries, which bounds it.</summary>
    internal Channel<Inquiry> Inquiries { get; } = Channel.CreateUnbounded<Inquiry>();
}

/// <summary>
/// Runs the <see cref="KeyProposer"/>s of some keys, and performs their I/O. Each pass drains the inbox, steps every key that has had an
/// event, and then sends one message per <see cref="AcceptorLane"/>. Any thread may post to the inbox. Passes run one at a time, so nothing
/// else needs a lock.
/// </summary>
internal sealed class ProposerDriver : IProposerHost
{
    private static readonly TimeSpan MinTimerDelay = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(10);

    private readonly ProposerServices _services;
    private readonly KeyProposerTable _proposers;
    private readonly ITimer _timer;

    // Each client request and each outstanding message adds one item at most, so their limits bound the inbox.
    private readonly Channel<object> _inbox = Channel.CreateUnbounded<object>(new() { SingleReader = true });

    // A response waits for its message's slowest request, so reads have their own lane, apart from requests that need an fsync.
    private readonly Dictionary<(string NodeId, bool IsReadOnly), AcceptorLane> _lanes = [];
    private readonly Dictionary<KeyProposer, Deadline> _wakeTimesOfBusy = [];
    private readonly HashSet<KeyProposer> _ready = [];
    private readonly List<(RingEpochTracker.ViewLease Lease, int UserCount)> _views = [];
    private readonly List<TaskCompletionSource> _idleWaiters = [];
    private Deadline _requestedWake;
    private Deadline _nextWake = Deadline.Never;
    private Deadline _timerDueAt = Deadline.Never;
    private Deadline _sweepAt = Deadline.Never;
    private volatile bool _isStopping;

    internal ProposerDriver(ProposerServices services, int number, Random random)
    {
        _services = services;
        Random = random;
        var driverCount = Node.Options.ProposerDriverCount;
        var idleBallots = new IdleBallots(Node.Options.Capacity.IdleBallotsSizeBytes / driverCount);
        _proposers = new(this, Node.Options.Paxos.MaxIdleQueues / driverCount, idleBallots);
        _timer = Node.Time.CreateTimer(
            static self => ((ProposerDriver)self!).Post(TimerFired.Instance), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _ = RunAsync(Node.Loops.Add($"proposer-{number}"));
    }

    public NodeContext Node => _services.Node;

    public ProposerIds Ids => _services.Ids;

    public Random Random { get; }

    internal void Enqueue(QueuedOperation operation) => Post(operation);

    internal void EndInquiry(Inquiry inquiry) => Post(inquiry);

    /// <summary>A key can stay locked when its node stops, and further sweeps would keep the stopped engine in memory.</summary>
    internal void StopSweeping() => _isStopping = true;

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

    public void Inquire(Inquiry inquiry) => _services.Inquiries.Writer.TryWrite(inquiry);

    public void WakeBy(Deadline deadline) => _requestedWake = _requestedWake.Min(deadline);

    private void Post(object message) => _inbox.Writer.TryWrite(message);

    /// <summary>Never ends. It waits only for the inbox, and so is collected with the node.</summary>
    private async Task RunAsync(BackgroundLoop loop)
    {
        while (await _inbox.Reader.WaitToReadAsync())
        {
            loop.SetWorking(true);
            try
            {
                RunPass();
                loop.CompletePass();
            }
            catch (Exception error)
            {
                // Only this loop enforces deadlines, so its end would leave all requests for its keys hanging.
                Node.Logger.LogError(error, "Failed to process Paxos events; retrying");
                loop.FailPass();
                SetTimer(Deadline.After(FailureDetector.PollInterval, Node.Time));
            }

            loop.SetWorking(false);
            if (_inbox.Reader.TryPeek(out _))
            {
                // Let queued requests arrive first, so that they share the next pass.
                await Task.Yield();
            }
        }
    }

    private void RunPass()
    {
        while (_inbox.Reader.TryRead(out var message))
        {
            Apply(message);
        }

        foreach (var proposer in _ready)
        {
            Step(proposer);
        }

        _ready.Clear();
        SetTimer(SendDueMessages().Min(_nextWake).Min(_sweepAt));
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
            case SentMessage answered:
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
                SweepHeldValuesIfDue();
                break;
        }
    }

    /// <summary>A key stays busy after its clients have left, so their limits do not bound the number of busy keys.</summary>
    private void Admit(QueuedOperation operation)
    {
        var proposer = _proposers.GetOrCreate(operation.Operation.Key);
        if (proposer.IsIdle && _wakeTimesOfBusy.Count >= proposer.LimitFor(operation, Node.Options.MaxBackgroundTasks))
        {
            operation.Fail(OperationStatus.Overloaded);
            operation.ReleaseMemory();
            _proposers.OnIdle(proposer);
            return;
        }

        proposer.Enqueue(operation);
        _wakeTimesOfBusy.TryAdd(proposer, Deadline.Never);
        _ready.Add(proposer);
    }

    private void Distribute(SentMessage answered)
    {
        var (lane, calls) = answered;
        lane.OnAnswered(calls);
        var responses = ResponseBundle.Split(answered.Response!, calls.Length);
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

    /// <returns>Null if the key has no proposer, so that the event is a late one.</returns>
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

    /// <summary>A locked key is idle, so no wake-up of its own would drop its value.</summary>
    private void SweepHeldValuesIfDue()
    {
        if (!_sweepAt.HasPassed(Node.Time))
        {
            return;
        }

        _sweepAt = Deadline.Never;
        foreach (var proposer in _proposers.All)
        {
            proposer.DropValueIfHeldTooLong();
            ScheduleSweepFor(proposer);
        }
    }

    private void ScheduleSweepFor(KeyProposer proposer)
    {
        if (proposer.State.Held is { HasValue: true } && _sweepAt == Deadline.Never && !_isStopping)
        {
            _sweepAt = Deadline.After(SweepInterval, Node.Time);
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

        ScheduleSweepFor(proposer);
        if (proposer.IsIdle)
        {
            _wakeTimesOfBusy.Remove(proposer);
            _proposers.OnIdle(proposer);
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
                SendMessage(lane);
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

    private void SendMessage(AcceptorLane lane)
    {
        var calls = lane.TakeMessage();
        var deadline = default(Deadline);
        var requests = new PeerRequest[calls.Length];
        for (var i = 0; i < calls.Length; i++)
        {
            requests[i] = calls[i].Request;
            deadline = deadline.Max(calls[i].Round.Context.Deadline);
        }

        var message = requests is [var only] ? only : new RequestBundle(ImmutableCollectionsMarshal.AsImmutableArray(requests))
        {
            SenderId = Node.SelfId,
            Ring = calls[0].Round.Context.View.RingStep,
        };
        _ = PostWhenAnsweredAsync(new(lane, calls), message, deadline);
    }

    private async Task PostWhenAnsweredAsync(SentMessage sent, PeerRequest message, Deadline deadline)
    {
        try
        {
            var view = sent.Calls[0].Round.Context.View;
            sent.Response = await _services.Acceptors.SendSharedAsync(view, sent.Lane.NodeId, message, deadline);
        }
        catch (Exception error)
        {
            sent.Response = ToFailure(error);
        }

        Post(sent);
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

    private sealed record SentMessage(AcceptorLane Lane, AcceptorCall[] Calls)
    {
        internal PeerResponse? Response { get; set; }
    }

    private sealed record RequestAnswered(AcceptorRound Round, string NodeId, PeerResponse Response);

    private sealed record Loaded(Key Key, LocalCopy? Local, Exception? Error);

    private sealed class TimerFired
    {
        internal static readonly TimerFired Instance = new();
    }
}
