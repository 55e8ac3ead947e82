using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Changes;

/// <summary>Starts membership changes through the nodes' admin API, and polls until each change is complete.</summary>
/// <param name="cluster">The clients for the node that the user selected.</param>
/// <param name="show">Displays a line of progress.</param>
internal sealed class MembershipChanger(ClusterClients cluster, Action<string> show)
{
    private const string RebalanceQuery = "rebalance=true";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(300);

    // How long to keep polling for a membership change's progress while no node responds. It is long enough for a node to restart.
    private static readonly TimeSpan UnresponsiveTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Waits until a node that the operator starts separately is a full member.</summary>
    /// <returns>The member list that shows it.</returns>
    internal Task<MembersResponse> JoinAsync(string nodeId, CancellationToken cancellationToken) => PollUntilCompleteAsync(
        cluster.Nodes,
        members => FindMember(members, nodeId) switch
        {
            { State: MemberState.Ready, Phase: ChangePhase.None } => null,
            null or { State: MemberState.Left } => $"Waiting for {nodeId} to start.",
            _ => DescribeProgress($"{nodeId} is joining", members, leaderId: nodeId),
        },
        cancellationToken);

    /// <summary>Asks a member to transfer its partitions and leave, and waits until it has left.</summary>
    /// <exception cref="ToolException">There is no such member, it cannot be reached, or the leave was cancelled.</exception>
    internal async Task LeaveAsync(string nodeId, bool isForced, CancellationToken cancellationToken)
    {
        var leaver = await SendToMemberAsync(
            nodeId, address => cluster.Admin.LeaveAsync(address, isForced, cancellationToken), cancellationToken);

        // Wait until the member has left. Ask the leaving node before any other, because it reports the state Left only after the other
        // members know that it has left.
        await PollUntilCompleteAsync(
            [leaver, .. cluster.Nodes],
            members => FindMember(members, nodeId) switch
            {
                null or { State: MemberState.Left } => null,
                { State: MemberState.Ready, IsLeaveRequested: false } => throw CreateCancelledLeaveError(nodeId),
                _ => DescribeProgress($"{nodeId} is leaving", members),
            },
            cancellationToken);
    }

    /// <summary>Cancels a member's leave.</summary>
    /// <exception cref="ToolException">There is no such member, or it cannot be reached.</exception>
    internal Task CancelLeaveAsync(string nodeId, CancellationToken cancellationToken) =>
        SendToMemberAsync(nodeId, leaver => cluster.Admin.CancelLeaveAsync(leaver, cancellationToken), cancellationToken);

    /// <summary>A waiting command must fail, because the next step of its script erases the node.</summary>
    internal static ToolException CreateCancelledLeaveError(string nodeId) =>
        new($"{nodeId} remains a member: it is the last one, its leave was cancelled, or it restarted while the leave was waiting.");

    /// <summary>Finds out what a removal would cost, without changing anything.</summary>
    /// <returns>The writes at risk, and a warning if the data will not fit on the remaining members.</returns>
    /// <exception cref="ToolException">There is no such member.</exception>
    internal async Task<(RemovalRisk Risk, string? SpaceWarning)> AssessRemovalAsync(string nodeId, CancellationToken cancellationToken)
    {
        var members = await cluster.Admin.ReadMembersAsync(cluster.Node, cancellationToken);
        var member = GetMemberOrThrow(members, nodeId);
        var risk = RemovalRisk.Of(members, await cluster.Admin.ReadRingAsync(cluster.Node, key: null, cancellationToken), member.NodeId);
        return (risk, await FindSpaceWarningAsync(nodeId, cancellationToken));
    }

    /// <returns>Null unless the data is known not to fit without the member and all others that do not respond.</returns>
    internal async Task<string?> FindSpaceWarningAsync(string nodeId, CancellationToken cancellationToken)
    {
        try
        {
            var plan = await cluster.Admin.ReadPlanAsync(cluster.Node, $"remove={Uri.EscapeDataString(nodeId)}", cancellationToken);
            return plan.SpaceWarning;
        }
        catch (DaprDynamoException)
        {
            // There is no plan during a ring change, which the removal may have to end. It would only warn, so continue without it.
            return null;
        }
    }

    /// <summary>Removes a dead member from the ring, and waits until the removal is complete.</summary>
    /// <param name="nodeId">The ID of the member to remove.</param>
    /// <param name="isForced">Whether to remove the member even if it still responds or holds the only copy of some data.</param>
    /// <param name="cancellationToken">Cancels the wait. The cluster continues the removal.</param>
    /// <exception cref="ToolException">There is no such member, or no other member can perform the removal.</exception>
    internal async Task RemoveAsync(string nodeId, bool isForced, CancellationToken cancellationToken)
    {
        var known = await cluster.Admin.ReadMembersAsync(cluster.Node, cancellationToken);
        var coordinator = GetMemberOrThrow(known, nodeId).IsSelf ? FindOtherMember(known, nodeId) : cluster.Node;
        await cluster.Admin.RemoveAsync(coordinator, nodeId, isForced, cancellationToken);
        await WaitUntilRemovedAsync(coordinator, nodeId, cancellationToken);
    }

    /// <summary>Waits until a removal that has started is complete.</summary>
    internal Task WaitUntilRemovedAsync(NodeAddress coordinator, string nodeId, CancellationToken cancellationToken) =>
        PollUntilCompleteAsync(
            [coordinator],
            members => HasLeft(members, nodeId) ? null : DescribeProgress($"{nodeId} is being removed", members),
            cancellationToken);

