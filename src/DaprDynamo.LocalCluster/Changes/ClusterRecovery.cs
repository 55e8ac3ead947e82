using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.LocalCluster.Clients;
using DaprDynamo.LocalCluster.Output;

namespace DaprDynamo.LocalCluster.Changes;

/// <summary>
/// Restores service after the loss of a majority, by removing the lost members by force, one at a time. All progress is in the cluster's
/// member records, so a later run can continue an interrupted one.
/// </summary>
internal sealed class ClusterRecovery(ClusterClients cluster)
{
    /// <summary>How often a step is retried while no member copies data. Copying may take any time.</summary>
    private const int MaxIdleRetries = 120;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>Plans the recovery without changing anything.</summary>
    /// <exception cref="ToolException">A recovery is impossible or unnecessary, or a supposedly lost member is running.</exception>
    internal async Task<RecoveryPlan> PlanAsync(CancellationToken cancellationToken)
    {
        var members = await cluster.Admin.ReadMembersAsync(cluster.Node, cancellationToken);
        var ring = await cluster.Admin.ReadRingAsync(cluster.Node, key: null, cancellationToken);
        var plan = RecoveryPlan.Create(members, ring);
        await RequireStoppedAsync(FindRemaining(plan, members), members, cancellationToken);
        return plan;
    }

    /// <summary>Removes the plan's lost members, and waits until the survivors are ready.</summary>
    /// <exception cref="ToolException">A lost member has returned, or the recovery makes no progress.</exception>
    internal async Task ExecuteAsync(RecoveryPlan plan, Action<string> show, CancellationToken cancellationToken)
    {
        var idleRetries = 0;
        while (true)
        {
            var members = await cluster.Admin.ReadMembersAsync(cluster.Node, cancellationToken);
            var remaining = FindRemaining(plan, members);
            await RequireStoppedAsync(remaining, members, cancellationToken);
            var waitsFor = remaining is [var next, ..]
                ? await TryRemoveAsync(next, show, cancellationToken)
                : DescribeUnreadySurvivor(plan, members);
            if (waitsFor is not null)
            {
                var transfers = members.Members.Select(member => member.Transfer).ToList();
                idleRetries = transfers.Exists(transfer => transfer?.PartitionsDone < transfer?.PartitionsTotal) ? 0 : idleRetries + 1;
                if (idleRetries > MaxIdleRetries)
                {
                    throw new ToolException($"The recovery is unfinished. {waitsFor}", ExitCodes.OutcomeUnknown);
                }

                show(TransferProgress.Describe("Recovering", waitsFor, transfers));
                await Task.Delay(RetryDelay, cancellationToken);
            }
            else if (remaining.Count == 0)
            {
                return;
            }
        }
    }

    /// <summary>Returns the members that are still to be removed. One with a ring change comes first, as it blocks the others.</summary>
    private static List<MemberResponse> FindRemaining(RecoveryPlan plan, MembersResponse members) =>
    [
        .. members.Members.Where(member => plan.Lost.Contains(member.NodeId) && member.State != MemberState.Left)
            .OrderBy(member => member.Phase == ChangePhase.None),
    ];

    private static string? DescribeUnreadySurvivor(RecoveryPlan plan, MembersResponse members) => members.Members
        .Where(member => plan.Survivors.Contains(member.NodeId) && member.State == MemberState.Ready && !RecoveryPlan.IsServing(member))
        .Select(member => $"{member.NodeId} is not ready yet. {(member.IsSelf ? members.NotReadyReason : null)}".TrimEnd())
        .FirstOrDefault();

    /// <returns>Why the removal cannot start yet; null once the member is removed.</returns>
    private async Task<string?> TryRemoveAsync(MemberResponse member, Action<string> show, CancellationToken cancellationToken)
    {
        try
        {
            await cluster.Admin.RemoveAsync(cluster.Node, member.NodeId, force: true, cancellationToken);
        }
        catch (DaprDynamoException rejection) when (rejection.Status is HttpStatusCode.Conflict or HttpStatusCode.NotFound)
        {
            // A waiting node may have begun to join or has replaced the member, or a survivor has yet to learn of the previous removal.
            if (!member.IsRemoved)
            {
                return rejection.Message;
            }
        }

        await new MembershipChanger(cluster, show).WaitUntilRemovedAsync(cluster.Node, member.NodeId, cancellationToken);
        return null;
    }

    /// <summary>
    /// Checks that the members respond neither to the selected node nor to the tool. A node on the smaller side of a network partition
    /// sees the working majority as lost.
    /// </summary>
    private Task RequireStoppedAsync(List<MemberResponse> lost, MembersResponse members, CancellationToken cancellationToken) =>
        Task.WhenAll(lost.Where(member => !member.IsRemoved).Select(async member =>
        {
            var isRunning = !RecoveryPlan.IsLost(member) || await RespondsAsync(member, members, cancellationToken);
            if (isRunning)
            {
                throw new ToolException(
                    $"{member.NodeId} is running at {member.Address}, so it was not removed. "
                    + "If 'members' shows it as not responding, repair the network between the nodes, or stop that node.");
            }
        }));

    private async Task<bool> RespondsAsync(MemberResponse member, MembersResponse members, CancellationToken cancellationToken)
    {
        try
        {
            var theirs = await cluster.Admin.ReadMembersAsync(cluster.AddressOf(member, members), cancellationToken);
            return theirs.Members.Any(other => other.IsSelf && other.NodeId == member.NodeId);
        }
        catch (Exception failure) when (failure is DaprDynamoException or ToolException)
        {
            // The member is not at that address, or it advertises only a Dapr app ID, which the tool cannot contact.
            return false;
        }
    }
}
