using DaprDynamo.Client.Transactions;
using DaprDynamo.Client.Updates;

namespace DaprDynamo.Client;

/// <content>Transactions.</content>
public sealed partial class DaprDynamoClient
{
    /// <summary>
    /// Executes operations on any keys, so that all or none of them take effect. It needs a majority of every key's replicas. If a response
    /// is lost, the client retries with the same idempotency key, so the transaction is not applied twice.
    /// </summary>
    /// <example>
    /// <code>
    /// var signUp = new KeyTransaction();
    /// signUp.Create("users/17", user);
    /// signUp.Create($"emails/{user.Email}", "17");
    /// var result = await client.TransactAsync(signUp);
    /// Console.WriteLine(result.Committed ? "Welcome." : $"{result.RejectedKey} is taken.");
    /// </code>
    /// </example>
    /// <param name="transaction">The operations. An empty transaction commits without a request.</param>
    /// <param name="cancellationToken">Cancels the request. The transaction may still take effect.</param>
    /// <returns>Whether the transaction has committed, or which operation's condition was not met.</returns>
    /// <exception cref="DaprDynamoException">
    /// The transaction failed, is invalid or too large, or has a patch that does not fit its value.
    /// <see cref="DaprDynamoException.Outcome"/> indicates whether it may have taken effect.
    /// </exception>
    public Task<TransactionResult> TransactAsync(KeyTransaction transaction, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        var sender = new TransactionSender(_keyConnection, Json, _time)
        {
            Deadline = transaction.Deadline,
            IdempotencyKey = transaction.IdempotencyKey,
        };
        return Telemetry.ObserveAsync("Transact", key: null, () => sender.CommitAsync(transaction, cancellationToken), transaction.Count);
    }

    /// <summary>
    /// Updates several keys atomically: reads them as of one moment, calls <paramref name="update"/>, and commits its operations if none of
    /// the keys has changed since. Otherwise, it starts again.
    /// </summary>
    /// <remarks>
    /// Like <c>UpdateAsync</c>, it writes only what the function has changed in a value that it has read, and keeps that value's expiry.
    /// Concurrent calls through one client or registration take turns on the keys that they change.
    /// </remarks>
    /// <example>
    /// <code>
    /// await client.TransactAsync(["accounts/a", "accounts/b"], (read, write) =>
    /// {
    ///     write.Overwrite("accounts/a", read.Get&lt;int&gt;("accounts/a").Value - 10);
    ///     write.Overwrite("accounts/b", read.Get&lt;int&gt;("accounts/b").Value + 10);
    /// });
    /// </code>
    /// </example>
    /// <param name="keys">The keys to read. Each counts as one of the transaction's 10,000 operations.</param>
    /// <param name="update">
    /// Adds writes and checks, on any keys, to the transaction. It may be called several times. If it adds none, nothing is sent.
    /// An asynchronous function must be <c>async</c> or return a <see cref="Task"/>: a returned <see cref="ValueTask"/> is not awaited.
    /// </param>
    /// <param name="maxTries">The maximum number of attempts, 1 or more. The delay between attempts increases, up to one second.</param>
    /// <param name="cancellationToken">Cancels the update. The transaction may still take effect.</param>
    /// <returns>Whether the transaction has committed, or which of the operations that the function added was rejected.</returns>
    /// <exception cref="DaprDynamoException">
    /// The transaction failed, or every attempt conflicted with other writes. <see cref="DaprDynamoException.Outcome"/> indicates whether
    /// it may have taken effect.
    /// </exception>
    /// <exception cref="NotSupportedException">A change cannot be applied without losing stored data. Nothing was written.</exception>
    public Task<TransactionResult> TransactAsync(
        IEnumerable<string> keys,
        Action<KeySnapshot, KeyTransaction> update,
        int maxTries = KeyUpdate.DefaultMaxTries,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(update);
        return TransactAsync(keys, UpdateAsync, maxTries, cancellationToken);

        Task UpdateAsync(KeySnapshot read, KeyTransaction write)
        {
            update(read, write);
            return Task.CompletedTask;
        }
    }

    /// <inheritdoc cref="TransactAsync(IEnumerable{string}, Action{KeySnapshot, KeyTransaction}, int, CancellationToken)"/>
    public Task<TransactionResult> TransactAsync(
        IEnumerable<string> keys,
        Func<KeySnapshot, KeyTransaction, Task> update,
        int maxTries = KeyUpdate.DefaultMaxTries,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(keys);
        ArgumentNullException.ThrowIfNull(update);
        ArgumentOutOfRangeException.ThrowIfLessThan(maxTries, 1);
        var sender = new TransactionSender(_keyConnection, Json, _time);
        string[] distinctKeys = [.. keys.Distinct(StringComparer.Ordinal)];
        return Telemetry.ObserveAsync("Transact", key: null, () => sender.UpdateAsync(distinctKeys, update, maxTries, cancellationToken));
    }
}
