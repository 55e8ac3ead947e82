using System.CommandLine;
using System.Net;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.LocalCluster.Clients;
using DaprDynamo.LocalCluster.Output;
using DaprDynamo.Portal.Live.Health;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>
/// The <c>status</c> command: has the addressed node collect every member's problems, and merges them as the portal does. It contacts only
/// the members that are missing from that collection, because the others may be unreachable from here, as behind a port forward.
/// </summary>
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
        try
        {
            // Read the members second, so that their health reflects the requests that have just failed.
            var collected = await CollectAsync(cluster, cancellationToken);
            var members = await cluster.Admin.ReadMembersAsync(cluster.Node, cancellationToken);
            var ring = await cluster.Admin.ReadRingAsync(cluster.Node, key: null, cancellationToken);

            // The addressed node counts even if it is no member, so that its own fault is not hidden by the cluster's health.
            var asked = members.Members.Where(member => member is { IsSelf: true } or { IsRemoved: false, State: not MemberState.Left });
            var nodes = await Task.WhenAll(asked.Select(async member => collected.GetValueOrDefault(member.NodeId) is { } problems
                ? NodeProblems.Of(member.NodeId, problems)
                : await AskAsync(cluster, member, members, cancellationToken)));
            return ClusterStatus.Of(nodes, members, ring);
        }
        catch (DaprDynamoUnavailableException failure)
        {
            return ClusterStatus.Unreachable($"{failure.Message} If other nodes are running, pass the URL of one with --address.");
        }
    }

    private static async Task<IReadOnlyDictionary<string, IReadOnlyList<ClusterProblem>>> CollectAsync(
        ClusterClients cluster, CancellationToken cancellationToken)
    {
        try
        {
            return (await cluster.Admin.ReadProblemsAsync(cluster.Node, cancellationToken)).ByNode;
        }
        catch (DaprDynamoException failure) when (failure.Status == HttpStatusCode.NotFound)
        {
            // The node runs release 0.4.0.
            return new Dictionary<string, IReadOnlyList<ClusterProblem>>(StringComparer.Ordinal);
        }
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
        catch (Exception failure) when (failure is DaprDynamoException or ToolException && member.Health == MemberHealth.Up)
        {
            return NodeProblems.Unchecked(
                nodeId,
                $"{nodeId} responds to heartbeats, but its problems could not be read.",
                "If a node runs release 0.4.0, upgrade it. Otherwise try again.");
        }
        catch (DaprDynamoException failure)
        {
            return NodeProblems.Of(nodeId, failure);
        }
        catch (ToolException)
        {
            return NodeProblems.Down(nodeId);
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
