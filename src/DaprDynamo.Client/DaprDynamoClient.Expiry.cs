using System.Runtime.CompilerServices;
using DaprDynamo.Client.Keys;

namespace DaprDynamo.Client;

/// <content>Writes that take a <see cref="ValueExpiry"/>.</content>
public sealed partial class DaprDynamoClient
{
    /// <summary>
    /// Creates a key, with the given expiry. See
    /// <see cref="CreateAsync{T}(string, T, int?, CancellationToken)"/>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="expiry">When the value expires.</param>
    /// <param name="quorum">The number of replicas that must store the write; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the request. The write may still take effect.</param>
    /// <returns>Whether this call created the key, and the key's current values.</returns>
    /// <exception cref="ArgumentException"><paramref name="expiry"/> is <see cref="ValueExpiry.Keep"/>.</exception>
    [OverloadResolutionPriority(-1)]
    public async Task<CreateResult<T>> CreateAsync<T>(
        string key, T value, ValueExpiry expiry, int? quorum = null, CancellationToken cancellationToken = default)
    {
        var write = KeyRequest.Create(key, Values.Serialize(value), quorum, expiry);
        return await CallAsync("Create", write, response => response.ToCreateResult(value, Json), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Replaces the values that an earlier read returned, with the given expiry. See
    /// <see cref="PutAsync{T}(string, T, string, int?, CancellationToken)"/>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="clock">The <see cref="Versioned{T}.Clock"/> of the read that this write is based on.</param>
    /// <param name="expiry">When the value expires.</param>
    /// <param name="quorum">The number of replicas that must store the write; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the request. The write may still take effect.</param>
    /// <returns>The clock after the write.</returns>
    /// <exception cref="DaprDynamoRequestException">The expiry is to be kept, but the key has no value (status 412).</exception>
    [OverloadResolutionPriority(-1)]
    public async Task<string> PutAsync<T>(
        string key, T value, string clock, ValueExpiry expiry, int? quorum = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(clock);
        var write = KeyRequest.Put(key, Values.Serialize(value), clock, quorum, expiry);
        return await CallAsync("Put", write, response => response.ToPutResult(value), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Atomically creates a key, with the given expiry. See
    /// <see cref="TryCreateAsync{T}(string, T, int?, TimeSpan?, CancellationToken)"/>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="expiry">When the value expires.</param>
    /// <param name="quorum">The number of replicas that must store the write; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the request. The write may still take effect.</param>
    /// <returns>Whether this call created the key, and the key's current values.</returns>
    /// <exception cref="ArgumentException"><paramref name="expiry"/> is <see cref="ValueExpiry.Keep"/>.</exception>
    [OverloadResolutionPriority(-1)]
    public async Task<CreateResult<T>> TryCreateAsync<T>(
        string key, T value, ValueExpiry expiry, int? quorum = null, CancellationToken cancellationToken = default)
    {
        var write = KeyRequest.CreateIfAbsent(key, Values.Serialize(value), quorum, expiry);
        return await CallAsync("TryCreate", write, response => response.ToCreateResult(value, Json), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Replaces a key's values if its ETag still matches, with the given expiry. See
    /// <see cref="TryReplaceAsync{T}(string, T, string, int?, TimeSpan?, CancellationToken)"/>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="etag">The <see cref="Versioned{T}.ETag"/> that the key must still have, or <c>*</c> to match any value.</param>
    /// <param name="expiry">When the value expires. <see cref="ValueExpiry.Never"/> removes the key's expiry.</param>
    /// <param name="quorum">The number of replicas that must store the write; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the request. The write may still take effect.</param>
    /// <returns>Whether the value was written, and the key's current values.</returns>
    /// <exception cref="ArgumentException"><paramref name="etag"/> is neither a quoted ETag nor <c>*</c>.</exception>
    [OverloadResolutionPriority(-1)]
    public async Task<ReplaceResult<T>> TryReplaceAsync<T>(
        string key, T value, string etag, ValueExpiry expiry, int? quorum = null, CancellationToken cancellationToken = default)
    {
        var write = KeyRequest.ReplaceIfMatch(key, Values.Serialize(value), EntityTags.Parse(etag), quorum, expiry);
        return await CallAsync("TryReplace", write, response => response.ToReplaceResult(value, Json), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>
    /// Replaces all of a key's values, with the given expiry. See
    /// <see cref="OverwriteAsync{T}(string, T, int?, TimeSpan?, CancellationToken)"/>.
    /// </summary>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="value">The value.</param>
    /// <param name="expiry">When the value expires.</param>
    /// <param name="quorum">The number of replicas that must store the write; null for the cluster's default.</param>
    /// <param name="cancellationToken">Cancels the request. The write may still take effect.</param>
    /// <returns>The value that was written, with its clock and ETag.</returns>
    /// <exception cref="DaprDynamoRequestException">The expiry is to be kept, but the key has no value (status 412).</exception>
    [OverloadResolutionPriority(-1)]
    public async Task<Versioned<T>> OverwriteAsync<T>(
        string key, T value, ValueExpiry expiry, int? quorum = null, CancellationToken cancellationToken = default)
    {
        var write = KeyRequest.Overwrite(key, Values.Serialize(value), quorum, expiry);
        return await CallAsync("Overwrite", write, response => response.ToOverwriteResult(value), cancellationToken).ConfigureAwait(false);
    }
}
