using System.Collections.Immutable;
using DaprDynamo.Core.Ring;

namespace DaprDynamo.Cluster.Paxos;

/// <summary>
/// The acceptors on which a round's request has failed, as opposed to being rejected. It may outlive its batch, which the round must not:
/// the round's responses hold values, and only a running operation has memory reserved for them.
/// </summary>
internal sealed class RoundFailures(string selfId, ImmutableArray<ImmutableArray<string>> replicaSets)
{
    private readonly List<string> _nodeIds = [];

    /// <summary>Whether the request has failed on this node, or on too many others for a majority, so that no ballot would help.</summary>
    internal bool RuleOutEveryBallot => _nodeIds.Contains(selfId)
        || !Majority.IsReachedBy(replicaSets, _nodeIds, static (failedIds, nodeId) => !failedIds.Contains(nodeId), quorumSize: 1);

    internal void Add(string nodeId) => _nodeIds.Add(nodeId);
}
