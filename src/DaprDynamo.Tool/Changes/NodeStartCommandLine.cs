using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Tool.Changes;

/// <summary>Builds the command line that <c>join</c> suggests for starting a new node.</summary>
internal static class NodeStartCommandLine
{
    private const int MaxSeeds = 2;

    /// <summary>
    /// Returns the command, with healthy members as seeds. The operator has to fill in the URL and add the cluster's shared settings.
    /// </summary>
    internal static string Build(string nodeId, MembersResponse members)
    {
        var seeds = members.Members
            .Where(member => member is { State: MemberState.Ready, Health: MemberHealth.Up })
            .Take(MaxSeeds)
            .Select(member => $"{member.NodeId}={new Uri(member.Address).GetLeftPart(UriPartial.Authority)}")
            .Select((seed, index) => $" --Dynamo:Seeds:{index}={seed}");
        return $"daprdynamo node --urls http://HOST:PORT --Dynamo:NodeId={nodeId}{string.Concat(seeds)}";
    }
}
