using System.Globalization;
using DaprDynamo.Core.Ring;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace DaprDynamo.Node.Hosting;

/// <summary>
/// Fails on the minority side of a network partition, where a node stays ready for quorum requests but fails linearizable ones and serves
/// old values. It runs only for <c>/healthz/ready?majority=true</c>, because clients that are cut off with the node can use no other.
/// </summary>
internal sealed class MajorityHealthCheck(RunningNode running) : IHealthCheck
{
    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(running.IsRunning ? Check() : HealthCheckResult.Unhealthy("The node is starting."));

    private HealthCheckResult Check()
    {
        var view = running.Membership.Current;
        var unreachableIds = view.MemberIds.Where(nodeId => !running.Node.Admin.IsReachable(nodeId)).ToList();
        var reach = MajorityReach.Of(view.ReadPlacement, nodeId => !unreachableIds.Contains(nodeId));
        var description = string.Create(
            CultureInfo.InvariantCulture,
            $"The node reaches a majority of the replicas of {reach.ReachedPartitionCount} of {reach.PartitionCount} partitions.");
        var cause = unreachableIds.Count == 0 ? "" : $" It cannot reach {string.Join(", ", unreachableIds)}.";
        return new(reach.IsMajoritySide ? HealthStatus.Healthy : HealthStatus.Unhealthy, description + cause);
    }
}
