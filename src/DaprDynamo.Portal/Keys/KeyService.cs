using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Portal.Configuration;
using DaprDynamo.Portal.Proxy;

namespace DaprDynamo.Portal.Keys;

/// <summary>
/// Reads and writes keys for the pages through the store's public API, with the failover of the proxy. Everything ends with the answer or
/// a <see cref="DaprDynamoException"/>.
/// </summary>
/// <param name="nodes">Sends to nodes; it outlives this.</param>
/// <param name="options">The portal's settings.</param>
internal sealed class KeyService(FailoverHandler nodes, PortalOptions options)
{
    private readonly DaprDynamoClient _client = new(new HttpClient(nodes, disposeHandler: false) { Timeout = Timeout.InfiniteTimeSpan }, new DaprDynamoClientOptions
    {
        BaseAddress = FailoverHandler.AnyNode,
        BearerToken = options.ApiToken.Length > 0 ? options.ApiToken : null,
        TimeoutMs = (int)nodes.Timeout.TotalMilliseconds,
    });

    /// <summary>Reads a key.</summary>
    public Task<Versioned<JsonElement>> GetAsync(string key, int? quorum, CancellationToken cancellationToken) =>
        TryAsync(() => _client.GetAsync<JsonElement>(key, quorum, cancellationToken));

    /// <summary>Writes a key's first value; false when it has one already.</summary>
    public async Task<bool> CreateAsync(string key, JsonElement value, int? quorum) =>
        (await TryAsync(() => _client.CreateAsync(key, value, quorum, CancellationToken.None))).Created;

    /// <summary>Writes a value in place of what was read with the clock; what others wrote meanwhile stays beside it.</summary>
    public Task PutAsync(string key, JsonElement value, string clock, int? quorum) =>
        TryAsync(() => _client.PutAsync(key, value, clock, quorum, CancellationToken.None));

    /// <summary>Deletes what was read with the clock, or without one whatever is there; false when nothing was there.</summary>
    public Task<bool> DeleteAsync(string key, string? clock, int? quorum) =>
        TryAsync(() => _client.DeleteAsync(key, clock, quorum, CancellationToken.None));

    /// <summary>Writes a key's first value if it has none, of several writers for one only.</summary>
    public Task<CreateResult<JsonElement>> TryCreateAsync(string key, JsonElement value) =>
        TryAsync(() => _client.TryCreateAsync(key, value));

    /// <summary>Writes a value if the key still holds what was read.</summary>
    public Task<ReplaceResult<JsonElement>> TryReplaceAsync(string key, JsonElement value, Versioned<JsonElement> read) =>
        TryAsync(() => _client.TryReplaceAsync(key, value, TagOf(read)));

    /// <summary>Deletes a key if it still holds what was read.</summary>
    public Task<bool> TryDeleteAsync(string key, Versioned<JsonElement> read) => TryAsync(() => _client.TryDeleteAsync(key, TagOf(read)));

    private static string TagOf(Versioned<JsonElement> read) =>
        read.ETag ?? throw new DaprDynamoException(
            "The nodes run an older release that does not support conditional writes. To edit keys in the portal, upgrade the nodes.");

    private static async Task<T> TryAsync<T>(Func<Task<T>> ask)
    {
        try
        {
            return await ask();
        }
        catch (ArgumentException nonsense)
        {
            throw new DaprDynamoException(nonsense.Message.Split(" (Parameter", 2)[0], cause: nonsense);
        }
    }
}
