using System.CommandLine;
using DaprDynamo.Tool.Changes;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>leave</c> command: decommissions a running node.</summary>
internal static class LeaveCommand
{
    private const string Name = "leave";

    internal static Command Create(CommandSet set)
    {
        var node = new Argument<string>("node") { Description = "ID of the node, such as node-6." };
        var force = new Option<bool>("--force") { Description = "Leave even if the data will not fit on the other nodes." };
        var cancel = new Option<bool>("--cancel") { Description = "Cancel the node's leave while it waits or copies." };
        var command = new Command(Name, "Moves a running node's data to the others and removes the node, or cancels its join.")
        {
            node, force, cancel,
        };
        command.RejectTogether(force, cancel, "Use either --force or --cancel.");
        return set.ConfigureAdminApiCommand(command, isMutating: true, async run =>
        {
            var id = run.ValueOf(node);
            if (run.ValueOf(cancel))
            {
                return await CancelAsync(run, id);
            }

            if (await run.IsLocalClusterAsync())
            {
                await run.ChangeLocalMembershipAsync(async changes =>
                {
                    await changes.LeaveAsync(id, run.ValueOf(force), run.Stopping);
                    return true;
                });
            }
            else
            {
                await using var cluster = await run.ConnectAsync();
                await run.ChangeMembersAsync(cluster, changes => changes.LeaveAsync(id, run.ValueOf(force), run.Stopping));
            }

            await run.PrintAsync(new ChangeReport(Name, id), $"{id} has left.");
            return ExitCodes.Success;
        });
    }

    private static async Task<int> CancelAsync(Invocation run, string id)
    {
        await using var cluster = await run.ConnectAsync();
        await run.ChangeMembersAsync(cluster, changes => changes.CancelLeaveAsync(id, run.Stopping));
        await run.PrintAsync(new ChangeReport("cancel-leave", id), $"The leave was cancelled. {id} remains a member.");
        return ExitCodes.Success;
    }
}
