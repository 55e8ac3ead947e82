using System.Net;
using System.Text.Json;
using Dapr;
using Dapr.Client;
using Grpc.Core;

namespace DaprDynamo.IntegrationTests.StateStore;

/// <summary>Dapr's state API for integer values. Writes return the HTTP status, or its equivalent for a gRPC code.</summary>
internal interface IStateApi
{
    const string Store = "statestore";

    /// <summary>Returns a key's value and ETag; null and an empty ETag if it has no value.</summary>
    Task<(int? Value, string ETag)> GetAsync(string key);

    Task<HttpStatusCode> SetAsync(string key, int value, string? etag = null, bool firstWrite = false, string? ttl = null);

    Task<HttpStatusCode> DeleteAsync(string key, string? etag = null);

    Task<HttpStatusCode> BulkSetAsync(params (string Key, int Value, string? ETag)[] items);

    Task<List<(int? Value, string ETag)>> BulkGetAsync(params string[] keys);
}

/// <summary>Calls a sidecar's HTTP port.</summary>
internal sealed class HttpStateApi(HttpClient http) : IStateApi
{
    private const string Path = $"/v1.0/state/{IStateApi.Store}";

    public async Task<(int? Value, string ETag)> GetAsync(string key)
    {
        using var response = await http.GetAsync($"{Path}/{key}");
        return response.EnsureSuccessStatusCode().StatusCode == HttpStatusCode.NoContent
            ? (null, "")
            : (await response.Content.ReadFromJsonAsync<int>(), response.Headers.NonValidated["ETag"].ToString());
    }

    public Task<HttpStatusCode> SetAsync(string key, int value, string? etag, bool firstWrite, string? ttl) => PostAsync(
        [new { key, value, etag, options = new { concurrency = firstWrite ? "first-write" : "" }, metadata = new { ttlInSeconds = ttl } }]);

    public async Task<HttpStatusCode> DeleteAsync(string key, string? etag)
    {
        using var request = new HttpRequestMessage(HttpMethod.Delete, $"{Path}/{key}");
        if (etag is not null)
        {
            request.Headers.TryAddWithoutValidation("If-Match", etag);
        }

        using var response = await http.SendAsync(request);
        return response.StatusCode;
    }

    public Task<HttpStatusCode> BulkSetAsync(params (string Key, int Value, string? ETag)[] items) =>
        PostAsync([.. items.Select(item => new { key = item.Key, value = item.Value, etag = item.ETag })]);

    public async Task<List<(int? Value, string ETag)>> BulkGetAsync(params string[] keys)
    {
        using var response = await http.PostAsJsonAsync($"{Path}/bulk", new { keys });
        var items = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<List<BulkItem>>();
        return items!.ConvertAll(item => (item.Data, item.ETag ?? ""));
    }

    private async Task<HttpStatusCode> PostAsync(object[] items)
    {
        using var response = await http.PostAsJsonAsync(Path, items);
        return response.StatusCode;
    }

    private sealed record BulkItem(int? Data, string? ETag);
}

/// <summary>Calls a sidecar's gRPC port with Dapr's .NET SDK.</summary>
internal sealed class SdkStateApi(DaprClient dapr) : IStateApi
{
    private const string Store = IStateApi.Store;

    public async Task<(int? Value, string ETag)> GetAsync(string key) => await dapr.GetStateAndETagAsync<int?>(Store, key);

    public Task<HttpStatusCode> SetAsync(string key, int value, string? etag, bool firstWrite, string? ttl)
    {
        var options = firstWrite ? new StateOptions { Concurrency = ConcurrencyMode.FirstWrite } : null;
        var metadata = ttl is null ? null : new Dictionary<string, string> { ["ttlInSeconds"] = ttl };
        return StatusOfAsync(etag is null
            ? dapr.SaveStateAsync(Store, key, value, options, metadata)
            : dapr.TrySaveStateAsync(Store, key, value, etag, options, metadata));
    }

    public Task<HttpStatusCode> DeleteAsync(string key, string? etag) =>
        StatusOfAsync(etag is null ? dapr.DeleteStateAsync(Store, key) : dapr.TryDeleteStateAsync(Store, key, etag));

    public Task<HttpStatusCode> BulkSetAsync(params (string Key, int Value, string? ETag)[] items) => StatusOfAsync(
        dapr.SaveBulkStateAsync<int>(Store, [.. items.Select(item => new SaveStateItem<int>(item.Key, item.Value, item.ETag ?? ""))]));

    public async Task<List<(int? Value, string ETag)>> BulkGetAsync(params string[] keys) =>
    [
        .. (await dapr.GetBulkStateAsync(Store, keys, parallelism: null))
            .Select(item => (item.Value.Length == 0 ? null : JsonSerializer.Deserialize<int?>(item.Value), item.ETag)),
    ];

    private static async Task<HttpStatusCode> StatusOfAsync(Task write)
    {
        try
        {
            await write;
            return write is Task<bool> conditional && !await conditional ? HttpStatusCode.Conflict : HttpStatusCode.NoContent;
        }
        catch (DaprException failure) when (failure.InnerException is RpcException error)
        {
            return error.StatusCode switch
            {
                StatusCode.Aborted => HttpStatusCode.Conflict,
                StatusCode.InvalidArgument => HttpStatusCode.BadRequest,
                StatusCode.Unavailable => HttpStatusCode.ServiceUnavailable,
                _ => HttpStatusCode.InternalServerError,
            };
        }
    }
}
