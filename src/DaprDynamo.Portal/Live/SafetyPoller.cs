using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Live;

/// <summary>
/// Keeps <see cref="ClusterSnapshot.Safety"/> up to date. It asks each reachable node for its safe-to-stop verdict periodically, and again
/// whenever the <see cref="SafetyConditions"/> change. The nodes are asked independently, so one that hangs does not delay the others.
/// </summary>
internal sealed class SafetyPoller(LiveCluster cluster, DaprDynamoAdminClient api, TimeProvider time, ILogger<SafetyPoller> logger)
    : BackgroundService
{
    /// <summary>How often a node is asked while the conditions are unchanged. Each check sends one heartbeat to every member.</summary>
    internal static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan ScheduleInterval = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<string, Check> _latestChecks = new(StringComparer.Ordinal);

    /// <summary>Starts the checks that are due, and discards the results of former members. It must not be called concurrently.</summary>
    /// <returns>A task that completes when no check is in flight.</returns>
    internal Task StartDueChecks(CancellationToken cancellationToken)
    {
        var snapshot = cluster.Current;
        var conditions = SafetyConditions.Of(snapshot);
        foreach (var node in snapshot.ReachableNodes.Where(node => IsDue(node.Name, conditions)))
        {
            var session = NodeSession.Of(snapshot.Nodes[node.Name]);
            var earlier = _latestChecks.GetValueOrDefault(node.Name) is { } latest && latest.Session == session ? latest.Completion : null;
            var completion = CheckAsync(node, conditions, earlier, cancellationToken);
            _latestChecks[node.Name] = new(conditions, session, time.GetTimestamp(), completion);
        }

        foreach (var (nodeId, check) in _latestChecks)
        {
            if (check.Completion.IsCompleted && !snapshot.Nodes.ContainsKey(nodeId))
            {
                _latestChecks.Remove(nodeId);
                cluster.Update(current => current with { Safety = current.Safety.Remove(nodeId) });
            }
        }

        return WaitForChecksAsync();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            while (true)
            {
                _ = StartDueChecks(stoppingToken);
                await Task.Delay(ScheduleInterval, time, stoppingToken);
            }
        }
        finally
        {
            await WaitForChecksAsync();
        }
    }

    private static NodeSafety CreateUnknown(string conditions, string reason) =>
        new(conditions, new SafetyResponse { Verdict = SafetyVerdict.Unknown, PartitionsAtRisk = [], Reasons = [reason] });

    private async Task WaitForChecksAsync() => await Task.WhenAll(_latestChecks.Values.Select(check => check.Completion));

    private bool IsDue(string nodeId, string conditions) => _latestChecks.GetValueOrDefault(nodeId) is not { } latest
        || (latest.Completion.IsCompleted && (latest.Conditions != conditions || time.GetElapsedTime(latest.StartedAt) >= CheckInterval));

    /// <summary>Updates a node's verdict. The node is not asked if it has responded with 404 in its current session.</summary>
    private async Task<NodeSafety> CheckAsync(
        NodeAddress node, string conditions, Task<NodeSafety>? earlierInSession, CancellationToken cancellationToken)
    {
        var earlier = earlierInSession is null ? null : await earlierInSession;
        var result = earlier is { IsUnsupported: true }
            ? earlier with { Conditions = conditions }
            : await ReadVerdictAsync(node, conditions, cancellationToken);

        // Keep the snapshot if the result is unchanged, so that an idle cluster renders nothing.
        cluster.Update(snapshot => snapshot.Safety.GetValueOrDefault(node.Name)?.HasSameContentAs(result) == true
            ? snapshot
            : snapshot with { Safety = snapshot.Safety.SetItem(node.Name, result) });
        return result;
    }

    /// <summary>Asks a node for its verdict. Every failure yields an unknown verdict, so that an earlier "safe" never remains.</summary>
    private async Task<NodeSafety> ReadVerdictAsync(NodeAddress node, string conditions, CancellationToken cancellationToken)
    {
        try
        {
            return new(conditions, await api.CheckStopOnlyAsync(node, cancellationToken));
        }
        catch (DaprDynamoException failure) when (failure.Status == HttpStatusCode.NotFound)
        {
            return CreateUnknown(conditions, $"{node.Name} runs a release before 0.3.0.") with { IsUnsupported = true };
        }
        catch (DaprDynamoException failure)
        {
            return CreateUnknown(conditions, failure.Message);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return CreateUnknown(conditions, "The portal was shutting down.");
        }
#pragma warning disable CA1031 // Logged, shown and retried.
        catch (Exception failure)
        {
            logger.LogError(failure, "Failed to check whether {NodeId} can be stopped; retrying", node.Name);
            return CreateUnknown(conditions, $"The portal failed to check {node.Name}. See the portal's log.");
        }
#pragma warning restore CA1031
    }

    private sealed record Check(string Conditions, NodeSession Session, long StartedAt, Task<NodeSafety> Completion);
}
