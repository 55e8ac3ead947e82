using System.Text.Json;

namespace DaprDynamo.Contracts.Admin;

/// <summary>One node's local copy of a key, read without contacting other nodes: the response of <c>GET /admin/replica?key=</c>.</summary>
public sealed record ReplicaResponse
{
    /// <summary>The node's ID.</summary>
    public required string NodeId { get; init; }

    /// <summary>Whether the node is one of the key's replicas.</summary>
    public required bool IsReplica { get; init; }

    /// <summary>The node's record of the key; null if it has none.</summary>
    public ReplicaRecordResponse? Record { get; init; }

    /// <summary>
    /// The node's hints for this key, indexed by the ID of the target member. A hint is a write that the node holds until the target member
    /// is reachable again.
    /// </summary>
    public required IReadOnlyDictionary<string, ReplicaRecordResponse> Hints { get; init; }
}

/// <summary>A key's record, as one node stores it.</summary>
/// <param name="Values">The values that are current as far as this node knows; empty if the key is deleted.</param>
/// <param name="Dots">For each value, the unique ID (called a dot) of the write that created the value.</param>
/// <param name="Context">
/// The record's causal context, as readable text. The causal context is the set of all writes that have been merged into the record,
/// including the writes that created the current values.
/// </param>
/// <param name="Digest">A hash of the record, as 16 hexadecimal digits. Equal records have equal digests.</param>
/// <param name="ChangedAt">When the node last changed the record, according to that node's clock.</param>
public sealed record ReplicaRecordResponse(
    IReadOnlyList<JsonElement> Values, IReadOnlyList<string> Dots, string Context, string Digest, DateTimeOffset ChangedAt)
{
    /// <summary>For each value, when it expires, or null if it never does.</summary>
    public IReadOnlyList<DateTimeOffset?>? Expiries { get; init; }
}
