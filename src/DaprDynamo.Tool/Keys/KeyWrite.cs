using System.Text.Json;
using DaprDynamo.Backup.Edits;
using DaprDynamo.Client;

namespace DaprDynamo.Tool.Keys;

/// <summary>The result of a write.</summary>
/// <param name="IsWritten">Whether the value was written.</param>
/// <param name="Current">The key's state after the attempt.</param>
internal sealed record WriteOutcome(bool IsWritten, Versioned<JsonElement> Current);

/// <summary>A write that the user requested, with one method for each mode of <c>put</c>.</summary>
/// <param name="Quorum">The number of replicas that must acknowledge the write; null for the cluster's default.</param>
/// <param name="Expiry">The requested expiry; null for the default of the mode.</param>
internal sealed record KeyWrite(string Key, JsonElement Value, int? Quorum, ValueExpiry? Expiry)
{
    /// <summary>
    /// Creates the key or replaces its value with compare-and-swap, so that no concurrent write is lost. Writes nothing if the key has
    /// siblings, because the user must decide how to resolve them.
    /// </summary>
    internal async Task<WriteOutcome> PutAsync(DaprDynamoClient keys, CancellationToken cancellationToken)
    {
        var found = await keys.GetAsync<JsonElement>(Key, ReadConsistency.Strong, Quorum, cancellationToken);
        if (found.HasConflict)
        {
            return new(IsWritten: false, found);
        }

        if (!found.Exists)
        {
            return await CreateAsync(keys, cancellationToken);
        }

        return await ReplaceAsync(keys, found.ETag!, cancellationToken);
    }

    /// <summary>Writes the value if the key has none.</summary>
    internal async Task<WriteOutcome> CreateAsync(DaprDynamoClient keys, CancellationToken cancellationToken)
    {
        var created = await keys.TryCreateAsync(Key, Value, Expiry ?? ValueExpiry.Never, Quorum, cancellationToken);
        return new(created.Created, created.Current);
    }

    /// <summary>Writes the value if the key's ETag matches.</summary>
    internal async Task<WriteOutcome> ReplaceAsync(DaprDynamoClient keys, string etag, CancellationToken cancellationToken)
    {
        var replaced = await keys.TryReplaceAsync(Key, Value, etag, Expiry ?? ValueExpiry.Keep, Quorum, cancellationToken);
        return new(replaced.Replaced, replaced.Current);
    }

    /// <summary>Replaces all values, including siblings.</summary>
    internal async Task<WriteOutcome> OverwriteAsync(DaprDynamoClient keys, CancellationToken cancellationToken) =>
        new(true, await keys.OverwriteAsync(Key, Value, Expiry ?? ValueExpiry.Never, Quorum, cancellationToken));

    /// <summary>
    /// Writes the value with the vector clock from an earlier read. It replaces the values that this read returned, and any values written
    /// since then remain as siblings.
    /// </summary>
    internal async Task<WriteOutcome> PutWithClockAsync(OperatorWrites writes, string clock, CancellationToken cancellationToken)
    {
        var after = await writes.PutAsync(Key, Value, clock, Expiry ?? ValueExpiry.Never, Quorum, cancellationToken);
        return new(true, new([Value], after, Coordinator: null));
    }
}
