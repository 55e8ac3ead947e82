using System.CommandLine;
using DaprDynamo.Tool.Changes;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>rebalance</c> command: applies the configured zones, and spreads the partitions evenly.</summary>
internal static class RebalanceCommand
{
    private const string Name = "rebalance";

    internal static Command Create(CommandSet set)
    {
        var force = new Option<bool>("--force") { Description = "Rebalance even if the data will not fit on its new nodes." };
        var command = new Command(Name, "Applies changed zones, and spreads the data evenly, for example after nodes have left.") { force };
        return set.ConfigureAdminApiCommand(command, isMutating: true, async run =>
        {
            await using var cluster = await run.ConnectAsync();
            var zones = await run.ChangeMembersAsync(cluster, changes => changes.RebalanceAsync(run.ValueOf(force), run.Stopping));
            var verdict = zones is { Zones.Count: > 1 } ? $" {zones.Summary}" : "";
            await run.PrintAsync(new ChangeReport(Name), $"The cluster is balanced.{verdict}");
            if (zones?.Warning is { } warning)
            {
                await run.Terminal.WriteMessageAsync(warning);
            }

            return ExitCodes.Success;
        });
    }
}
