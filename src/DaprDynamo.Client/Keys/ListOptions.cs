using System.Text;
using DaprDynamo.Client.Keys;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client;

/// <summary>How to list a <see cref="KeyRange"/>.</summary>
public sealed record ListOptions
{
    /// <summary>Whether to list the keys in descending order. That does not swap the range's bounds.</summary>
    public bool IsReversed { get; init; }

    /// <summary>The maximum number of keys, 1 or more. If it is null, an enumeration has no limit, and a page has 100 keys.</summary>
    public int? Limit { get; init; }

    /// <summary>
    /// The key after which the list continues in its direction, such as the previous page's <see cref="RangePage{T}.Next"/>; null or empty
    /// to start with the first key. It can only narrow the range, so it may come from a browser.
    /// </summary>
    public string? After { get; init; }

    /// <summary>
    /// With <see cref="ReadConsistency.Strong"/>, the list reflects every linearizable write that completed before it. It is still not a
    /// snapshot.
    /// </summary>
    public ReadConsistency Consistency { get; init; }

    /// <summary>
    /// A filter expression of JSONPath that a key's value must match, such as <c>@.site == 'berlin'</c>; null for all keys. Do not build it
    /// from a user's text. <see cref="DaprDynamoClient.FindAsync"/> does that safely.
    /// </summary>
    public string? Filter { get; init; }

    internal static ListOptions Default { get; } = new();

    /// <exception cref="ArgumentException">An option is out of range, or <see cref="After"/> has an unpaired surrogate.</exception>
    internal static void Validate(ListOptions options)
    {
        KeyAddress.ValidateAndCountUtf8Bytes(options.After ?? "", nameof(options));
        if (options.Filter is { } filter && (filter.Length == 0 || Encoding.UTF8.GetByteCount(filter) > KeyApi.MaxFilterSizeBytes))
        {
            throw new ArgumentException("The filter must not be empty, or longer than 4 KiB.", nameof(options));
        }

        if (options.Limit < 1)
        {
            throw new ArgumentOutOfRangeException(nameof(options), options.Limit, "The Limit must be 1 or more.");
        }

        if (!Enum.IsDefined(options.Consistency))
        {
            throw new ArgumentOutOfRangeException(nameof(options), options.Consistency, "The Consistency must be Eventual or Strong.");
        }
    }
}

/// <summary>One page of a <see cref="KeyRange"/>.</summary>
/// <typeparam name="T">A key, or a key with its values.</typeparam>
/// <param name="Items">The items, in the order of the list. Only the last page can have fewer than the limit.</param>
/// <param name="Next">The <see cref="ListOptions.After"/> of the next page; null if no key followed this page.</param>
public sealed record RangePage<T>(IReadOnlyList<T> Items, string? Next);
