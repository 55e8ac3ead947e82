using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>Lists a range, requesting one page after another.</summary>
internal sealed class RangeReader
{
    // A listing with values has smaller pages, because the caller gets the first entry only after the node has read the whole page.
    private const int ValuesPerPage = 100;

    private readonly KeyConnection _store;
    private readonly KeyRange _range;
    private readonly ListOptions _options;

    /// <exception cref="ArgumentException">The range or an option is invalid.</exception>
    internal RangeReader(KeyConnection store, KeyRange range, ListOptions? options)
    {
        KeyRange.Validate(range);
        (_store, _range, _options) = (store, range, options ?? ListOptions.Default);
        ListOptions.Validate(_options);
    }

    private int PageLimit => _options.Limit ?? KeyApi.PageLimitDefault;

    internal IAsyncEnumerable<string> ReadKeysAsync(CancellationToken cancellationToken) =>
        ReadAsync(NamesOf, _options.Limit, static (_, page) => page.Keys, delimiter: "", cancellationToken);

    internal IAsyncEnumerable<KeyValuePair<string, Versioned<T>>> ReadValuesAsync<T>(
        JsonSerializerOptions json, CancellationToken cancellationToken) => ReadAsync(
        EntriesOf, _options.Limit, (response, page) => page.Keys.Select(entry => ToPair<T>(response, entry, json)), delimiter: "",
        cancellationToken);

    internal IAsyncEnumerable<FolderEntry> ReadFolderAsync(string delimiter, CancellationToken cancellationToken) =>
        ReadAsync(NamesOf, _options.Limit, FolderEntriesOf, delimiter, cancellationToken);

    internal Task<RangePage<string>> ReadKeyPageAsync(CancellationToken cancellationToken) =>
        FillPageAsync(NamesOf, static (_, key) => key, static key => key, cancellationToken);

    internal Task<RangePage<KeyValuePair<string, Versioned<T>>>> ReadValuePageAsync<T>(
        JsonSerializerOptions json, CancellationToken cancellationToken) =>
        FillPageAsync(EntriesOf, (response, entry) => ToPair<T>(response, entry, json), static pair => pair.Key, cancellationToken);

    /// <summary>Reads the values after a key with one request, and does not deserialize them. The page can be short or empty.</summary>
    internal async Task<RangePage<(string Key, Versioned<RawJson> Current)>> ReadRawPageAsync(
        string after, CancellationToken cancellationToken)
    {
        using var response = await SendForValuesAsync(after, ValuesPerPage, cancellationToken).ConfigureAwait(false);
        var page = EntriesOf(response);
        return new([.. page.Keys.Select(entry => (entry.Key, response.ReadRawEntry(entry)))], page.Next);
    }

    internal async Task<long> CountAsync(CancellationToken cancellationToken)
    {
        var count = 0L;
        for (var next = _options.After ?? ""; next is not null;)
        {
            using var response = await SendAsync(CreateRequest(next, (KeyApi.CountParameter, "true")), cancellationToken)
                .ConfigureAwait(false);
            var page = NamesOf(response);
            count += page.Count ?? throw new DaprDynamoException("The node's response has no count.");
            next = page.Next;
        }

        return count;
    }

    /// <summary>Sends one request, and returns the node's page with values. It can be empty although more keys follow.</summary>
    internal async Task<KeyPageResponse<KeyEntryResponse>> ReadResponseAsync(CancellationToken cancellationToken)
    {
        using var response = await SendForValuesAsync(_options.After ?? "", PageLimit, cancellationToken).ConfigureAwait(false);
        return EntriesOf(response);
    }

    private Task<KeyResponse> SendForValuesAsync(string after, int limit, CancellationToken cancellationToken) => SendAsync(
        CreateRequest(after, (KeyApi.LimitParameter, limit.ToString(CultureInfo.InvariantCulture)), (KeyApi.ValuesParameter, "true")),
        cancellationToken);

    private static KeyPageResponse<string> NamesOf(KeyResponse response) => response.ReadBody(ApiJson.Context.KeyNamePageResponse);

