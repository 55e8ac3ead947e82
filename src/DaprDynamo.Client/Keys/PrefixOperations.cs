using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>Lists and deletes keys by prefix, requesting one page after another.</summary>
/// <param name="store">The connection to the store.</param>
internal sealed class PrefixOperations(KeyConnection store)
{
    private const int KeysPerPage = KeyApi.MaxPageLimit;

    // The page size of a listing with values. It is smaller than for keys alone, because the caller gets the first entry only after the
    // node has read the whole page.
    private const int ValuesPerPage = 100;

    internal async IAsyncEnumerable<string> ReadKeysAsync(
        string prefix, string after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (string? next = after; next is not null;)
        {
            using var response = await ReadPageAsync(prefix, next, delimiter: "", withValues: false, cancellationToken)
                .ConfigureAwait(false);
            var page = response.ReadBody(ApiJson.Context.KeyNamePageResponse);
            foreach (var key in page.Keys)
            {
                yield return key;
            }

            next = page.Next;
        }
    }

    internal async IAsyncEnumerable<FolderEntry> ReadFolderAsync(
        string prefix, string delimiter, string after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (string? next = after; next is not null;)
        {
            using var response = await ReadPageAsync(prefix, next, delimiter, withValues: false, cancellationToken).ConfigureAwait(false);
            var page = response.ReadBody(ApiJson.Context.KeyNamePageResponse);
            var folders = page.Prefixes ?? throw new DaprDynamoException("Listing folders needs nodes of release 0.4.0 or later.")
            {
                ProblemType = ProblemTypes.NotSupportedYet,
                Outcome = OperationOutcome.NotApplied,
            };
            var entries = page.Keys.Select(static key => new FolderEntry(key, IsFolder: false))
                .Concat(folders.Select(static folder => new FolderEntry(folder, IsFolder: true)));
            foreach (var entry in entries.OrderBy(static entry => entry.Name, KeyOrder.Instance))
            {
                yield return entry;
            }

            next = page.Next;
        }
    }

    internal async IAsyncEnumerable<KeyValuePair<string, Versioned<T>>> ReadValuesAsync<T>(
        string prefix, string after, JsonSerializerOptions json, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (string? next = after; next is not null;)
        {
            using var response = await ReadPageAsync(prefix, next, delimiter: "", withValues: true, cancellationToken)
                .ConfigureAwait(false);
            var page = response.ReadBody(ApiJson.Context.KeyEntryPageResponse);
            foreach (var entry in page.Keys)
            {
                yield return KeyValuePair.Create(entry.Key, response.ReadEntry<T>(entry, json));
            }

            next = page.Next;
        }
    }

    /// <summary>Reads one page of keys with their values and each value's expiry.</summary>
    internal async Task<KeyEntryPage<T>> ReadEntryPageAsync<T>(
        string prefix, string after, int limit, bool readsAllReplicas, JsonSerializerOptions json, CancellationToken cancellationToken)
    {
        var request = CreateRequest(
            HttpMethod.Get,
            (KeyApi.PrefixParameter, prefix),
            (KeyApi.AfterParameter, after),
            (KeyApi.LimitParameter, limit.ToString(CultureInfo.InvariantCulture)),
            (KeyApi.ValuesParameter, "true"),
            (KeyApi.AllReplicasParameter, readsAllReplicas ? "true" : ""));
        using var response = await store.SendIdempotentAsync(request, cancellationToken).ConfigureAwait(false);
        var page = response.ReadBody(ApiJson.Context.KeyEntryPageResponse);
        return new([.. page.Keys.Select(ToEntry)], page.Next, page.Coverage);

        KeyEntry<T> ToEntry(KeyEntryResponse entry)
        {
            var values = response.ReadEntry<T>(entry, json).Siblings;
            var expiries = ExpiriesOf(entry);
            return new(entry.Key, [.. values.Zip(expiries, static (value, expiry) => new SiblingValue<T>(value, expiry))]);
        }
    }

    /// <summary>Returns when each value expires. Without a list of expiries, the key's expiry applies to every value.</summary>
    internal static IEnumerable<DateTimeOffset?> ExpiriesOf(KeyEntryResponse entry)
    {
        var count = entry.Value?.Count ?? 0;
        return entry.Expiries?.Count == count ? entry.Expiries : Enumerable.Repeat(entry.ExpiresAt, count);
    }

    /// <summary>
    /// Reads one page of keys, each of which has its size in <see cref="KeyPageResponse{TKey}.Sizes"/>. A node of release 0.4.0 ignores the
    /// request for sizes, so the page is then read again with its values.
    /// </summary>
    internal async Task<KeyNamePageResponse> ReadSizePageAsync(string prefix, string after, int limit, CancellationToken cancellationToken)
    {
        using var ofSizes = await SendAsync(KeyApi.SizesParameter).ConfigureAwait(false);
        var page = ofSizes.ReadBody(ApiJson.Context.KeyNamePageResponse);
        if (page.Sizes?.Count == page.Keys.Count)
        {
            return page;
        }

        using var ofValues = await SendAsync(KeyApi.ValuesParameter).ConfigureAwait(false);
        var entries = ofValues.ReadBody(ApiJson.Context.KeyEntryPageResponse);
        return page with
        {
            Keys = [.. entries.Keys.Select(static entry => entry.Key)],
            Sizes = [.. entries.Keys.Select(static entry => entry.Value?.Sum(static value => (long)value.Utf8.Length) ?? 0)],
            Next = entries.Next,
        };

        Task<KeyResponse> SendAsync(string flag) => store.SendIdempotentAsync(
            CreateRequest(
                HttpMethod.Get,
                (KeyApi.PrefixParameter, prefix),
                (KeyApi.AfterParameter, after),
                (KeyApi.LimitParameter, limit.ToString(CultureInfo.InvariantCulture)),
                (flag, "true")),
            cancellationToken);
    }

