using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Portal.Polling;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Keeps <see cref="ClusterSnapshot.Safety"/> up to date. It asks each reachable node for its safe-to-stop verdict periodically, and again
/// whenever the <see cref="SafetyConditions"/> change. Every failure yields an unknown verdict, so that an earlier "safe" never remains.
/// </summary>
internal sealed class SafetyPoller(LiveCluster cluster, DaprDynamoAdminClient api) : IPollSource
{
    /// <summary>How often a node is asked while the conditions are unchanged. Each check sends one heartbeat to every member.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    public IEnumerable<PollJob> ListJobs()
    {
        var snapshot = cluster.Current;
        var conditions = SafetyConditions.Of(snapshot);
        return snapshot.Nodes.Values.Where(node => node.Feed == FeedState.Live).Select(node => CreateJob(node, conditions));
    }

    private static NodeSafety CreateUnknown(string conditions, string reason) =>
        new(conditions, new SafetyResponse { Verdict = SafetyVerdict.Unknown, PartitionsAtRisk = [], Reasons = [reason] });

    private PollJob CreateJob(NodeSnapshot node, string conditions)
    {
        var nodeId = node.Address.Name;
        return new($"check whether {nodeId} can be stopped", CheckAsync)
        {
            Inputs = conditions,
            OnFailure = () => Store(nodeId, CreateUnknown(conditions, $"The portal failed to check {nodeId}. See the portal's log.")),
        };

        async Task<TimeSpan> CheckAsync(CancellationToken cancellationToken)
        {
            Store(nodeId, await ReadVerdictAsync(node, conditions, cancellationToken));
            return CheckInterval;
        }
    }

    private async Task<NodeSafety> ReadVerdictAsync(NodeSnapshot node, string conditions, CancellationToken cancellationToken)
    {
        try
        {
            return new(conditions, await api.CheckStopOnlyAsync(node.Address, cancellationToken));
        }
        catch (DaprDynamoException failure)
        {
            return CreateUnknown(conditions, failure.Message);
        }
    }

    /// <summary>Stores a verdict, and discards those of former members. An unchanged verdict is not a change for the history.</summary>
    private void Store(string nodeId, NodeSafety result) => cluster.Update(snapshot =>
    {
        var isUnchanged = snapshot.Safety.GetValueOrDefault(nodeId)?.HasSameContentAs(result) == true;
        var safety = isUnchanged ? snapshot.Safety : snapshot.Safety.SetItem(nodeId, result);
        return snapshot with { Safety = safety.RemoveRange(safety.Keys.Except(snapshot.Nodes.Keys, StringComparer.Ordinal)) };
    });
}
