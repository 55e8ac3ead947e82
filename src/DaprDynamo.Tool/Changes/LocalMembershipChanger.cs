using DaprDynamo.Tool.Control;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Changes;

/// <summary>Adds and removes nodes of the local cluster through the control API of the process that runs it.</summary>
internal sealed class LocalMembershipChanger(ControlClient cluster, Action<string> show)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Adds a node, and waits until it is a full member.</summary>
    /// <returns>The added node.</returns>
    /// <exception cref="ToolException">The node could not be started, or stopped while it was joining.</exception>
    internal async Task<LocalNodeResponse> JoinAsync(string? zone, CancellationToken cancellationToken)
    {
        var added = await cluster.AddNodeAsync(zone, cancellationToken);
        while (true)
        {
            var nodes = await cluster.ListNodesAsync(cancellationToken);
            var joining = nodes.Find(node => node.Id == added.Id) ?? throw new ToolException($"{added.Id} stopped before it was ready.");
            if (joining.IsReady)
            {
                return added;
            }

            await ShowProgressAndDelayAsync($"{added.Id} is joining", joining, nodes, cancellationToken);
        }
    }

    /// <summary>Asks a node to leave, and waits until the local cluster has stopped it.</summary>
    /// <exception cref="ToolException">The cluster rejected the request or cannot be reached, or the leave was cancelled.</exception>
    internal async Task LeaveAsync(string id, bool isForced, CancellationToken cancellationToken)
    {
        await cluster.LeaveAsync(id, isForced, cancellationToken);
        while (true)
        {
            var nodes = await cluster.ListNodesAsync(cancellationToken);
            if (nodes.Find(node => node.Id == id) is not { } leaving)
            {
                return;
            }

            if (leaving is { State: LocalNodeStates.Ready, IsLeaveRequested: false })
            {
                throw MembershipChanger.CreateCancelledLeaveError(id);
            }

            await ShowProgressAndDelayAsync($"{id} is leaving", leaving, nodes, cancellationToken);
        }
    }

    private async Task ShowProgressAndDelayAsync(
        string what, LocalNodeResponse node, List<LocalNodeResponse> nodes, CancellationToken cancellationToken)
    {
        show(TransferProgress.Describe(what, node.WaitsFor, nodes.Select(each => each.Transfer)));
        await Task.Delay(PollInterval, cancellationToken);
    }
}