    /// <summary>Runs one round of a consistent backup. It is never hedged, because two pauses would refuse each other.</summary>
    internal async Task<BackupChangesResponse> ReadBackupChangesAsync(
        string prefix, string from, string upTo, bool mayPause, CancellationToken cancellationToken)
    {
        var request = CreateRequest(
            HttpMethod.Post,
            KeyApi.BackupChangesPath,
            (KeyApi.PrefixParameter, prefix),
            (KeyApi.FromParameter, from),
            (KeyApi.UpToParameter, upTo),
            (KeyApi.PauseParameter, mayPause ? "true" : ""));
        using var response =
            await store.SendAtMostOnceAsync(request with { IsReadOnlyDespiteMethod = true }, cancellationToken).ConfigureAwait(false);
        return response.ReadBody(ApiJson.Context.BackupChangesResponse);
    }

    /// <summary>Deletes the keys with a prefix or, in a dry run, only counts them. A null quorum is the cluster's default.</summary>
    /// <returns>The number of keys.</returns>
    internal Task<long> DeleteAsync(string prefix, int? quorum, bool isDryRun, CancellationToken cancellationToken) =>
        DeleteAsync(prefix, quorum, isDryRun, request => store.SendAtMostOnceAsync(request, cancellationToken), onProgress: null);

    /// <summary>
    /// Deletes or counts the keys with a prefix, and lets the caller send the request for each page. After each page,
    /// <paramref name="onProgress"/> receives the number of keys so far.
    /// </summary>
    internal static async Task<long> DeleteAsync(
        string prefix, int? quorum, bool isDryRun, Func<KeyRequest, Task<KeyResponse>> send, Action<long>? onProgress)
    {
        var count = 0L;
        for (string? next = ""; next is not null;)
        {
            var request = CreateRequest(
                HttpMethod.Delete,
                (KeyApi.PrefixParameter, prefix),
                (KeyApi.AfterParameter, next),
                (KeyApi.QuorumParameter, quorum?.ToString(CultureInfo.InvariantCulture) ?? ""),
                (KeyApi.DryRunParameter, isDryRun ? "true" : ""));
            try
            {
                using var response = await send(request with { IsReadOnlyDespiteMethod = isDryRun }).ConfigureAwait(false);
                var page = response.ReadBody(ApiJson.Context.PrefixDeleteResponse);
                count += page.Count;
                next = page.Next;
                onProgress?.Invoke(count);
            }
            catch (DaprDynamoException failure) when (count > 0 && !isDryRun)
            {
                failure.SetOutcome(OperationOutcome.Unknown);
                failure.SetMessage($"{count} keys were deleted, then the request for the remaining keys failed: {failure.Message}");
                throw;
            }
        }

        return count;
    }

    /// <summary>Creates a request that lists or deletes keys by prefix. Query parameters with an empty value are omitted.</summary>
    private static KeyRequest CreateRequest(HttpMethod method, params ReadOnlySpan<(string Name, string Value)> parameters) =>
        CreateRequest(method, KeyApi.Path, parameters);

    private static KeyRequest CreateRequest(HttpMethod method, string path, params ReadOnlySpan<(string Name, string Value)> parameters)
    {
        var query = new List<string>();
        foreach (var (name, value) in parameters)
        {
            if (value.Length > 0)
            {
                query.Add($"{name}={Uri.EscapeDataString(value)}");
            }
        }

        return new KeyRequest(method, "", Quorum: null) { MultiKeyPathAndQuery = $"{path}?{string.Join('&', query)}" };
    }

    /// <summary>Reads one page as a call of its own, because a span of the whole enumeration would include the caller's work.</summary>
    private Task<KeyResponse> ReadPageAsync(
        string prefix, string after, string delimiter, bool withValues, CancellationToken cancellationToken)
    {
        var request = CreateRequest(
            HttpMethod.Get,
            (KeyApi.PrefixParameter, prefix),
            (KeyApi.AfterParameter, after),
            (KeyApi.LimitParameter, (withValues ? ValuesPerPage : KeysPerPage).ToString(CultureInfo.InvariantCulture)),
            (KeyApi.ValuesParameter, withValues ? "true" : ""),
            (KeyApi.DelimiterParameter, delimiter));
        return store.Telemetry.ObserveAsync("List", prefix, async () =>
        {
            var response = await store.SendIdempotentAsync(request, cancellationToken).ConfigureAwait(false);
            if (response.Status == HttpStatusCode.OK)
            {
                return response;
            }

            using (response)
            {
                throw response.ToException();
            }
        });
    }
}
