using DaprDynamo.StateStore.Protocol;

namespace DaprDynamo.StateStore.State;

/// <summary>
/// Moves the markers of Dapr's outbox under a prefix. The sidecar names them <c>outbox-</c> and a UUID, without the application's prefix.
/// Applications with their own tokens would otherwise need a shared right to them, and could delete each other's markers.
/// </summary>
/// <param name="prefix">The component's <c>outboxKeyPrefix</c>; empty to leave all keys unchanged.</param>
internal readonly struct OutboxMarkers(string prefix)
{
    private const string MarkerStart = "outbox-";

    internal static bool IsMarker(string key) =>
        key.StartsWith(MarkerStart, StringComparison.Ordinal) && Guid.TryParseExact(key.AsSpan(MarkerStart.Length), "D", out _);

    // The sidecar writes a marker in a transaction, and then reads and deletes it alone.
    internal TransactRequest Move(TransactRequest request)
    {
        foreach (var set in request.Operations.Select(static operation => operation.Set).OfType<SetRequest>())
        {
            set.Key = KeyFor(set.Key);
        }

        return request;
    }

    internal string KeyFor(string key) => prefix.Length > 0 && IsMarker(key) ? prefix + key : key;
}