    private static KeyPageResponse<KeyEntryResponse> EntriesOf(KeyResponse response) =>
        response.ReadBody(ApiJson.Context.KeyEntryPageResponse);

    private static KeyValuePair<string, Versioned<T>> ToPair<T>(KeyResponse response, KeyEntryResponse entry, JsonSerializerOptions json) =>
        KeyValuePair.Create(entry.Key, response.ReadEntry<T>(entry, json));

    private static IEnumerable<FolderEntry> FolderEntriesOf(KeyResponse response, KeyPageResponse<string> page) =>
        page.Keys.Select(static key => new FolderEntry(key, IsFolder: false))
            .Concat((page.Prefixes ?? throw response.ToException()).Select(static folder => new FolderEntry(folder, IsFolder: true)))
            .OrderBy(static entry => entry.Name, KeyOrder.Instance);

    /// <summary>
    /// Reads one key more than the page has, so that a next page is offered only if it has a key. That key's value is not deserialized,
    /// because a failure would belong to the next page.
    /// </summary>
    private async Task<RangePage<TItem>> FillPageAsync<TKey, TItem>(
        Func<KeyResponse, KeyPageResponse<TKey>> parse, Func<KeyResponse, TKey, TItem> toItem, Func<TItem, string> keyOf,
        CancellationToken cancellationToken)
    {
        var items = new List<TItem>();
        var keys = ReadAsync(
            parse, PageLimit + 1L, static (response, page) => page.Keys.Select(key => (response, key)), delimiter: "", cancellationToken);
        await foreach (var (response, key) in keys.ConfigureAwait(false))
        {
            if (items.Count == PageLimit)
            {
                return new(items, keyOf(items[^1]));
            }

            items.Add(toItem(response, key));
        }

        return new(items, Next: null);
    }

    /// <summary>Enumerates the items of all pages, up to the limit if there is one. An empty delimiter lists every key.</summary>
    private async IAsyncEnumerable<TItem> ReadAsync<TKey, TItem>(
        Func<KeyResponse, KeyPageResponse<TKey>> parse, long? limit, Func<KeyResponse, KeyPageResponse<TKey>, IEnumerable<TItem>> itemsOf,
        string delimiter, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var withValues = typeof(TKey) == typeof(KeyEntryResponse);
        var pageSize = withValues && limit is null ? ValuesPerPage : KeyApi.MaxPageLimit;
        var remaining = limit ?? long.MaxValue;
        for (var next = _options.After ?? ""; next is not null && remaining > 0;)
        {
            var request = CreateRequest(
                next,
                (KeyApi.LimitParameter, Math.Min(remaining, pageSize).ToString(CultureInfo.InvariantCulture)),
                (KeyApi.ValuesParameter, withValues ? "true" : ""),
                (KeyApi.DelimiterParameter, delimiter));
            using var response = await SendAsync(request, cancellationToken).ConfigureAwait(false);
            var page = parse(response);
            foreach (var item in itemsOf(response, page))
            {
                remaining--;
                yield return item;
            }

            next = page.Next;
        }
    }

    private KeyRequest CreateRequest(string after, params ReadOnlySpan<(string Name, string Value)> parameters) =>
        PrefixOperations.CreateListRequest(
            _range,
            after,
            [
                .. parameters,
                (KeyApi.FilterParameter, _options.Filter ?? ""),
                (KeyApi.ReverseParameter, _options.IsReversed ? "true" : ""),
                (KeyApi.ConsistencyParameter, _options.Consistency == ReadConsistency.Strong ? KeyApi.StrongConsistency : ""),
            ]);

    /// <summary>Reads one page as a call of its own, because a span of the whole enumeration would include the caller's work.</summary>
    private Task<KeyResponse> SendAsync(KeyRequest request, CancellationToken cancellationToken) =>
        _store.Telemetry.ObserveAsync("List", _range.Prefix, async () =>
        {
            var response = await _store.SendIdempotentAsync(request, cancellationToken).ConfigureAwait(false);
            return response.ThrowUnless(response.Status == HttpStatusCode.OK);
        });
}
