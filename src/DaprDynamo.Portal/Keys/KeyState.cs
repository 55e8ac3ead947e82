using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Portal.Keys;

/// <summary>The result of reading a key for the key page: its values, and each replica's copy.</summary>
/// <param name="Current">The key's values, clock and ETag.</param>
/// <param name="Replicas">Each node's copy of the key.</param>
public sealed record KeyState(Versioned<JsonElement> Current, IReadOnlyList<ComparedReplica> Replicas)
{
    /// <summary>For each value, the node that coordinated its write; null if no replica that responded has the value.</summary>
    public IReadOnlyList<string?> CoordinatorIdBySibling { get; } =
    [
        .. SiblingOrigins.FindDots(Current.Siblings, Replicas.Select(replica => replica.Replica?.Record).OfType<ReplicaRecordResponse>())
            .Select(dot => dot is null ? null : ParsedCausalContext.NodeOf(dot)),
    ];

    /// <summary>For each value, its own expiry or null for none. The list is null if the replicas do not report the expiries.</summary>
    public IReadOnlyList<DateTimeOffset?>? ExpiryBySibling { get; } = SiblingExpiries.Find(Current, Replicas);

    /// <summary>The earliest known expiry of a value; null if there is none.</summary>
    public DateTimeOffset? EarliestExpiry => ExpiryBySibling?.Min() ?? Current.ExpiresAt;

    /// <summary>The values for viewing and editing: the stored ones, or the JSON in an envelope of the Dapr state store.</summary>
    public IReadOnlyList<JsonElement> Values { get; } = ValuesOf(Current);

    /// <summary>Whether the key's only value is JSON in an envelope of the Dapr state store.</summary>
    public bool IsInDaprEnvelope { get; } = Current.Siblings is [var only] && DaprValue.Unwrap(only) is not null;

    /// <summary>The indented value for viewing and editing. Siblings are separated by line breaks. Empty if the key has no value.</summary>
    public string Text { get; } = string.Join("\n", ValuesOf(Current).Select(JsonIndenter.Indent));

    /// <summary>The data URLs in the key's only value; empty if it has no value or several.</summary>
    public IReadOnlyList<BinaryValue> Binaries { get; } = ValuesOf(Current) is [var only] ? BinaryValue.FindIn(only) : [];

    /// <summary>The total stored size of the values, in bytes.</summary>
    public int SizeBytes { get; } = Current.Siblings.Sum(sibling => CompactJson.Of(sibling).Length);

    /// <summary>Returns a value's own expiry or, if that is unknown, the latest expiry of all values; null for none.</summary>
    /// <param name="sibling">The value's index.</param>
    public DateTimeOffset? ExpiryOf(int sibling) => ExpiryBySibling is null ? Current.ExpiresAt : ExpiryBySibling[sibling];

    private static JsonElement[] ValuesOf(Versioned<JsonElement> read) =>
        [.. read.Siblings.Select(stored => DaprValue.Unwrap(stored) ?? stored)];
}
