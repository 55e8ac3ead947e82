using System.CommandLine;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.HttpApi.Provisioning;
using DaprDynamo.Tool.Changes;
using DaprDynamo.Tool.CommandLine;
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
                + "The command prints how to start it, and waits until it has joined. Not for the local cluster.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var zone = new Option<string?>("--zone") { Description = "Failure domain of the new node (local cluster only)." };
        return set.ConfigureAdminApiCommand(new Command(
            Name, "Adds a node to the running cluster.") { node, zone }, isMutating: true, async run =>
            await run.IsLocalClusterAsync()
                ? await JoinLocalAsync(run, run.ValueOf(node), run.ValueOf(zone))
                : await JoinAsync(run, run.ValueOf(node), run.ValueOf(zone)));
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
                "'join' can start a node only in the local cluster. For any other cluster, run 'join ID' without --zone. "
                + "It prints the 'daprdynamo node' command, to which you can add --Dynamo:Zone, and waits until the node has joined.",
                ExitCodes.BadArguments);
        }

        if (!NodeStartCommand.IsValidNodeId(node))
        {
            throw new ToolException("The node's ID must be 1 to 63 lower-case letters, digits and inner hyphens.", ExitCodes.BadArguments);
        }

        await using var cluster = await run.ConnectAsync();
        var members = await cluster.Admin.ReadMembersAsync(cluster.Node, run.Stopping);
        var known = members.Members.FirstOrDefault(member => member.NodeId == node && member.State != MemberState.Left);
        if (known is null or { State: MemberState.Ready, Health: MemberHealth.Suspect })
        {
            var ring = await cluster.Admin.ReadRingAsync(cluster.Node, key: null, run.Stopping);
            var start = new NodeStartCommand(node, members, ring);
            if (known is not null)
            {
                throw new ToolException(
                    $"{node} is already a member, but does not respond. Start it as before, with its address and data directory. "
                    + $"For a new node, the command would be: {start.Build()}",
                    ExitCodes.Unavailable);
            }

            await run.Terminal.WriteMessageAsync($"If the new node is not running yet, run this command on its machine: {start.Build()}");
            await run.Terminal.WriteMessageAsync(
                $"The new node also needs the cluster's tokens. To replace a dead node, add --Dynamo:Replaces=DEAD_NODE_ID. {start.Advice}"
                    .TrimEnd());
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
