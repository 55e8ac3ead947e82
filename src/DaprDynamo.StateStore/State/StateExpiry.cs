using System.Globalization;
using DaprDynamo.Client;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.StateStore.State;

/// <summary>Converts between the store's expiry and the metadata in which Dapr sends and reports a TTL.</summary>
internal static class StateExpiry
{
    private const string TimeToLiveName = "ttlInSeconds";
    private const string ExpireTimeName = "ttlExpireTime";

    /// <summary>
    /// Reads the expiry from a write's metadata. As in Dapr's Redis component, 0 and -1 mean that the value never expires. So does a TTL
    /// beyond the store's maximum, because shortening it would delete the value earlier than the application asked.
    /// </summary>
    /// <exception cref="Grpc.Core.RpcException">The TTL is not a whole number of -1 or more.</exception>
    internal static ValueExpiry Parse(IEnumerable<KeyValuePair<string, string>> metadata)
    {
        var text = metadata.FirstOrDefault(static entry => entry.Key.Equals(TimeToLiveName, StringComparison.OrdinalIgnoreCase)).Value;
        if (string.IsNullOrEmpty(text))
        {
            return ValueExpiry.Never;
        }

        if (!long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var seconds) || seconds < -1)
        {
            throw StateErrors.InvalidRequest($"'{TimeToLiveName}' must be a whole number of seconds, or -1 for no expiry.");
        }

        return seconds is > 0 and <= KeyApi.MaxTimeToLiveSeconds ? ValueExpiry.After(TimeSpan.FromSeconds(seconds)) : ValueExpiry.Never;
    }

    /// <summary>Adds the expiry to a read's metadata, in RFC 3339 format. Adds nothing if the value never expires.</summary>
    internal static void AddTo(IDictionary<string, string> metadata, DateTimeOffset? expiresAt)
    {
        if (expiresAt is { } time)
        {
            metadata[ExpireTimeName] = time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        }
    }
}
