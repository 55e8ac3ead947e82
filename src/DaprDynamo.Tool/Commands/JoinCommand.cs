using System.CommandLine;
using DaprDynamo.Tool.Changes;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Commands;

/// <summary>The <c>join</c> command: starts a node in the local cluster, or waits until a node has joined another cluster.</summary>
internal static class JoinCommand
{
    private const string Name = "join";

    internal static Command Create(CommandSet set)
    {
        var node = new Argument<string?>("node")
        {
            Description = "ID of a node that you start yourself with 'daprdynamo node'. "
                + "The command waits until that node has joined. Requires --address.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var zone = new Option<string?>("--zone") { Description = "Failure domain of the new node (local cluster only)." };
        return set.ConfigureAdminApiCommand(new Command(
            Name, "Adds a node to the running cluster.") { node, zone }, isMutating: true, run =>
            run.Connection.Value.IsLocal
                ? JoinLocalAsync(run, run.ValueOf(node), run.ValueOf(zone))
                : JoinAsync(run, run.ValueOf(node), run.ValueOf(zone)));
    }

    private static async Task<int> JoinLocalAsync(Invocation run, string? node, string? zone)
    {
        if (node is not null)
        {
            throw new ToolException($"The local cluster assigns node IDs automatically. Omit '{node}'.", ExitCodes.BadArguments);
        }

        var added = await run.ChangeLocalMembershipAsync(changes => changes.JoinAsync(zone, run.Stopping));
        await run.PrintAsync(new ChangeReport(Name, added.Id, added.Address), $"{added.Id} has joined at {added.Address}.");
        return ExitCodes.Success;
    }

    private static async Task<int> JoinAsync(Invocation run, string? node, string? zone)
    {
        if (node is null || zone is not null)
        {
            throw new ToolException(
                "'join' can start a node only in the local cluster. For any other cluster, start the node yourself with 'daprdynamo node', "
                + "and set its zone with --Dynamo:Zone. Then run 'join ID' without --zone to wait until the node has joined.",
                ExitCodes.BadArguments);
        }

        await using var cluster = await run.ConnectAsync();
        var members = await cluster.Admin.ReadMembersAsync(cluster.Node, run.Stopping);
        if (members.Members.All(member => member.NodeId != node || member.State == Contracts.Admin.MemberState.Left))
        {
            await run.Terminal.WriteMessageAsync(
                $"If the new node is not running yet, run this command on its machine: {NodeStartCommandLine.Build(node, members)}");
            await run.Terminal.WriteMessageAsync(
                "The new node also needs the cluster's tokens. To replace a dead node, add --Dynamo:Replaces=DEAD_NODE_ID.");
        }

        var joined = await run.ChangeMembersAsync(cluster, changes => changes.JoinAsync(node, run.Stopping));
        await run.PrintAsync(new ChangeReport(Name, node), $"{node} has joined the cluster.");
        if (joined.Zones?.Warning is { } warning)
        {
            await run.Terminal.WriteMessageAsync(warning);
        }

        return ExitCodes.Success;
    }
}
