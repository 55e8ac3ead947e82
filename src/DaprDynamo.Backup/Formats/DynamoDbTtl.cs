using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Backup.Formats;

/// <summary>
/// Reads a TTL attribute as DynamoDB does, so that an import keeps exactly the items that the table would keep. DynamoDB takes only a
/// number, always as seconds, and ignores a time more than five years ago. No value makes an item invalid.
/// </summary>
internal sealed class DynamoDbTtl(DateTimeOffset now, ImportNotes notes)
{
    private readonly long _earliestSeconds = now.AddYears(-5).ToUnixTimeSeconds();
    private readonly long _latestSeconds = now.AddSeconds(KeyApi.MaxExpiryAheadSeconds).ToUnixTimeSeconds();

    /// <param name="attribute">The attribute as plain JSON.</param>
    /// <returns>Null if the item never expires.</returns>
    internal DateTimeOffset? Read(long line, JsonElement attribute)
    {
        var reason = attribute.ValueKind != JsonValueKind.Number ? "is not a number, which DynamoDB ignores" : attribute.GetDouble() switch
        {
            var seconds when seconds < _earliestSeconds => "is more than five years ago, which DynamoDB ignores",
            var seconds when seconds > _latestSeconds => "is in milliseconds, or more than ten years ahead",
            _ => null,
        };
        if (reason is null)
        {
            return DateTimeOffset.FromUnixTimeMilliseconds((long)(attribute.GetDecimal() * 1000));
        }

        notes.Add(line, $"The TTL {reason}, so the key will not expire.");
        return null;
    }

    /// <summary>Notes an item that has the attribute only in another spelling.</summary>
    internal void IgnoreSimilarName(long line) =>
        notes.Add(line, "The name of the TTL attribute is spelled differently, which DynamoDB ignores, so the key will not expire.");
}
