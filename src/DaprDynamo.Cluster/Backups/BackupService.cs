using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Paxos;
using DaprDynamo.Cluster.Peers;
using DaprDynamo.Cluster.Scheduling;
using DaprDynamo.Cluster.Watches;

namespace DaprDynamo.Cluster.Backups;

/// <summary>
/// Turns a scan into the state of one moment, without stored versions. The client takes a position, scans, and asks in rounds for the keys
/// that have changed since (<see cref="ChangeCollector"/>). The last round pauses writes:
/// <list type="number">
/// <item>Every member closes its <see cref="WriteGate"/>, and responds once its acceptor is at rest (<see cref="VoteMonitor"/>). When all
/// have responded, each write or transaction that has taken effect is committed, and is in a change log.</item>
/// <item>This node reads the logs to their ends, and then the changed keys.</item>
/// <item>It repeats step 1. If no member has voted for a change since its last response, the client has the state of that interval.
/// Otherwise a write was still in flight, and step 2 follows again.</item>
/// </list>
/// A pause begins and ends within one request, so nothing that the client does can prolong it. It proves nothing unless every member
/// responds, because one that seems down may still vote.
/// </summary>
public sealed class BackupService
{
    private readonly NodeContext _node;
    private readonly ReplicaClient _replicas;
    private readonly ChangeLogClient _logs;
    private readonly WriteGate _gate;
    private readonly PauseResponder _local;
    private long _lastPauseNumber;

    internal BackupService(NodeContext node, ReplicaClient replicas, ChangeLogClient logs, WriteGate gate, PauseResponder local)
    {
        _node = node;
        _replicas = replicas;
        _logs = logs;
        _gate = gate;
        _local = local;
    }

    /// <summary>Whether a backup is pausing writes on this node, and so probably on all members.</summary>
    public bool AreWritesPaused => _gate.Current is not null;

    /// <summary>Ends the pause in progress on all members, because requests would otherwise fail. The backup then tries again.</summary>
    public void EndPause()
    {
        if (_gate.Current is { } pause)
        {
            _ = SendToAllAsync(_node.Members.Current, new ResumeWrites(pause.Id), NewPauseDeadline());
        }
    }

    /// <summary>Runs one round.</summary>
    /// <param name="deadline">When to stop reading keys.</param>
    /// <exception cref="OperationCanceledException">The token was cancelled. Writes are then no longer paused.</exception>
    public async Task<BackupRound> RunRoundAsync(BackupRoundRequest request, Deadline deadline, CancellationToken cancellationToken)
    {
        var view = _node.Members.Current;
        if (FindObstacle(view, request.From) is { } known)
        {
            return BackupRound.Empty(request.From, known);
        }

        if (request.From is null)
        {
            return await ReadFirstPositionAsync(view, cancellationToken);
        }

        // The logs show whether all members respond, and whether a pause can be short.
        var collector = new ChangeCollector(_node, _replicas, _logs, view, request);
        var obstacle = await collector.ReadLogsAsync(cancellationToken);
        if (obstacle is not null || request is not { MayPause: true, UpTo: null } || !collector.IsBacklogSmall)
        {
            return collector.ToRound(obstacle ?? await collector.ReadKeysAsync(deadline));
        }

        if (!_gate.MayCloseFor(request.Client))
        {
            return collector.ToRound(await collector.ReadKeysAsync(deadline) ?? new("Writes have been paused too often recently."));
        }

        var number = Interlocked.Increment(ref _lastPauseNumber);
        var pause = new PauseWrites(new(_node.Clock.ProcessRunId, number), request.Prefix, view.RingDigest, request.Client);
        var startedAt = _node.Time.GetTimestamp();
        try
        {
            var round = await ReadInPauseAsync(view, pause, collector, deadline.Min(NewPauseDeadline()), cancellationToken);
            return round with { Pause = _node.Time.GetElapsedTime(startedAt) };
        }
        finally
        {
            await SendToAllAsync(view, new ResumeWrites(pause.Id), NewPauseDeadline());
        }
    }

    private static BackupObstacle? FindObstacle(ClusterView view, BackupPosition? from) => from switch
    {
        not null when from.RingDigest != view.RingDigest || !from.Logs.FeedPositionsByNode.Keys.SequenceEqual(view.MemberIds) =>
            new("The ring has changed during the backup.", IsPermanent: true),
        _ => view.Ring.IsChanging ? new("The ring is changing.") : null,
    };

    private Deadline NewPauseDeadline() => Deadline.After(WriteGate.MaxClosedTime, _node.Time);

    private async Task<BackupRound> ReadFirstPositionAsync(ClusterView view, CancellationToken cancellationToken)
    {
        var tails = await _logs.ReadTailsAsync(cancellationToken);
        return view.MemberIds.FirstOrDefault(nodeId => !tails.ContainsKey(nodeId)) is { } missingId
            ? BackupRound.Empty(position: null, new($"{missingId} does not respond."))
            : BackupRound.Empty(new(view.RingDigest, ChangePosition.Of(tails)), obstacle: null) with { IsCaughtUp = true };
    }

    private async Task<BackupRound> ReadInPauseAsync(
        ClusterView view, PauseWrites pause, ChangeCollector collector, Deadline deadline, CancellationToken cancellationToken)
    {
        PeerResponse[] previous = [];
        TimeReading readAt = default;
        while (!deadline.HasPassed(_node.Time))
        {
            var responses = await SendToAllAsync(view, pause, deadline);
            if (FindRefusal(view, responses) is { } refusal)
            {
                return collector.ToRound(refusal);
            }

            if (responses.SequenceEqual(previous))
            {
                // The latest possible time is no earlier than any time by which the scan or a proposer has judged an expiry.
                return readAt.IsKnown
                    ? collector.ToRound(obstacle: null) with { ConsistentAtMs = readAt.LatestMs }
                    : collector.ToRound(new("The cluster time is unknown."));
            }

            var obstacle = await collector.ReadLogsAsync(cancellationToken) ?? await collector.ReadKeysAsync(deadline);
            if (obstacle is not null || !collector.IsCaughtUp)
            {
                return collector.ToRound(obstacle ?? new("Too much changed while writes were paused."));
            }

            previous = responses;
            readAt = _node.ClusterTime.Read();
        }

        return collector.ToRound(new("The pause of the writes was too short."));
    }

    private static BackupObstacle? FindRefusal(ClusterView view, PeerResponse[] responses) => view.MemberIds
        .Zip(responses, static (nodeId, response) => response switch
        {
            WritesPaused => null,
            PeerFailure { Kind: PeerFailureKind.Refused } refusal => new BackupObstacle(refusal.Detail),
            _ => new BackupObstacle($"{nodeId} did not pause its writes in time."),
        })
        .FirstOrDefault(static obstacle => obstacle is not null);

    private Task<PeerResponse[]> SendToAllAsync(ClusterView view, PeerRequest request, Deadline deadline) =>
        Task.WhenAll(view.MemberIds.Select(nodeId => request switch
        {
            PauseWrites pause when nodeId == _node.SelfId => _local.PauseAsync(pause),
            ResumeWrites resume when nodeId == _node.SelfId => Task.FromResult(_local.Resume(resume)),
            _ => _replicas.RequestAsync(view, nodeId, request, deadline, CancellationToken.None),
        }));
}
