using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.LocalCluster.Output;

namespace DaprDynamo.LocalCluster.Keys;

/// <summary>What came of a write.</summary>
/// <param name="IsWritten">Whether the value was written.</param>
/// <param name="Held">What the key holds now.</param>
internal sealed record WriteOutcome(bool IsWritten, Versioned<JsonElement> Held);

/// <summary>A write as somebody asks for it on the command line.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value.</param>
/// <param name="Quorum">How many replicas must have it; null for the cluster's default.</param>
/// <param name="TimeToLive">How long it lasts; null when that is not said.</param>
internal sealed record KeyWrite(string Key, JsonElement Value, int? Quorum, TimeSpan? TimeToLive)
{
    /// <summary>
    /// Writes the value in place of the one that is there, or as the first. Loses nothing that somebody else writes at the same time, and
    /// leaves several concurrent values alone: which of them count is for a person to say.
    /// </summary>
    internal async Task<WriteOutcome> PutAsync(DaprDynamoClient keys, CancellationToken cancellationToken)
    {
        var found = await keys.GetAsync<JsonElement>(Key, ReadConsistency.Strong, Quorum, cancellationToken);
        return found.HasConflict ? new(false, found)
            : !found.Exists ? await CreateAsync(keys, cancellationToken)
            : await ReplaceAsync(
                keys,
                found.ETag ?? throw new ToolException(
                    "A node runs an older release that does not support conditional writes. Upgrade that node, or use --clock."),
                cancellationToken);
    }

    /// <summary>Writes the value if the key has none.</summary>
    internal async Task<WriteOutcome> CreateAsync(DaprDynamoClient keys, CancellationToken cancellationToken)
    {
        var created = await keys.TryCreateAsync(Key, Value, Quorum, TimeToLive, cancellationToken);
        return new(created.Created, created.Current);
    }

    /// <summary>Writes the value if the key still holds what was read.</summary>
    internal async Task<WriteOutcome> ReplaceAsync(DaprDynamoClient keys, string etag, CancellationToken cancellationToken)
    {
        var replaced = await keys.TryReplaceAsync(Key, Value, etag, Quorum, TimeToLive, cancellationToken);
        return new(replaced.Replaced, replaced.Current);
    }

    /// <summary>Writes the value in place of whatever is there.</summary>
    internal async Task<WriteOutcome> OverwriteAsync(DaprDynamoClient keys, CancellationToken cancellationToken) =>
        new(true, await keys.OverwriteAsync(Key, Value, Quorum, TimeToLive, cancellationToken));

    /// <summary>Writes the value in place of what was read with the clock; what the clock has not seen stays beside it.</summary>
    internal async Task<WriteOutcome> PutBesideAsync(DaprDynamoClient keys, string clock, CancellationToken cancellationToken)
    {
        var after = TimeToLive is { } ttl
            ? await keys.PutAsync(Key, Value, clock, ttl, Quorum, cancellationToken)
            : await keys.PutAsync(Key, Value, clock, Quorum, cancellationToken);
        return new(true, new([Value], after, Coordinator: null));
    }
}
