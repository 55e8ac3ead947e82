using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Keys;

/// <summary>How one node's copy of a key compares with the other copies.</summary>
public enum ReplicaStatus
{
    /// <summary>The copy includes every write that any other copy has.</summary>
    UpToDate,

    /// <summary>The copy is stale: another copy has all of its writes, and newer ones.</summary>
    Stale,

    /// <summary>The copy has diverged: it and another copy each have writes that the other lacks.</summary>
    Diverged,

    /// <summary>The node has no record of the key, but another node has one.</summary>
    Missing,

    /// <summary>No node that responded has a record of the key.</summary>
    Unknown,

    /// <summary>The node did not respond.</summary>
    Unreachable,
}

/// <summary>One node's copy of a key, and how it compares with the other copies.</summary>
/// <param name="PreferenceIndex">The node's zero-based index in the preference list; null if it is a fallback.</param>
/// <param name="Replica">The node's response; null if it did not respond.</param>
/// <param name="Status">The result of the comparison.</param>
public sealed record ComparedReplica(string NodeId, int? PreferenceIndex, ReplicaResponse? Replica, ReplicaStatus Status);

/// <summary>Compares the nodes' copies of a key by their causal contexts.</summary>
public static class ReplicaComparison
{
    /// <summary>
    /// Compares the copies. The key's replicas come first, in the order of the preference list, followed by other nodes that hold a record
    /// or a hint.
    /// </summary>
    /// <param name="primaries">The preference list.</param>
    /// <param name="responses">Each node's response by node ID; null for a node that did not respond.</param>
    public static IReadOnlyList<ComparedReplica> CompareCopies(
        IReadOnlyList<string> primaries, IReadOnlyDictionary<string, ReplicaResponse?> responses)
    {
        var contexts = responses.Where(node => node.Value?.Record is not null)
            .ToDictionary(node => node.Key, node => ParsedCausalContext.Parse(node.Value!.Record!.Context), StringComparer.Ordinal);
        var owners = primaries.Select((nodeId, index) => Compare(nodeId, index));
        var others = responses
            .Where(node => !primaries.Contains(node.Key) && node.Value is { Record: not null } or { Hints.Count: > 0 })
            .OrderBy(node => node.Key, StringComparer.Ordinal).Select(node => Compare(node.Key, null));
        return [.. owners, .. others];

        ComparedReplica Compare(string nodeId, int? index)
        {
            var replica = responses.GetValueOrDefault(nodeId);
            return new(nodeId, index, replica, replica is null ? ReplicaStatus.Unreachable : StatusOf(nodeId));
        }

        ReplicaStatus StatusOf(string nodeId)
        {
            if (!contexts.TryGetValue(nodeId, out var own))
            {
                return contexts.Count > 0 ? ReplicaStatus.Missing : ReplicaStatus.Unknown;
            }

            var unknown = contexts.Values.Where(other => !own.Descends(other)).ToList();
            if (unknown.Count == 0)
            {
                return ReplicaStatus.UpToDate;
            }

            return unknown.Exists(other => !other.Descends(own)) ? ReplicaStatus.Diverged : ReplicaStatus.Stale;
        }
    }
}
