using DaprDynamo.Client.Batches;

namespace DaprDynamo.Client;

/// <content>The methods that send operations in batches.</content>
public sealed partial class DaprDynamoClient
{
    /// <summary>
    /// Sends multiple operations together, which is much faster than sending a request for each. A batch is not a transaction: each
    /// operation succeeds or fails independently, and the writes to one key apply in order. A failed read throws when you access its
    /// <see cref="BatchOperation{T}.Result"/>. A batch that exceeds the request limits is split into several sequential requests.
    /// </summary>
    /// <example>
    /// <code>
    /// var batch = new KeyBatch();
    /// var cart = batch.Get&lt;Cart&gt;("carts/17");
    /// var order = batch.TryCreate("orders/4711", new Order("carts/17", 3));
    /// await client.BatchAsync(batch);
    /// Console.WriteLine($"Has a cart: {cart.Result.Exists}. Ordered just now: {order.Result.Created}.");
    /// </code>
    /// </example>
    /// <param name="batch">The operations. After the call, each operation holds its own result.</param>
    /// <param name="cancellationToken">Cancels the request. Writes may still take effect.</param>
    /// <exception cref="DaprDynamoException">
    /// A write failed, or an entire HTTP request, after which no further one is sent. Each operation that failed has a
    /// <see cref="BatchOperation.Failure"/> with its own outcome, and the others keep their results.
    /// </exception>
    public Task BatchAsync(KeyBatch batch, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(batch);
        return Telemetry.ObserveAsync("Batch", key: null, SendAsync, batch.Count);

        async Task SendAsync()
        {
            await CreateSender(batch).SendAsync(batch.Operations, cancellationToken).ConfigureAwait(false);
            batch.ThrowIfWriteFailed();
        }
    }

    /// <summary>Sends each read or linearizable write of a batch as a single request. Each operation then holds its result.</summary>
    internal Task SendIndividuallyAsync(KeyBatch batch, CancellationToken cancellationToken) =>
        CreateSender(batch).SendIndividuallyAsync(batch.Operations, cancellationToken);

    /// <summary>Lets this client write every value that a key can hold. It is for callers that store or copy Dapr's state.</summary>
    /// <returns>This client.</returns>
    internal DaprDynamoClient ExtendLimits()
    {
        _keyConnection.Sender.ExtendsLimits = true;
        return this;
    }

    private BatchSender CreateSender(KeyBatch batch) => new(_keyConnection, Json, _time)
    {
        RetriesRejectedOperations = batch.RetriesRejectedOperations,
        Deadline = batch.Deadline,
    };
}
