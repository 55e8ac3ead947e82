using System.Text.Json;
using DaprDynamo.Client;

namespace DaprDynamo.Portal.Keys;

/// <summary>Finds each sibling's own expiry in the replicas' records. The key API reports only the latest expiry of a key.</summary>
internal static class SiblingExpiries
{
    /// <summary>Returns each value's expiry, which is null for a value that never expires.</summary>
    /// <returns>Null if the replicas do not report all expiries, because they are stale or unreachable.</returns>
    internal static IReadOnlyList<DateTimeOffset?>? Find(Versioned<JsonElement> read, IEnumerable<ComparedReplica> replicas)
    {
        if (!read.HasConflict)
        {
            return [.. read.Siblings.Select(_ => read.ExpiresAt)];
        }

        // A stale replica may hold a replaced write with an equal value, so it is left out. Later expiries come first, because a renewal
        // may not have reached every replica, and a record may still hold an expired write with an equal value.
        var writes = replicas.Where(replica => replica.Status != ReplicaStatus.Stale)
            .Select(replica => replica.Replica?.Record)
            .SelectMany(record => record?.Expiries is null ? [] : record.Dots.Zip(record.Values, record.Expiries))
            .Select(write => (Dot: write.First, Value: write.Second, Expiry: write.Third))
            .OrderByDescending(write => SortKeyOf(write.Expiry))
            .DistinctBy(write => write.Dot, StringComparer.Ordinal)
            .ToList();
        var expiries = new List<DateTimeOffset?>();
        foreach (var sibling in read.Siblings)
        {
            var index = writes.FindIndex(write => JsonEquality.AreEqual(write.Value, sibling));
            if (index < 0)
            {
                return null;
            }

            expiries.Add(writes[index].Expiry);
            writes.RemoveAt(index);
        }

        var isOlderThanRead = expiries.Max(SortKeyOf) < SortKeyOf(read.ExpiresAt);
        return isOlderThanRead ? null : expiries;
    }

    /// <summary>Returns a time by which expiries can be ordered. A value that never expires comes last.</summary>
    internal static DateTimeOffset SortKeyOf(DateTimeOffset? expiry) => expiry ?? DateTimeOffset.MaxValue;
}
