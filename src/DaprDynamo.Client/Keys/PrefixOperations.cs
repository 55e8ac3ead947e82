using System.Globalization;
using System.Text.Json;
using DaprDynamo.Contracts.PublicApi;

namespace DaprDynamo.Client.Keys;

/// <summary>Reads single pages for backups and tools, and deletes ranges. <see cref="RangeReader"/> lists them.</summary>
/// <param name="store">The connection to the store.</param>
internal sealed class PrefixOperations(KeyConnection store)
{
    /// <summary>Reads one page of keys with their values and each value's expiry.</summary>
    internal async Task<KeyEntryPage<T>> ReadEntryPageAsync<T>(
        string prefix, string after, int limit, bool readsAllReplicas, string filter, JsonSerializerOptions json,
        CancellationToken cancellationToken)
    {
        var request = CreateListRequest(
            new(prefix),
            after,
            (KeyApi.LimitParameter, limit.ToString(CultureInfo.InvariantCulture)),
            (KeyApi.ValuesParameter, "true"),
            (KeyApi.FilterParameter, filter),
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

    /// <summary>Reads one page of keys, each of which has its size in <see cref="KeyPageResponse{TKey}.Sizes"/>.</summary>
    internal async Task<KeyNamePageResponse> ReadSizePageAsync(string prefix, string after, int limit, CancellationToken cancellationToken)
    {
        var request = CreateListRequest(
            new(prefix), after, (KeyApi.LimitParameter, limit.ToString(CultureInfo.InvariantCulture)), (KeyApi.SizesParameter, "true"));
        using var response = await store.SendIdempotentAsync(request, cancellationToken).ConfigureAwait(false);
        var page = response.ReadBody(ApiJson.Context.KeyNamePageResponse);
        return page.Sizes?.Count == page.Keys.Count ? page : throw response.ToException();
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

    /// <summary>Deletes the keys of a range or, in a dry run, only counts them. A null quorum is the cluster's default.</summary>
    /// <returns>The number of keys.</returns>
    internal Task<long> DeleteAsync(KeyRange range, int? quorum, bool isDryRun, CancellationToken cancellationToken) =>
        DeleteAsync(range, quorum, isDryRun, request => store.SendAtMostOnceAsync(request, cancellationToken), onProgress: null);

    /// <summary>
    /// Deletes or counts the keys of a range, and lets the caller send the request for each page. After each page,
    /// <paramref name="onProgress"/> receives the number of keys so far.
    /// </summary>
    internal static async Task<long> DeleteAsync(
        KeyRange range, int? quorum, bool isDryRun, Func<KeyRequest, Task<KeyResponse>> send, Action<long>? onProgress)
    {
        KeyRange.Validate(range);
        var count = 0L;
        for (string? next = ""; next is not null;)
        {
            var request = CreateRangeRequest(
                HttpMethod.Delete,
                range,
                next,
                (KeyApi.QuorumParameter, quorum?.ToString(CultureInfo.InvariantCulture) ?? ""),
                (KeyApi.DryRunParameter, isDryRun ? "true" : ""));
            try
            {
                using var response = await send(request with { IsReadOnlyDespiteMethod = isDryRun, DeletedPrefix = range.Prefix })
                    .ConfigureAwait(false);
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

    /// <summary>Creates the request for a page. It declines the watch position, which would wait for every member.</summary>
    internal static KeyRequest CreateListRequest(KeyRange range, string after, params ReadOnlySpan<(string Name, string Value)> options) =>
        CreateRangeRequest(HttpMethod.Get, range, after, [.. options, (KeyApi.ChangesFromParameter, "false")]);

    private static KeyRequest CreateRangeRequest(
        HttpMethod method, KeyRange range, string after, params ReadOnlySpan<(string Name, string Value)> options) => CreateRequest(
        method,
        KeyApi.Path,
        [
            (KeyApi.PrefixParameter, range.Prefix), (KeyApi.StartParameter, range.Start ?? ""), (KeyApi.EndParameter, range.End ?? ""),
            (KeyApi.AfterParameter, after), .. options,
        ]);

    /// <summary>Query parameters with an empty value are omitted.</summary>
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
}
