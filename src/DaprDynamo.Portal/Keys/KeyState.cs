using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Contracts.Admin;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Portal.Keys;

/// <summary>The result of reading a key for the key page: its values, and each replica's copy.</summary>
public sealed record KeyState
{
    /// <summary>Creates the state from a read and the replicas' copies.</summary>
    public KeyState(Versioned<JsonElement> current, IReadOnlyList<ComparedReplica> replicas)
    {
        Current = current;
        Replicas = replicas;
        var records = replicas.Select(replica => replica.Replica?.Record).OfType<ReplicaRecordResponse>();
        CoordinatorIdBySibling =
            [.. SiblingOrigins.FindDots(current.Siblings, records).Select(dot => dot is null ? null : ParsedCausalContext.NodeOf(dot))];
        ExpiryBySibling = SiblingExpiries.Find(current, replicas);
        SizeBytes = current.Siblings.Sum(sibling => CompactJson.Of(sibling).Length);

        var unwrapped = current.Siblings.Select(DaprValue.Unwrap).ToList();
        IsInDaprEnvelope = unwrapped is [not null];
        Values = [.. unwrapped.Zip(current.Siblings, (json, stored) => json ?? stored)];
        Text = string.Join("\n", Values.Select(JsonIndenter.Indent));
        Binaries = Values is [var only] ? BinaryValue.FindIn(only) : [];
    }

    /// <summary>The key's values, clock and ETag.</summary>
    public Versioned<JsonElement> Current { get; }

    /// <summary>Each node's copy of the key.</summary>
    public IReadOnlyList<ComparedReplica> Replicas { get; }

    /// <summary>For each value, the node that coordinated its write; null if no replica that responded has the value.</summary>
    public IReadOnlyList<string?> CoordinatorIdBySibling { get; }

    /// <summary>For each value, its own expiry or null for none. The list is null if the replicas do not report the expiries.</summary>
    public IReadOnlyList<DateTimeOffset?>? ExpiryBySibling { get; }

    /// <summary>The earliest known expiry of a value; null if there is none.</summary>
    public DateTimeOffset? EarliestExpiry => ExpiryBySibling?.Min() ?? Current.ExpiresAt;

    /// <summary>The values for viewing and editing: the stored ones, or the JSON in an envelope of the Dapr state store.</summary>
    public IReadOnlyList<JsonElement> Values { get; }

    /// <summary>Whether the key's only value is JSON in an envelope of the Dapr state store.</summary>
    public bool IsInDaprEnvelope { get; }

    /// <summary>The indented value for viewing and editing. Siblings are separated by line breaks. Empty if the key has no value.</summary>
    public string Text { get; }

    /// <summary>The data URLs in the key's only value; empty if it has no value or several.</summary>
    public IReadOnlyList<BinaryValue> Binaries { get; }

    /// <summary>The total stored size of the values, in bytes.</summary>
    public int SizeBytes { get; }

    /// <summary>Returns a value's own expiry or, if that is unknown, the latest expiry of all values; null for none.</summary>
    /// <param name="sibling">The value's index.</param>
    public DateTimeOffset? ExpiryOf(int sibling) => ExpiryBySibling is null ? Current.ExpiresAt : ExpiryBySibling[sibling];
}
