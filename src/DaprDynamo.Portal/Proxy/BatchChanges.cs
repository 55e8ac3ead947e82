using System.Globalization;
using DaprDynamo.HttpApi.Guard;
using DaprDynamo.Portal.Audit;

namespace DaprDynamo.Portal.Proxy;

/// <summary>Summarizes a batch for the audit log.</summary>
internal static class BatchChanges
{
    private const int MaxListedOperations = 5;

    /// <summary>
    /// Describes, for the audit log, the first few operations of a batch that have the given effect, such as a write or a TTL renewal.
    /// </summary>
    /// <returns>Null if no operation has that effect.</returns>
    internal static string? Describe(BatchEffects batch, RequestEffect effect)
    {
        var changes = batch.Changes.Where(change => change.Effect == effect).ToList();
        if (changes.Count == 0)
        {
            return null;
        }

        var named =
            string.Join(", ", changes.Take(MaxListedOperations).Select(change => $"{change.Verb} key {AuditLog.TruncateKey(change.Key)}"));
        var more = changes.Count - MaxListedOperations;
        return more > 0 ? string.Create(CultureInfo.InvariantCulture, $"{named}, and {more:N0} more in one batch") : named;
    }
}
