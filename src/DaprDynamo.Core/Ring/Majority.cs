using System.Collections.Immutable;

namespace DaprDynamo.Core.Ring;

/// <summary>
/// The quorum of Paxos: more than half of a key's replicas. During a ring change it is a joint quorum, a majority of both the old and the
/// new replicas, so that it intersects the quorums before and after the change.
/// </summary>
public static class Majority
{
    /// <summary>Returns the size of the smallest majority of this many replicas.</summary>
    public static int Of(int count) => (count / 2) + 1;

    /// <summary>Returns whether the selected members form a majority of every one of a key's replica sets.</summary>
    /// <param name="replicaSets">The key's replica sets: normally one, or the old and the new set during a ring change.</param>
    /// <param name="includes">Selects the members to count, by node ID.</param>
    public static bool IsReachedBy(ImmutableArray<ImmutableArray<string>> replicaSets, Func<string, bool> includes) =>
        IsReachedBy(replicaSets, includes, static (includes, nodeId) => includes(nodeId), quorumSize: 1);

    /// <summary>
    /// Returns whether the selected members form both a majority and a write quorum of every one of a key's replica sets.
    /// </summary>
    /// <param name="replicaSets">The key's replica sets: normally one, or the old and the new set during a ring change.</param>
    /// <param name="state">The first argument of <paramref name="includes"/>, which then needs no closure.</param>
    /// <param name="includes">Selects the members to count, by node ID.</param>
    /// <param name="quorumSize">The write quorum. A replica set with fewer members than this needs all of them.</param>
    public static bool IsReachedBy<TState>(
        ImmutableArray<ImmutableArray<string>> replicaSets, TState state, Func<TState, string, bool> includes, int quorumSize)
    {
        foreach (var group in replicaSets)
        {
            var count = 0;
            foreach (var nodeId in group)
            {
                count += includes(state, nodeId) ? 1 : 0;
            }

            if (count < Of(group.Length) || count < Math.Min(quorumSize, group.Length))
            {
                return false;
            }
        }

        return true;
    }
}
