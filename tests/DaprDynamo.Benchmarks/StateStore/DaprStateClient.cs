using System.Net;
using System.Text;
using DaprDynamo.Benchmarks.Load;

namespace DaprDynamo.Benchmarks.StateStore;

/// <summary>A benchmark client that sets and gets its own keys through a sidecar's HTTP port, without ETags.</summary>
/// <param name="store">The URL of a state store, such as <c>http://127.0.0.1:3500/v1.0/state/statestore</c>.</param>
/// <param name="number">The client's number, from which its keys are derived.</param>
/// <param name="keys">The number of keys.</param>
/// <param name="value">The JSON of every value.</param>
internal sealed class DaprStateClient(Uri store, int number, int keys, string value) : IStoreClient
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseCookies = false, ActivityHeadersPropagator = null });
    private int _requests;

    public async Task CreateKeysAsync()
    {
        for (var key = 0; key < keys; key++)
        {
            var status = await PutAsync();
            if (status != (int)HttpStatusCode.NoContent)
            {
                throw new InvalidOperationException($"{store} rejected a write with status {status}.");
            }
        }
    }

    public async Task<int> PutAsync()
    {
        using var body = new StringContent($$"""[{"key":"{{NextKey()}}","value":{{value}}}]""", Encoding.UTF8, "application/json");
        using var response = await _http.PostAsync(store, body);
        return (int)response.StatusCode;
    }

    public async Task<int> GetAsync()
    {
        using var response = await _http.GetAsync(new Uri($"{store}/{NextKey()}"));
        return (int)(response.StatusCode == HttpStatusCode.NoContent ? HttpStatusCode.NotFound : response.StatusCode);
    }

    public void Dispose() => _http.Dispose();

    private string NextKey() => $"key-{number}-{_requests++ % keys}";
}
