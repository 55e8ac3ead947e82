using System.Linq.Expressions;
using DaprDynamo.Client.Filters;
using DaprDynamo.Client.Keys;

namespace DaprDynamo.Client;

/// <content>Finding and counting keys by their values.</content>
public sealed partial class DaprDynamoClient
{
    /// <summary>
    /// Lists the keys of a range that have a matching value, like <see cref="ListRangeAsync{T}"/>. The nodes evaluate the predicate. A key
    /// with siblings matches if any of them does.
    /// </summary>
    /// <example>
    /// <code>
    /// await foreach (var (key, cart) in client.FindAsync&lt;Cart&gt;(new KeyRange("carts/"), c => c.Items > 10))
    /// {
    ///     Console.WriteLine($"{key} has {cart.Value.Items} items");
    /// }
    /// </code>
    /// </example>
    /// <param name="range">The keys to search.</param>
    /// <param name="predicate">
    /// Compares members with constants or captured variables. It may use <c>&amp;&amp;</c>, <c>||</c> and <c>!</c>, and <c>Any</c>,
    /// <c>All</c> and <c>Contains</c> of a collection.
    /// </param>
    /// <param name="options">The direction, limit, position and consistency; null for the defaults.</param>
    /// <param name="cancellationToken">Cancels the listing.</param>
    /// <exception cref="NotSupportedException">No filter selects the same values. Nothing was sent.</exception>
    /// <exception cref="ArgumentException">The range or an option is invalid, or the filter would be longer than 4 KiB.</exception>
    /// <exception cref="DaprDynamoException">A request failed.</exception>
    public IAsyncEnumerable<KeyValuePair<string, Versioned<T>>> FindAsync<T>(
        KeyRange range, Expression<Func<T, bool>> predicate, ListOptions? options = null, CancellationToken cancellationToken = default) =>
        ListRangeAsync<T>(range, WithFilter(options, predicate), cancellationToken);

    /// <summary>
    /// Reads one page of the keys that have a matching value. For the next page, set <see cref="ListOptions.After"/> to
    /// <see cref="RangePage{T}.Next"/>.
    /// </summary>
    /// <inheritdoc cref="FindAsync" path="/param|/exception"/>
    public Task<RangePage<KeyValuePair<string, Versioned<T>>>> FindPageAsync<T>(
        KeyRange range, Expression<Func<T, bool>> predicate, ListOptions? options = null, CancellationToken cancellationToken = default) =>
        ListRangePageAsync<T>(range, WithFilter(options, predicate), cancellationToken);

    /// <summary>Counts the keys that <see cref="FindAsync"/> would list, without transferring them. It takes no limit.</summary>
    /// <inheritdoc cref="FindAsync" path="/param|/exception"/>
    public Task<long> CountAsync<T>(
        KeyRange range, Expression<Func<T, bool>> predicate, ListOptions? options = null, CancellationToken cancellationToken = default) =>
        CountAsync(range, WithFilter(options, predicate), cancellationToken);

    /// <summary>Counts the keys of a range that have a value, without transferring them. Like a list, it is not a snapshot.</summary>
    /// <param name="range">The keys to count.</param>
    /// <param name="options">The filter, position and consistency; null for the defaults. It must have no limit.</param>
    /// <param name="cancellationToken">Cancels the count.</param>
    /// <exception cref="ArgumentException">The range or an option is invalid.</exception>
    /// <exception cref="DaprDynamoException">A request failed.</exception>
    public Task<long> CountAsync(KeyRange range, ListOptions? options = null, CancellationToken cancellationToken = default) =>
        options?.Limit is null
            ? new RangeReader(_keyConnection, range, options).CountAsync(cancellationToken)
            : throw new ArgumentException("A count takes no Limit.", nameof(options));

    private ListOptions WithFilter(ListOptions? options, LambdaExpression predicate) => options?.Filter is null
        ? (options ?? ListOptions.Default) with { Filter = FilterTranslator.Translate(predicate, ValueJson.For(Json)) }
        : throw new ArgumentException("Pass either a predicate or a Filter.", nameof(options));
}
