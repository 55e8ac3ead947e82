using DaprDynamo.Cluster.Membership;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.Cluster.Scheduling;

namespace DaprDynamo.Cluster.Peers;

/// <summary>
/// Carries the hosts' reports between members, so that any one node can judge the whole cluster: a small bulletin in every heartbeat
/// response, and the list of problems on request. Thread-safe.
/// </summary>
public sealed class ReportExchange
{
    private static readonly TimeSpan ProblemsTimeout = TimeSpan.FromSeconds(3);

    private readonly NodeContext _node;
    private readonly ReplicaClient _replicas;
    private readonly FailureDetector _detector;
    private readonly PeerStatusTable _statuses;
    private volatile INodeReporter? _reporter;

    internal ReportExchange(NodeContext node, ReplicaClient replicas, FailureDetector detector, PeerStatusTable statuses) =>
        (_node, _replicas, _detector, _statuses) = (node, replicas, detector, statuses);

    /// <summary>The source of this node's reports; null while the host starts or stops.</summary>
    public INodeReporter? Reporter { get => _reporter; set => _reporter = value; }

    internal bool IsAnyMemberLowOnSpace =>
        ListBulletinsOfPeers().Append(Reporter?.ReadBulletin()).Any(static bulletin => bulletin is { IsLowOnSpace: true });

    /// <summary>Returns the latest bulletins of the peers that respond.</summary>
    public IEnumerable<NodeBulletin> ListBulletinsOfPeers() =>
        _node.Members.Current.MemberIds.Where(nodeId => nodeId != _node.SelfId).Select(FindBulletinOf).OfType<NodeBulletin>();

    /// <summary>Returns the latest bulletin of this node or a peer; null if there is none, or the peer does not respond.</summary>
    public NodeBulletin? FindBulletinOf(string nodeId)
    {
        if (nodeId == _node.SelfId)
        {
            return Reporter?.ReadBulletin();
        }

        return _detector.IsSuspect(nodeId) ? null : _statuses.LatestOf(nodeId)?.Bulletin;
    }

    /// <summary>Returns the space that a member last reported; null if it has reported none, or does not respond.</summary>
    public StoreSpace? FindSpaceOf(string nodeId) => FindBulletinOf(nodeId)?.Space;

    /// <summary>Asks every peer for the result of <see cref="INodeReporter.EncodeProblemsAsync"/>.</summary>
    /// <returns>The lists by node ID, without the peers that have not responded in time.</returns>
    public async Task<Dictionary<string, ReadOnlyMemory<byte>>> ReadProblemsOfPeersAsync(CancellationToken cancellationToken)
    {
        var view = _node.Members.Current;
        var deadline = Deadline.After(ProblemsTimeout, _node.Time);
        var peerIds = view.MemberIds.Remove(_node.SelfId);
        var responses = await Task.WhenAll(
            peerIds.Select(nodeId => _replicas.RequestUntilSuspectAsync(view, nodeId, new ReadProblems(), deadline, cancellationToken)));
        return peerIds.Zip(responses).Where(static pair => pair.Second is ProblemsRead)
            .ToDictionary(static pair => pair.First, static pair => ((ProblemsRead)pair.Second).Problems, StringComparer.Ordinal);
    }

    /// <summary>Responds to <see cref="ReadProblems"/>.</summary>
    internal async Task<PeerResponse> ReadOwnProblemsAsync() => Reporter is { } reporter
        ? new ProblemsRead(await reporter.EncodeProblemsAsync())
        : new PeerFailure(PeerFailureKind.Refused, $"{_node.SelfId} is starting or stopping.");
}
