using System.CommandLine;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.LocalCluster.Clients;
using DaprDynamo.LocalCluster.Output;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>The <c>status</c> command: asks every member for its problems, and merges them as the portal does.</summary>
internal static class StatusCommand
{
    internal static Command Create(CommandSet set)
    {
        var command = new Command("status", "Shows the cluster's health, and each problem with its remedy. Exits with 0 only if healthy.");
        return set.ConfigureAdminApiCommand(command, isMutating: false, async run =>
        {
            using var cluster = await run.ConnectAsync();
            var status = await ReadAsync(cluster, run.Stopping);
            await PrintAsync(run, status);
            return status.Level switch
            {
                HealthLevel.Healthy => ExitCodes.Success,
                HealthLevel.Unreachable => ExitCodes.Unavailable,
                _ => ExitCodes.Unhealthy,
            };
        });
    }

    private static async Task<ClusterStatus> ReadAsync(ClusterClients cluster, CancellationToken cancellationToken)
    {
        MembersResponse members;
        try
        {
            members = await cluster.Admin.ReadMembersAsync(cluster.Node, cancellationToken);
        }
        catch (DaprDynamoUnavailableException failure)
        {
            return ClusterStatus.Unreachable($"{failure.Message} If other nodes are running, pass the URL of one with --address.");
        }

        // The addressed node is asked even if it is no member, so that its own fault is not hidden by the cluster's health.
        var asked = members.Members.Where(member => member is { IsSelf: true } or { IsRemoved: false, State: not MemberState.Left });
        var nodes = await Task.WhenAll(asked.Select(member => AskAsync(cluster, member, members, cancellationToken)));
        return ClusterStatus.Of(nodes, members.Trouble);
    }

    private static async Task<NodeProblems> AskAsync(
        ClusterClients cluster, MemberResponse member, MembersResponse members, CancellationToken cancellationToken)
    {
        var nodeId = member.NodeId;
        try
        {
            var stats = await cluster.Admin.ReadStatsAsync(cluster.AddressOf(member, members), cancellationToken);
            return stats.NodeId == nodeId
                ? NodeProblems.Of(nodeId, stats)
                : NodeProblems.Unchecked(
                    nodeId, $"Expected {nodeId}, but {stats.NodeId} responded.", "Set --address to a node, not to a load balancer.");
        }
        catch (DaprDynamoUnauthorizedException)
        {
            return NodeProblems.Unchecked(nodeId, $"{nodeId} rejects the token.", "Give all nodes the same Dynamo:ClusterToken.");
        }
        catch (DaprDynamoException failure)
        {
            return NodeProblems.Of(nodeId, failure);
        }
        catch (ToolException)
        {
            return NodeProblems.Unchecked(
                nodeId,
                $"{nodeId} advertises only its Dapr app ID.",
                "Use the portal, or pass that node's own URL with --address to see its problems.");
        }
    }

    private static async Task PrintAsync(Invocation run, ClusterStatus status)
    {
        var lines = run.IsJson ? [JsonOutput.ToSingleLineJson(new Result(status.Level.ToString(), status.Problems))] : Describe(status);
        try
        {
            await run.Terminal.Out.WriteLineAsync(string.Join(Environment.NewLine, lines.Select(PlainText.EscapeControlCharacters)));
        }
        catch (IOException) when (status.Level != HealthLevel.Healthy)
        {
            // The tool treats a closed pipe as success, which must not replace the verdict.
        }
    }

    private static IEnumerable<string> Describe(ClusterStatus status)
    {
        yield return HealthLevels.LabelOf(status.Level);
        foreach (var problem in status.Problems)
        {
            yield return "";
            yield return $"[{problem.Severity}] {problem.FormatHeadline()}";
            if (problem.Detail is not null)
            {
                yield return $"  {problem.Detail}";
            }

            yield return $"  Impact: {problem.Impact}";
            yield return $"  Remedy: {problem.Remedy}";
        }
    }

    private sealed record Result(string Health, IReadOnlyList<MergedProblem> Problems);
}