    /// <summary>Starts a rebalance, and waits until all its steps are complete.</summary>
    /// <returns>The state of the zones afterwards; null if the node reports none.</returns>
    internal async Task<ZonesResponse?> RebalanceAsync(bool isForced, CancellationToken cancellationToken)
    {
        await cluster.Admin.RebalanceAsync(cluster.Node, isForced, cancellationToken);
        while (true)
        {
            await PollUntilCompleteAsync(
                [cluster.Node],
                members => members.Members.All(member => member.Phase == ChangePhase.None)
                    ? null
                    : DescribeProgress("Rebalancing", members),
                cancellationToken);
            var plan = await TryReadRebalancePlanAsync(cancellationToken);
            if (plan is { MovedReplicas: 0, ZoneChanges: 0 })
            {
                return plan.ZonesAfter;
            }

            await Task.Delay(PollInterval, cancellationToken);
        }
    }

    /// <summary>Sends a request that only the member itself can execute.</summary>
    /// <returns>The member's address.</returns>
    private async Task<NodeAddress> SendToMemberAsync(string nodeId, Func<NodeAddress, Task> send, CancellationToken cancellationToken)
    {
        var known = await cluster.Admin.ReadMembersAsync(cluster.Node, cancellationToken);
        var member = GetMemberOrThrow(known, nodeId);
        var address = cluster.RouteTo(member, known);
        var isNamed = cluster.Nodes.Contains(address);
        try
        {
            await send(address);
            return address;
        }
        catch (DaprDynamoUnavailableException failure) when (!isNamed && failure.Outcome == OperationOutcome.NotApplied)
        {
            throw new ToolException(
                $"{cluster.DescribeUnreachable(member, address, failure)} If the node is dead, use 'remove' instead.",
                ExitCodes.Unavailable);
        }
    }

    private static MemberResponse GetMemberOrThrow(MembersResponse members, string nodeId)
    {
        var present = members.Members.Where(member => member.State != MemberState.Left).ToList();
        return present.Find(member => member.NodeId == nodeId) ?? throw new ToolException(
            $"Unknown node {nodeId}. Members: {string.Join(", ", present.Select(member => member.NodeId))}.", ExitCodes.NotFound);
    }

    private static MemberResponse? FindMember(MembersResponse members, string nodeId) =>
        members.Members.FirstOrDefault(member => member.NodeId == nodeId);

    private static bool HasLeft(MembersResponse members, string nodeId) =>
        FindMember(members, nodeId) is null or { State: MemberState.Left };

    private static string DescribeProgress(string description, MembersResponse members, string leaderId = "")
    {
        var waitsFor = FindMember(members, leaderId)?.ChangeWaitsFor ?? members.ChangeWaitsFor;
        return TransferProgress.Describe(description, waitsFor, members.Members.Select(member => member.Transfer));
    }

    /// <summary>
    /// Returns another healthy member to receive the removal request. This is needed if the tool is connected to the node to remove,
    /// because a node cannot remove itself.
    /// </summary>
    private NodeAddress FindOtherMember(MembersResponse members, string nodeId)
    {
        var other = members.Members.FirstOrDefault(member => member is { IsSelf: false, State: MemberState.Ready, Health: MemberHealth.Up })
            ?? throw new ToolException($"Cannot remove {nodeId}: no other member is ready and responding.");
        return cluster.RouteTo(other, members);
    }

    /// <summary>
    /// Reads what is left of a rebalance. The member list cannot show this: between two steps, it looks as if the rebalance were complete.
    /// </summary>
    /// <returns>Null while a step is running, because the node then rejects the request.</returns>
    private async Task<PlanResponse?> TryReadRebalancePlanAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await cluster.Admin.ReadPlanAsync(cluster.Node, RebalanceQuery, cancellationToken);
        }
        catch (DaprDynamoRequestException)
        {
            return null;
        }
        catch (DaprDynamoException failure)
        {
            // Exit with the code for an unknown outcome: the rebalance has already started, and only the check of its progress failed.
            throw new ToolException($"{failure.Message} Run 'members' to check the progress of the rebalance.", ExitCodes.OutcomeUnknown);
        }
    }

    /// <summary>Polls the member list until a change is complete.</summary>
    /// <param name="nodes">The nodes to poll. Each is used only if the nodes before it do not respond.</param>
    /// <param name="describe">Derives a line of progress from a member list; null if the change is complete.</param>
    /// <returns>The member list that shows the completed change.</returns>
    private async Task<MembersResponse> PollUntilCompleteAsync(
        IReadOnlyList<NodeAddress> nodes, Func<MembersResponse, string?> describe, CancellationToken cancellationToken)
    {
        var lastResponseAt = TimeProvider.System.GetTimestamp();
        while (true)
        {
            if (await TryReadMembersAsync(nodes, cancellationToken) is { } members)
            {
                if (describe(members) is not { } progress)
                {
                    return members;
                }

                show(progress);
                lastResponseAt = TimeProvider.System.GetTimestamp();
            }
            else if (TimeProvider.System.GetElapsedTime(lastResponseAt) > UnresponsiveTimeout)
            {
                throw new ToolException(
                    $"{nodes[0].Name} stopped responding. Run 'members' to check the progress of the change.", ExitCodes.OutcomeUnknown);
            }

            await Task.Delay(PollInterval, cancellationToken);
        }
    }

    private async Task<MembersResponse?> TryReadMembersAsync(IReadOnlyList<NodeAddress> nodes, CancellationToken cancellationToken)
    {
        foreach (var node in nodes)
        {
            try
            {
                return await cluster.Admin.ReadMembersAsync(node, cancellationToken);
            }
            catch (Exception failure) when (failure is DaprDynamoUnavailableException or DaprDynamoOverloadedException)
            {
                // This node did not return the member list, so try the next one.
            }
        }

        return null;
    }
}
