using DaprDynamo.Contracts.Admin;
using DaprDynamo.Tool.Control;

namespace DaprDynamo.LocalCluster.Nodes;

/// <summary>
/// Polls for nodes that have left the cluster, then stops them and deletes their data. Polling also catches a leave that was requested
/// directly through a node's admin API.
/// </summary>
internal sealed class DepartedNodeMonitor(LocalNodeManager nodes)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan PollIntervalWhileLeaving = TimeSpan.FromMilliseconds(100);

    /// <summary>Polls until the token is cancelled.</summary>
    internal async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (true)
            {
                var reports = await nodes.ReadNodeReportsAsync(stopping);
                foreach (var report in reports.Where(report => CanBeStopped(report, reports)))
                {
                    await DeleteAsync(report.Node, stopping);
                }

                var isLeaving = reports.Any(
                    report => report.IsLeaveRequested || report.State is LocalNodeStates.Leaving or LocalNodeStates.Left);
                await Task.Delay(isLeaving ? PollIntervalWhileLeaving : PollInterval, stopping);
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // Stop polling, because the cluster is shutting down.
        }
    }

    /// <summary>
    /// Whether a departing node can be stopped. A node that has left must keep running until all other nodes have learned of its departure.
    /// </summary>
    private static bool CanBeStopped(NodeReport leaver, IReadOnlyList<NodeReport> all) => leaver.State switch
    {
        LocalNodeStates.Removed => leaver.IsLeaveRequested,
        LocalNodeStates.Left => leaver is { Node.HasBeenMemberSinceStart: true, Members.ChangeWaitsFor: null }
            && all.Where(report => report != leaver).All(report => report.FindMember(leaver.Node.Id) is { State: MemberState.Left }),
        _ => false,
    };

    private async Task DeleteAsync(LocalNode node, CancellationToken stopping)
    {
        try
        {
            await nodes.DeleteAsync(node, stopping);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            await Console.Error.WriteLineAsync($"{node.Id} has left, but its data could not be deleted: {failure.Message}");
        }
    }
}
