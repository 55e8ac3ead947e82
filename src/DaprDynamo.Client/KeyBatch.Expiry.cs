using System.Runtime.CompilerServices;
using DaprDynamo.Client.Keys;

namespace DaprDynamo.Client;

/// <content>Writes that take a <see cref="ValueExpiry"/>.</content>
public sealed partial class KeyBatch
{
    /// <summary>
    /// Adds an unconditional create with the given expiry. See
    /// <see cref="DaprDynamoClient.CreateAsync{T}(string, T, ValueExpiry, int?, CancellationToken)"/>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="expiry">When the value expires.</param>
    /// <param name="quorum">The number of replicas that must store the write; null for the cluster's default.</param>
    [OverloadResolutionPriority(-1)]
    public BatchOperation<CreateResult<T>> Create<T>(string key, T value, ValueExpiry expiry, int? quorum = null) => Add(
        key,
        values => KeyRequest.Create(key, values.Serialize(value), quorum, expiry),
        (response, json) => response.ToCreateResult(value, json),
        (client, token) => client.CreateAsync(key, value, expiry, quorum, token));

    /// <summary>
    /// Adds an unconditional write with the given expiry. See
    /// <see cref="DaprDynamoClient.PutAsync{T}(string, T, string, ValueExpiry, int?, CancellationToken)"/>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="clock">The <see cref="Versioned{T}.Clock"/> of the read that this write is based on.</param>
    /// <param name="expiry">When the value expires.</param>
    /// <param name="quorum">The number of replicas that must store the write; null for the cluster's default.</param>
    [OverloadResolutionPriority(-1)]
    public BatchOperation<string> Put<T>(string key, T value, string clock, ValueExpiry expiry, int? quorum = null)
    {
        ArgumentNullException.ThrowIfNull(clock);
        return Add(
            key,
            values => KeyRequest.Put(key, values.Serialize(value), clock, quorum, expiry),
            (response, _) => response.ToPutResult(value),
            (client, token) => client.PutAsync(key, value, clock, expiry, quorum, token));
    }

    /// <summary>
    /// Adds an atomic create with the given expiry. See
    /// <see cref="DaprDynamoClient.TryCreateAsync{T}(string, T, ValueExpiry, int?, CancellationToken)"/>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="expiry">When the value expires.</param>
    /// <param name="quorum">The number of replicas that must store the write; null for the cluster's default.</param>
    [OverloadResolutionPriority(-1)]
    public BatchOperation<CreateResult<T>> TryCreate<T>(string key, T value, ValueExpiry expiry, int? quorum = null) => Add(
        key,
        values => KeyRequest.CreateIfAbsent(key, values.Serialize(value), quorum, expiry),
        (response, json) => response.ToCreateResult(value, json),
        (client, token) => client.TryCreateAsync(key, value, expiry, quorum, token));

    /// <summary>
    /// Adds a compare-and-swap with the given expiry. See
    /// <see cref="DaprDynamoClient.TryReplaceAsync{T}(string, T, string, ValueExpiry, int?, CancellationToken)"/>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="etag">The <see cref="Versioned{T}.ETag"/> that the key must still have, or <c>*</c> to match any value.</param>
    /// <param name="expiry">When the value expires. <see cref="ValueExpiry.Never"/> removes the key's expiry.</param>
    /// <param name="quorum">The number of replicas that must store the write; null for the cluster's default.</param>
    [OverloadResolutionPriority(-1)]
    public BatchOperation<ReplaceResult<T>> TryReplace<T>(string key, T value, string etag, ValueExpiry expiry, int? quorum = null)
    {
        var tag = EntityTags.Parse(etag);
        return Add(
            key,
            values => KeyRequest.ReplaceIfMatch(key, values.Serialize(value), tag, quorum, expiry),
            (response, json) => response.ToReplaceResult(value, json),
            (client, token) => client.TryReplaceAsync(key, value, etag, expiry, quorum, token));
    }

    /// <summary>
    /// Adds an overwrite with the given expiry. See
    /// <see cref="DaprDynamoClient.OverwriteAsync{T}(string, T, ValueExpiry, int?, CancellationToken)"/>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="expiry">When the value expires.</param>
    /// <param name="quorum">The number of replicas that must store the write; null for the cluster's default.</param>
    [OverloadResolutionPriority(-1)]
    public BatchOperation<Versioned<T>> Overwrite<T>(string key, T value, ValueExpiry expiry, int? quorum = null) => Add(
        key,
        values => KeyRequest.Overwrite(key, values.Serialize(value), quorum, expiry),
        (response, _) => response.ToOverwriteResult(value),
        (client, token) => client.OverwriteAsync(key, value, expiry, quorum, token));
}
