using System.Text.Json;
using DaprDynamo.Contracts.Admin;

namespace DaprDynamo.Portal.Keys;

/// <summary>Matches each sibling to the dot of the write that created it. The key API hides dots, but the admin API returns them.</summary>
public static class SiblingOrigins
{
    /// <summary>Returns each sibling's dot; null for a sibling that none of the records contains.</summary>
    /// <param name="siblings">The values that a read returned.</param>
    /// <param name="records">The replicas' records of the key.</param>
    public static IReadOnlyList<string?> FindDots(IReadOnlyList<JsonElement> siblings, IEnumerable<ReplicaRecordResponse> records)
    {
        var left = records.SelectMany(record => record.Dots.Zip(record.Values))
            .DistinctBy(write => write.First, StringComparer.Ordinal).ToList();
        return [.. siblings.Select(Take)];

        // Returns the dot (write ID) of a stored value that equals the sibling, and removes it from the candidates. Two writes may have
        // stored equal values, and each needs its own dot.
        string? Take(JsonElement sibling)
        {
            var index = left.FindIndex(write => JsonEquality.AreEqual(write.Second, sibling));
            if (index < 0)
            {
                return null;
            }

            var dot = left[index].First;
            left.RemoveAt(index);
            return dot;
        }
    }
}
