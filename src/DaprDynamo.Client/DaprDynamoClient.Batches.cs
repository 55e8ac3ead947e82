namespace DaprDynamo.Client;

/// <content>Many operations in one request.</content>
public sealed partial class DaprDynamoClient
{
    /// <summary>
    /// Sends many operations at once, which costs a small part of what their own requests would. Each is carried out by itself, and one that fails
    /// fails alone: its <see cref="BatchOperation{T}.Result"/> throws what its own request would have thrown. A batch larger than the store takes is
    /// sent in several requests, one after the other.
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
    /// <param name="batch">The operations. They hold their results afterwards.</param>
    /// <param name="cancellationToken">Cancels the wait; writes may still take effect.</param>
    /// <exception cref="DaprDynamoException">
    /// A request as a whole failed: its operations have a <see cref="BatchOperation.Failure"/>, and later ones are not sent. The
    /// exception's <see cref="DaprDynamoException.Outcome"/> covers that request only; operations of earlier requests keep their results.
    /// </exception>
    public Task BatchAsync(KeyBatch batch, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(batch);
        return new BatchSender(_store, Json, _time).SendAsync(batch.Operations, cancellationToken);
    }
}
