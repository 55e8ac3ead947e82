using System.CommandLine;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Tool.Clients;
using DaprDynamo.Tool.Output;

namespace DaprDynamo.Tool.Changes;

internal sealed record MemberReport<TResponse>(string NodeId, NodeAddress Address, TResponse Response);

/// <summary>Reads a report from every member. A missing report is an error, because a partial result would mislead.</summary>
internal static class MemberReports
{
    private const string Advice = "To check another member, pass its ID.";

    internal static Argument<string?> CreateNodeArgument() =>
        new("node") { Description = "ID of the node. Default: all members.", Arity = ArgumentArity.ZeroOrOne };

    /// <summary>Reads the report of the member <paramref name="nodeId"/>, or of all members if it is null.</summary>
    internal static async Task<List<MemberReport<TResponse>>> ReadAsync<TResponse>(
        ClusterClients cluster,
        string? nodeId,
        Func<NodeAddress, Task<TResponse>> readAsync,
        Func<TResponse, string> responderOf,
        CancellationToken cancellationToken)
    {
        var members = await cluster.Admin.ReadMembersAsync(cluster.Node, cancellationToken);
        if (members.Members.Count == 0)
        {
            throw new ToolException(members.Trouble ?? "The node has not found its cluster yet.", ExitCodes.Unavailable);
        }

        var asked = nodeId is null
            ? members.Members.Where(member => member.State != MemberState.Left)
            : [StopSafetyChecker.GetMemberOrThrow(members, nodeId)];
        var reports = await Task.WhenAll(asked.Select(member => ReadAsync(member.NodeId, cluster.RouteTo(member, members), readAsync)));
        return Array.Find(reports, report => responderOf(report.Response) != report.NodeId) is { } wrong
            ? throw new ToolException(
                $"Expected {wrong.NodeId}, but {responderOf(wrong.Response)} responded. Set --address to a node, not to a load balancer.",
                ExitCodes.BadArguments)
            : [.. reports];
    }

    private static async Task<MemberReport<TResponse>> ReadAsync<TResponse>(
        string nodeId, NodeAddress address, Func<NodeAddress, Task<TResponse>> readAsync)
    {
        try
        {
            return new(nodeId, address, await readAsync(address));
        }
        catch (DaprDynamoUnavailableException failure)
        {
            throw new ToolException($"{failure.Message} {Advice}", ExitCodes.Unavailable);
        }
    }
}
