using System.CommandLine;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Health;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>
/// The <c>status</c> command: has one addressed node collect every member's problems, and merges them as the portal does. It contacts only
/// the members that are missing from that collection, because the others may be unreachable from here, as behind a port forward.
/// </summary>
internal static class StatusCommand
{
    internal static Command Create(CommandSet set)
    {
        var command = new Command("status", "Shows the cluster's health, and each problem with its remedy. Exits with 0 only if healthy.");
        return set.ConfigureAdminApiCommand(command, isMutating: false, async run =>
        {
            var status = await ReadAsync(run);
            await PrintAsync(run, status);
            return status.Level switch
            {
                HealthLevel.Healthy => ExitCodes.Success,
                HealthLevel.Unreachable => ExitCodes.Unavailable,
                _ => ExitCodes.Unhealthy,
            };
        });
    }

    private static async Task<ClusterAssessment> ReadAsync(Invocation run)
    {
        try
        {
            await using var cluster = await run.ConnectAsync();
            List<string> obstacles = [];
            foreach (var node in cluster.Nodes)
            {
                try
                {
                    return await ReadFromAsync(cluster, node, run.Stopping);
                }
                catch (DaprDynamoException failure) when (failure is DaprDynamoUnavailableException or DaprDynamoOverloadedException)
                {
                    obstacles.Add(failure.Message);
                }
            }

            return DescribeUnknown(string.Join(' ', obstacles.Concat(cluster.Obstacles)));
        }
        catch (DaprDynamoUnavailableException failure)
        {
            return DescribeUnknown(failure.Message);
        }
    }

    /// <exception cref="DaprDynamoUnavailableException">The node does not respond, or knows no member.</exception>
    private static async Task<ClusterAssessment> ReadFromAsync(
        ClusterClients cluster, NodeAddress node, CancellationToken cancellationToken)
    {
        // Read the members second, so that their health reflects the requests that have just failed.
        var collected = (await cluster.Admin.ReadProblemsAsync(node, cancellationToken)).ByNode;
        var members = await cluster.Admin.ReadMembersAsync(node, cancellationToken);
        if (members.Members.Count == 0)
        {
            throw new DaprDynamoUnavailableException($"{node.Name} has not found its cluster. {members.Trouble}".TrimEnd());
        }

        var ring = await cluster.Admin.ReadRingAsync(node, key: null, cancellationToken);

        // The addressed node counts even if it is no member, so that its own fault is not hidden by the cluster's health.
        var asked = members.Members.Where(member => member is { IsSelf: true } or { IsRemoved: false, State: not MemberState.Left });
        var nodes = await Task.WhenAll(asked.Select(async member => collected.GetValueOrDefault(member.NodeId) is { } problems
            ? HealthReport.Of(member.NodeId, problems)
            : await AskAsync(cluster, member, members, cancellationToken)));
        return ClusterAssessment.Of(nodes, members, ring);
    }

    /// <summary>Unlike the portal, the tool knows no member but those that the user named, so their failure proves no outage.</summary>
    private static ClusterAssessment DescribeUnknown(string obstacles) => new(
    [
        ProblemFactory.Create(
            ClusterAssessment.UnreachableKind, ProblemSeverity.Warning, nodeId: null, "The cluster's state is unknown", detail: obstacles,
            impact: "Only the given addresses were tried. Any other nodes may be serving normally.",
            [
                new("Check those nodes and the network."),
                new("To ask others, list them in --address or 'config set address', separated by commas."),
            ]),
    ]);

    private static async Task<HealthReport> AskAsync(
        ClusterClients cluster, MemberResponse member, MembersResponse members, CancellationToken cancellationToken)
    {
        var nodeId = member.NodeId;
        try
        {
            var stats = await cluster.Admin.ReadStatsAsync(cluster.AddressOf(member, members), cancellationToken);
            return stats.NodeId == nodeId
                ? HealthReport.Of(nodeId, stats)
                : HealthReport.Unchecked(
                    nodeId, $"Expected {nodeId}, but {stats.NodeId} responded.", "Set --address to a node, not to a load balancer.");
        }
        catch (DaprDynamoUnauthorizedException)
        {
            return HealthReport.Unchecked(nodeId, $"{nodeId} rejects the token.", "Give all nodes the same Dynamo:ClusterToken.");
        }
        catch (Exception failure) when (failure is DaprDynamoException or ToolException && member.Health == MemberHealth.Up)
        {
            return HealthReport.Unchecked(
                nodeId,
                $"{nodeId} responds to heartbeats, but its problems could not be read.",
                "Try again.");
        }
        catch (DaprDynamoException failure)
        {
            return HealthReport.Down(nodeId, ReportFailures.Classify(failure, failure.Status, failure.ProblemType), failure.Message);
        }
        catch (ToolException)
        {
            return HealthReport.Down(nodeId);
        }
    }

    private static async Task PrintAsync(Invocation run, ClusterAssessment status)
    {
        var result = new Result(status.Level.ToString(), status.Problems, status.Effect);
        var lines = run.IsJson ? [JsonOutput.ToSingleLineJson(result)] : Describe(status);
        try
        {
            await run.Terminal.Out.WriteLineAsync(string.Join(Environment.NewLine, lines.Select(PlainText.EscapeControlCharacters)));
        }
        catch (IOException) when (status.Level != HealthLevel.Healthy)
        {
            // The tool treats a closed pipe as success, which must not replace the verdict.
        }
    }

    private static IEnumerable<string> Describe(ClusterAssessment status)
    {
        yield return HealthLevels.LabelOf(status.Level);
        if (status.Effect is { } effect)
        {
            yield return $"{effect}.";
        }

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
            yield return $"  Kind: {problem.Kind}";
        }
    }

    private sealed record Result(string Health, IReadOnlyList<MergedProblem> Problems, string? Effect);
}
