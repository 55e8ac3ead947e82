using System.CommandLine;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Tool.Changes;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Keys;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>lost-records</c> command: shows and acknowledges the corrupt records that no replica could restore.</summary>
internal static class LostRecordsCommand
{
    internal static Command Create(CommandSet set)
    {
        var node = MemberReports.CreateNodeArgument();
        var acknowledge = new Option<bool>("--acknowledge") { Description = "Stop reporting the shown records in alerts and listings." };
        var command = new Command("lost-records", "Shows the corrupt records that no replica could restore.")
        {
            node, acknowledge, set.Yes,
        };
        return set.ConfigureAdminApiCommand(command, isMutating: false, async run =>
        {
            if (run.IsConfirmed && !run.ValueOf(acknowledge))
            {
                throw new ToolException("--yes applies only to --acknowledge.", ExitCodes.BadArguments);
            }

            await using var cluster = await run.ConnectAsync();
            var reports = await MemberReports.ReadAsync(
                cluster,
                run.ValueOf(node),
                address => cluster.Admin.ReadLostRecordsAsync(address, run.Stopping),
                static lost => lost.NodeId,
                run.Stopping);
            var losses = reports.ConvertAll(report => report.Response);
            await run.PrintAsync(losses, losses.SelectMany(Describe));

            var pending = reports.FindAll(report => run.ValueOf(acknowledge) && report.Response.Unacknowledged > 0);
            if (pending.Count > 0)
            {
                await run.ConfirmAsync(cluster, "Acknowledge these losses? The keys will then look as if they had been deleted.");
            }

            foreach (var report in pending)
            {
                await AcknowledgeAsync(run, cluster, report);
            }

            return ExitCodes.Success;
        });
    }

    private static async Task AcknowledgeAsync(Invocation run, ClusterClients cluster, MemberReport<LostRecordsResponse> report)
    {
        try
        {
            var response = await cluster.Admin.AcknowledgeLostRecordsAsync(report.Address, report.Response.Total, run.Stopping);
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
}
