using System.Linq.Expressions;

namespace DaprDynamo.Client;

/// <summary>
/// Increments whose path is an expression, such as <c>x => x.Unread</c>. Each sends a <see cref="KeyPatch{T}"/>, so a fake of
/// <see cref="IDaprDynamoClient"/> receives a call of <see cref="IDaprDynamoClient.PatchAsync"/>.
/// </summary>
public static class TypedIncrementExtensions
{
    /// <summary>Atomically adds an amount to a member of a key's value. See <see cref="DaprDynamoClient.IncrementAsync"/>.</summary>
    /// <typeparam name="T">The type of the key's value.</typeparam>
    /// <param name="client">The client.</param>
    /// <param name="key">The key, 1 to 1,024 bytes of UTF-8.</param>
    /// <param name="path">Selects the number.</param>
    /// <param name="amount">The amount to add; negative to subtract.</param>
    /// <param name="min">The lowest allowed result; null for no limit.</param>
    /// <param name="max">The highest allowed result; null for no limit.</param>
    /// <param name="options">The options; null to create a missing key, and to keep the expiry of an existing one.</param>
    /// <param name="cancellationToken">Cancels the request. The write may still take effect.</param>
    /// <returns>The new number, or which limit or condition has rejected the increment.</returns>
    /// <exception cref="ArgumentException">The key, the path or an option is invalid.</exception>
    /// <exception cref="NotSupportedException">The increment would not have the effect that it has in C#.</exception>
    /// <exception cref="DaprDynamoException">The stored value does not allow the increment, or the request failed.</exception>
    public static Task<PatchResult> IncrementAsync<T>(
        this IDaprDynamoClient client,
        string key,
        Expression<Func<T, object?>> path,
        decimal amount = 1,
        decimal? min = null,
        decimal? max = null,
        PatchOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        var patch = new KeyPatch<T>().Increment(path, amount, min, max);
        return client.PatchAsync(key, patch, PatchOptions.ForIncrement(options), cancellationToken);
    }

    /// <summary>Adds an increment of a member to a batch. See <see cref="IncrementAsync"/>.</summary>
    /// <exception cref="ArgumentException">The key or the path is invalid.</exception>
    public static BatchOperation<PatchResult> Increment<T>(
        this KeyBatch batch,
        string key,
        Expression<Func<T, object?>> path,
        decimal amount = 1,
        decimal? min = null,
        decimal? max = null,
        PatchOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(batch);
        return batch.Patch(key, new KeyPatch<T>().Increment(path, amount, min, max), PatchOptions.ForIncrement(options));
    }

    /// <summary>Adds an increment of a member, whose rejection rejects the transaction. See <see cref="IncrementAsync"/>.</summary>
    /// <exception cref="ArgumentException">The key, the path or an option is invalid.</exception>
    public static BatchOperation<PatchResult> Increment<T>(
        this KeyTransaction transaction,
        string key,
        Expression<Func<T, object?>> path,
        decimal amount = 1,
        decimal? min = null,
        decimal? max = null,
        PatchOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        return transaction.Patch(key, new KeyPatch<T>().Increment(path, amount, min, max), PatchOptions.ForIncrement(options));
    }
}
