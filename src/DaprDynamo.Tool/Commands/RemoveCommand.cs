using System.CommandLine;
using DaprDynamo.Tool.Changes;
using DaprDynamo.Tool.CommandLine;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>remove</c> command: removes a dead node from the ring.</summary>
internal static class RemoveCommand
{
    private const string Name = "remove";

    internal static Command Create(CommandSet set)
    {
        var node = new Argument<string>("node") { Description = "ID of the node." };
        var force = new Option<bool>("--force")
        {
            Description = "Remove the node even if it still responds or if it holds the only copy of some data.",
        };
        var command = new Command(Name, "Removes a dead node. The other nodes re-replicate its partitions.") { node, force, set.Yes };
        return set.ConfigureAdminApiCommand(command, isMutating: true, async run =>
        {
            var id = run.ValueOf(node);
            await using var cluster = await run.ConnectAsync();
            var (risk, spaceWarning) = await new MembershipChanger(cluster, show: static _ => { }).AssessRemovalAsync(id, run.Stopping);
            await run.Terminal.WriteMessageAsync(risk.Describe());
            if (spaceWarning is not null)
            {
                await run.Terminal.WriteMessageAsync(
                    $"{spaceWarning} A removal cannot be cancelled. Enlarge the volumes, or start a node with Dynamo:Replaces={id}.");
            }

            await run.ConfirmAsync(cluster, $"Remove {id}? The node can rejoin only with an empty data folder.");

            await run.ChangeMembersAsync(cluster, changes => changes.RemoveAsync(id, run.ValueOf(force), run.Stopping));
            var report = new RemovalReport(Name, id, Address: null, risk.Partitions, risk.PartitionsAtRisk, risk.PartitionsLost);
            await run.PrintAsync(report, $"{id} was removed.");
            return ExitCodes.Success;
        });
    }

    /// <summary>The properties of a <see cref="ChangeReport"/>, and the counts that <c>recover</c> prints too.</summary>
    private sealed record RemovalReport(
        string Change, string Node, string? Address, int Partitions, int PartitionsAtRisk, int PartitionsLost);
}
