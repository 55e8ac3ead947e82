using System.CommandLine;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;
using DaprDynamo.LocalCluster.Changes;
using DaprDynamo.LocalCluster.Clients;
using DaprDynamo.LocalCluster.Keys;
using DaprDynamo.LocalCluster.Output;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>The <c>lost-records</c> command: shows and acknowledges the corrupt records that no replica could restore.</summary>
internal static class LostRecordsCommand
{
    internal static Command Create(CommandSet set)
    {
        var node = new Argument<string?>("node") { Description = "ID of the node. Default: all members.", Arity = ArgumentArity.ZeroOrOne };
        var acknowledge = new Option<bool>("--acknowledge") { Description = "Stop reporting the shown records in alerts and listings." };
        var yes = Confirmation.CreateYesOption();
        var command = new Command("lost-records", "Shows the corrupt records that no replica could restore.") { node, acknowledge, yes };
        return set.ConfigureAdminApiCommand(command, isMutating: false, async run =>
        {
            if (run.ValueOf(yes) && !run.ValueOf(acknowledge))
            {
                throw new ToolException("--yes applies only to --acknowledge.", ExitCodes.BadArguments);
            }

            using var cluster = await run.ConnectAsync();
            var reports = await ReadAllAsync(cluster, run.ValueOf(node), run.Stopping);
            var losses = reports.ConvertAll(report => report.Lost);
            foreach (var line in run.IsJson ? [JsonOutput.ToSingleLineJson(losses)] : losses.SelectMany(Describe))
            {
                await run.Terminal.Out.WriteLineAsync(PlainText.EscapeControlCharacters(line));
            }

            var pending = reports.FindAll(report => run.ValueOf(acknowledge) && report.Lost.Unacknowledged > 0);
            if (pending.Count > 0 && !run.ValueOf(yes))
            {
                await run.Terminal.ConfirmAsync("Acknowledge these losses? The keys will then look as if they had been deleted.");
            }

            foreach (var report in pending)
            {
                await AcknowledgeAsync(run, cluster, report);
            }

            return ExitCodes.Success;
        });
    }

    private static async Task<List<Report>> ReadAllAsync(ClusterClients cluster, string? nodeId, CancellationToken cancellationToken)
    {
        var members = await cluster.Admin.ReadMembersAsync(cluster.Node, cancellationToken);
        if (members.Members.Count == 0)
        {
            throw new ToolException(members.Trouble ?? "The node has not found its cluster yet.", ExitCodes.Unavailable);
        }

        var asked = nodeId is null
            ? members.Members.Where(member => member.State != MemberState.Left)
            : [StopSafetyChecker.GetMemberOrThrow(members, nodeId)];
        var reads = asked.Select(member => ReadAsync(cluster, member.NodeId, cluster.AddressOf(member, members), cancellationToken));
        return [.. await Task.WhenAll(reads)];
    }

    private static async Task<Report> ReadAsync(
        ClusterClients cluster, string nodeId, NodeAddress node, CancellationToken cancellationToken)
    {
        const string Advice = "To check another member, pass its ID.";
        try
        {
            var lost = await cluster.Admin.ReadLostRecordsAsync(node, cancellationToken);
            return lost.NodeId == nodeId ? new(node, lost) : throw new ToolException(
                $"Expected {nodeId}, but {lost.NodeId} responded. Set --address to a node, not to a load balancer.",
                ExitCodes.BadArguments);
        }
        catch (DaprDynamoRequestException missing) when (missing.ProblemType == ProblemTypes.NoSuchPath)
        {
            throw new ToolException($"{nodeId} runs a release before 0.4.0, which only logs lost records. {Advice}", ExitCodes.Failed);
        }
        catch (DaprDynamoUnavailableException failure)
        {
            throw new ToolException($"{failure.Message} {Advice}", ExitCodes.Unavailable);
        }
    }

    private static async Task AcknowledgeAsync(Invocation run, ClusterClients cluster, Report report)
    {
        try
        {
            var response = await cluster.Admin.AcknowledgeLostRecordsAsync(report.Node, report.Lost.Total, run.Stopping);
            if (!run.IsJson)
            {
                await run.Terminal.Out.WriteLineAsync(PlainText.EscapeControlCharacters(response.Message));
            }
        }
        catch (DaprDynamoUnavailableException failure)
        {
            throw new ToolException($"{failure.Message} Run the command again to see what is acknowledged.", ExitCodes.OutcomeUnknown);
        }
    }

    private static IEnumerable<string> Describe(LostRecordsResponse lost)
    {
        yield return $"{lost.NodeId}: {lost.Unacknowledged} lost";
        foreach (var key in lost.Keys)
        {
            yield return $"  {KeyText.Format(key)}";
        }

        if (lost.Unacknowledged > lost.Keys.Count)
        {
            yield return "  For the earlier keys, search the node's log for 'is lost'.";
        }
    }

    private sealed record Report(NodeAddress Node, LostRecordsResponse Lost);
}
