using System.Text.Json;
using DaprDynamo.Client;

namespace DaprDynamo.Tool.Keys;

/// <summary>A key's state, as <c>--json</c> prints it.</summary>
/// <param name="Values">The key's values: empty if it has none, and several if concurrent writes left siblings.</param>
/// <param name="Clock">The value for <c>--clock</c>; null if the key has no value.</param>
/// <param name="Etag">The value for <c>--if-match</c>; null if the key has no value.</param>
/// <param name="ExpiresAt">The time at which the last value expires; null if a value never expires or there is no value.</param>
internal sealed record KeyOutput(string Key, IReadOnlyList<JsonElement> Values, string? Clock, string? Etag, DateTimeOffset? ExpiresAt)
{
    internal static KeyOutput Of(string key, Versioned<JsonElement> current) =>
        new(key, current.Siblings, current.Clock, current.ETag, current.ExpiresAt);
}
