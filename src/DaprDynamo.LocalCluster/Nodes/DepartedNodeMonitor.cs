using DaprDynamo.Contracts.Admin;
using DaprDynamo.Tool.Control;

namespace DaprDynamo.LocalCluster.Nodes;

/// <summary>
/// Polls for nodes that have left the cluster or were removed, and takes them out of the local cluster. Polling also catches a change that
/// was requested directly through a node's admin API.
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

                foreach (var entry in ListRemoved(reports))
                {
                    await ForgetAsync(entry, stopping);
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
    private static bool CanBeStopped(NodeReport leaver, IReadOnlyList<NodeReport> all) =>
        leaver is { State: LocalNodeStates.Left, Node.HasBeenMemberSinceStart: true, Members.ChangeWaitsFor: null }
        && all.Where(report => report != leaver).All(report => report.FindMember(leaver.Node.Id) is { State: MemberState.Left });

    /// <summary>
    /// Lists the nodes whose removal all running members report. A running node stays until the removal is complete, because the others may
    /// copy from it. So does a new node that still sees the removal of an earlier one with its ID.
    /// </summary>
    private List<NodeEntry> ListRemoved(IReadOnlyList<NodeReport> reports)
    {
        var members = reports.Where(report => report.State is LocalNodeStates.Ready or LocalNodeStates.Leaving).ToList();
        var running = reports.Select(report => report.Node)
            .Where(node => node.HasBeenMemberSinceStart || !node.HasStartedEmpty)
            .Where(node => AllReport(node.Id, member => member is { IsRemoved: true, State: MemberState.Left }));
        var stopped = nodes.Stopped.Where(entry => AllReport(entry.Id, member => member is { IsRemoved: true }));
        return [.. running.Select(node => node.Entry), .. stopped];

        bool AllReport(string nodeId, Func<MemberResponse?, bool> isRemoved) =>
            members.FindAll(report => report.Node.Id != nodeId) is { Count: > 0 } others
            && others.TrueForAll(report => isRemoved(report.FindMember(nodeId)));
    }

    private async Task ForgetAsync(NodeEntry entry, CancellationToken stopping)
    {
        try
        {
            var keptIn = await nodes.ForgetRemovedAsync(entry, stopping);
            Console.WriteLine($"{entry.Id} was removed.{(keptIn is null ? "" : $" Its data is in {keptIn}, which you can delete.")}");
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            await Console.Error.WriteLineAsync($"{entry.Id} was removed, but its data could not be moved: {failure.Message}", stopping);
        }
    }

    private async Task DeleteAsync(LocalNode node, CancellationToken stopping)
    {
        try
        {
            await nodes.DeleteAsync(node, stopping);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            await Console.Error.WriteLineAsync($"{node.Id} has left, but its data could not be deleted: {failure.Message}", stopping);
        }
    }
}
