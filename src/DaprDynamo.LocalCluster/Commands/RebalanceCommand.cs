using System.CommandLine;
using DaprDynamo.LocalCluster.Output;

namespace DaprDynamo.LocalCluster.Commands;

/// <summary>The <c>rebalance</c> command: spreads the partitions evenly over the members.</summary>
internal static class RebalanceCommand
{
    private const string Name = "rebalance";

    internal static Command Create(CommandSet set) =>
        set.ConfigureAdminApiCommand(new Command(
            Name, "Spreads the data evenly, for example after nodes have left."), isMutating: true, async run =>
        {
            using var cluster = await run.ConnectAsync();
            await run.ChangeMembersAsync(cluster, changes => changes.RebalanceAsync(run.Stopping));
            await run.PrintAsync(new ChangeReport(Name), "The cluster is balanced.");
            return ExitCodes.Success;
        });
}
