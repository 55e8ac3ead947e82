using DaprDynamo.Client;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Detects that an open key's expiry was extended, which causes no event. It uses the admin API, so that the periodic checks do not count
/// as requests in charts and traces.
/// </summary>
/// <param name="pages">Reads a key's expiry without its values.</param>
/// <param name="replicas">Reads the expiry of each sibling.</param>
internal sealed class RenewalCheck(KeyPageReader pages, ReplicaReader replicas)
{
    /// <summary>Compares the stored expiries with those that a page shows.</summary>
    /// <returns>True if an expiry is later than the one shown. False if none is, or the nodes do not respond.</returns>
    internal async Task<bool> WasRenewedAsync(string key, KeyState shown, CancellationToken cancellationToken)
    {
        if (shown.Current.HasConflict && shown.ExpiryBySibling is { } before)
        {
            var now = SiblingExpiries.Find(shown.Current, await replicas.ReadAsync(key, cancellationToken));
            return now is not null && now.Zip(before).Any(expiry => expiry.First > expiry.Second);
        }

        try
        {
            var page = await pages.ReadAsync(key, after: "", limit: 1, cancellationToken);
            return page.Keys.Any(listed => listed.Key == key && listed.ExpiresAt > shown.Current.ExpiresAt);
        }
        catch (DaprDynamoException)
        {
            return false;
        }
    }
}
