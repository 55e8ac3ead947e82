using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Changes;

/// <summary>Asks one node whether it is safe to stop it or to erase its disk.</summary>
/// <param name="connection">The cluster. Each check selects among its addresses again, because nodes restart during the wait.</param>
/// <param name="nodeId">The node to ask; null for the one at the cluster's address.</param>
/// <param name="select">Selects the verdict that matters to the caller.</param>
internal sealed class StopSafetyChecker(ClusterConnectionSettings connection, string? nodeId, Func<OkToStopResponse, SafetyResponse> select)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    /// <summary>Polls the node until it reports that the action is safe or the timeout expires, and returns its last response.</summary>
    /// <param name="timeout">How long to poll; zero to check once.</param>
    /// <param name="show">Displays why stopping the node or erasing its disk is not safe yet.</param>
    /// <exception cref="ToolException">The node is not a member, or cannot be reached.</exception>
    /// <exception cref="DaprDynamoException">The cluster cannot be reached, or rejects the token.</exception>
    internal async Task<OkToStopResponse> RunAsync(TimeSpan timeout, Action<string> show, CancellationToken cancellationToken)
    {
        var startedAt = TimeProvider.System.GetTimestamp();
        while (true)
        {
            var isLastAttempt = TimeProvider.System.GetElapsedTime(startedAt) >= timeout;
            try
            {
                // Waiting cannot help a cluster that needs more nodes.
                var response = await CheckAsync(cancellationToken);
                if (isLastAttempt || select(response) is { Verdict: SafetyVerdict.Safe } or { NeedsMoreNodes: true })
                {
                    return response;
                }

                show(string.Join(' ', select(response).Reasons));
            }
            catch (Exception failure) when (!isLastAttempt && IsTransient(failure))
            {
                // Show the failure and keep polling, because the node may still be starting.
                show(failure.Message);
            }

            await Task.Delay(PollInterval, cancellationToken);
        }
    }

    private static bool IsTransient(Exception failure) =>
        failure is DaprDynamoUnavailableException or DaprDynamoOverloadedException or ToolException { ExitCode: ExitCodes.Unavailable };

    /// <summary>Asks the node once whether it is safe to stop.</summary>
    private async Task<OkToStopResponse> CheckAsync(CancellationToken cancellationToken)
    {
        await using var cluster = await ClusterClients.ConnectAsync(connection, ClusterApi.Admin, timeoutMs: null, cancellationToken);
        var members = await cluster.Admin.ReadMembersAsync(cluster.Node, cancellationToken);
        var member = nodeId is null ? members.Members.FirstOrDefault(known => known.IsSelf) : GetMemberOrThrow(members, nodeId);
        var node = member is null ? cluster.Node : cluster.RouteTo(member, members);
        try
        {
            var response = await cluster.Admin.CheckOkToStopAsync(node, cancellationToken);
            if (nodeId is not null && response.NodeId != nodeId)
            {
                throw new ToolException(
                    $"Expected {nodeId} at {node.Uri}, but {response.NodeId} responded. "
                    + "Set --address to the node itself, not to a load balancer.",
                    ExitCodes.BadArguments);
            }

            return response;
        }
        catch (DaprDynamoUnavailableException failure) when (member is not null && !cluster.Nodes.Contains(node))
        {
            throw new ToolException(cluster.DescribeUnreachable(member, node, failure), ExitCodes.Unavailable);
        }
    }

    internal static MemberResponse GetMemberOrThrow(MembersResponse members, string nodeId) =>
        members.Members.FirstOrDefault(member => member.NodeId == nodeId) ?? throw (members.Members.Count == 0
            ? new ToolException(members.Trouble ?? "The node has not found its cluster yet.", ExitCodes.Unavailable)
            : new ToolException($"Unknown node {nodeId}. Members: {string.Join(", ", members.Members.Select(member => member.NodeId))}.",
                ExitCodes.NotFound));
}
