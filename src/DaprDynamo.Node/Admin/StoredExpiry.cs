namespace DaprDynamo.Node.Admin;

/// <summary>Converts a value's stored expiry for the admin API.</summary>
internal static class StoredExpiry
{
    /// <summary>Returns the time at which a value expires; null if it never expires.</summary>
    /// <param name="expiresAtMs">The stored expiry, in milliseconds since the Unix epoch; 0 for none.</param>
    internal static DateTimeOffset? ToTime(long expiresAtMs) =>
        expiresAtMs == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(expiresAtMs);
}
