using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Changes;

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
    /// <returns>The plan, and a warning for each lost member that may still be running.</returns>
    /// <exception cref="ToolException">A recovery is impossible or unnecessary, or a supposedly lost member is running.</exception>
    internal async Task<(RecoveryPlan Plan, List<string> Warnings)> PlanAsync(CancellationToken cancellationToken)
    {
        var members = await cluster.Admin.ReadMembersAsync(cluster.Node, cancellationToken);
        var ring = await cluster.Admin.ReadRingAsync(cluster.Node, key: null, cancellationToken);
        var plan = RecoveryPlan.Create(members, ring);
        var warnings = await RequireStoppedAsync(FindRemaining(plan, members), members, cancellationToken);
        return (plan, warnings);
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
        .Where(member => plan.Survivors.Contains(member.NodeId) && member.State == MemberState.Ready)
        .Where(member => member is not { Health: MemberHealth.Up, IsReady: not false, IncompleteCopies: null })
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
    /// <returns>A warning for each member that the tool could not check.</returns>
    private async Task<List<string>> RequireStoppedAsync(
        List<MemberResponse> lost, MembersResponse members, CancellationToken cancellationToken)
    {
        var probes = lost.Where(member => !member.IsRemoved).Select(member => ProbeAsync(member, members, cancellationToken));
        return [.. (await Task.WhenAll(probes)).OfType<string>()];
    }

    /// <returns>A warning if the member may be running; null if its address refuses connections or belongs to another node.</returns>
    /// <exception cref="ToolException">The member is running, or a server that may be the member responds.</exception>
    private async Task<string?> ProbeAsync(MemberResponse member, MembersResponse members, CancellationToken cancellationToken)
    {
        var isRunning = !MemberMajority.IsLost(member);
        try
        {
            if (!isRunning)
            {
                var theirs = await cluster.Admin.ReadMembersAsync(cluster.AddressOf(member, members), cancellationToken);
                isRunning = theirs.Members.Any(other => other.IsSelf && other.NodeId == member.NodeId);
            }
        }
        catch (DaprDynamoException failure) when (IsFromRunningServer(failure))
        {
            throw new ToolException(
                $"{member.NodeId} may be running at {member.Address}, so it was not removed: {failure.GetBaseException().Message} "
                + $"Stop the server at that address. If it is not {member.NodeId}, use 'remove --force'.");
        }
        catch (DaprDynamoException failure)
        {
            var isRefused = failure.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused };
            return isRefused ? null : $"Could not check whether {member.NodeId} is stopped: {failure.Message}";
        }
        catch (ToolException)
        {
            return $"Could not check whether {member.NodeId} is stopped: it advertises only its Dapr app ID.";
        }

        return !isRunning ? null : throw new ToolException(
            $"{member.NodeId} is running at {member.Address}, so it was not removed. "
            + "If 'members' shows it as not responding, repair the network between the nodes, or stop that node.");
    }

    /// <summary>
    /// A wrong token or an expired certificate can cut a running node off from its peers and from the tool alike. Other errors without a
    /// problem type may come from a proxy in front of a dead node.
    /// </summary>
    private static bool IsFromRunningServer(DaprDynamoException failure) => failure
        is DaprDynamoUnauthorizedException or { ProblemType: not null } or { InnerException.InnerException: AuthenticationException };
}
