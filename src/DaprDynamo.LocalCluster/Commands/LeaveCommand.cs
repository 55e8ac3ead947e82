using System.CommandLine;
using DaprDynamo.LocalCluster.Output;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>The <c>leave</c> command: decommissions a running node.</summary>
internal static class LeaveCommand
{
    private const string Name = "leave";

    internal static Command Create(CommandSet set)
    {
        var node = new Argument<string>("node") { Description = "ID of the node, such as node-6." };
        var command = new Command(Name, "Moves a running node's data to the others and removes the node, or cancels its join.") { node };
        return set.ConfigureAdminApiCommand(command, isMutating: true, async run =>
        {
            var id = run.ValueOf(node);
            if (run.Connection.Value.IsLocal)
            {
                await run.ChangeLocalMembershipAsync(async changes =>
                {
                    await changes.LeaveAsync(id, run.Stopping);
                    return true;
                });
            }
            else
            {
                using var cluster = await run.ConnectAsync();
                await run.ChangeMembersAsync(cluster, changes => changes.LeaveAsync(id, run.Stopping));
            }

            await run.PrintAsync(new ChangeReport(Name, id), $"{id} has left.");
            return ExitCodes.Success;
        });
    }
}
