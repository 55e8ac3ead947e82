using System.Net;
using System.Text.Json;
using DaprDynamo.Client;
using DaprDynamo.Cluster.Diagnostics;
using DaprDynamo.Cluster.Messages;
using DaprDynamo.TestKit.InProcess;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace DaprDynamo.HostTests.Node.PublicApi;

/// <summary>
/// Tests TTL renewal with <c>ttl=/pointer</c>, which first reads the TTL from the value and then extends the expiry. The key can change
/// between these two steps.
/// </summary>
public sealed class PointerRenewalTests : IAsyncLifetime
{
    private const string Key = "lease";

    private readonly ReadHook _hook = new();
    private TestNode _node = null!;
    private DaprDynamoClient _client = null!;
    private string _etag = "";

    public async ValueTask InitializeAsync()
    {
        _node = await TestNode.StartAsync(configure: services => services.AddSingleton<IOperationObserver>(_hook));
        _client = new(_node.Http, LongTimeouts.Client with { BaseAddress = _node.Address });
        _etag = (await WriteAsync()).ETag!;
    }

    public async ValueTask DisposeAsync() => await _node.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Conditional_TTL_renewal_gets_404_when_the_key_is_deleted_concurrently(bool isInBatch)
    {
        _hook.AfterNextRead = () => _client.TryDeleteAsync(Key, _etag);

        Assert.Equal(HttpStatusCode.NotFound, await RenewAsync(isInBatch));
        Assert.False((await _client.GetAsync<JsonElement>(Key, ReadConsistency.Strong)).Exists);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Conditional_renewal_does_not_extend_a_concurrently_written_value(bool isInBatch)
    {
        Versioned<JsonElement>? rival = null;
        _hook.AfterNextRead = async () => rival = await WriteAsync();

        Assert.Equal(HttpStatusCode.PreconditionFailed, await RenewAsync(isInBatch));
        Assert.NotNull(rival?.ExpiresAt);
        Assert.Equal(rival.ExpiresAt, (await _client.GetAsync<JsonElement>(Key, ReadConsistency.Strong)).ExpiresAt);
    }

    private Task<Versioned<JsonElement>> WriteAsync() =>
        _client.OverwriteAsync(Key, JsonSerializer.SerializeToElement(new { seconds = 86_400 }), ttl: TimeSpan.FromHours(1));

    private async Task<HttpStatusCode> RenewAsync(bool isInBatch)
    {
        if (isInBatch)
        {
            var operation = new { get = Key, ttl = "/seconds", ifMatch = _etag };
            using var batch = await _node.Http.PostAsJsonAsync("/v1", new { operations = new[] { operation } });
            var body = await batch.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonElement>();
            return (HttpStatusCode)body.GetProperty("results")[0].GetProperty("status").GetInt32();
        }

        using var request = new HttpRequestMessage(HttpMethod.Get, $"/v1/{Key}?ttl=/seconds") { Headers = { { "If-Match", _etag } } };
        using var response = await _node.Http.SendAsync(request);
        return response.StatusCode;
    }

    /// <summary>Delays the result of the next read until an action has completed.</summary>
    private sealed class ReadHook : IOperationObserver
    {
        internal Func<Task>? AfterNextRead { get; set; }

        public bool ShouldRecordCalls() => false;

        public void OnCompleted(OperationTrace trace)
        {
            if (trace.Operation is ReadKey && AfterNextRead is { } action)
            {
                AfterNextRead = null;
                action().GetAwaiter().GetResult();
            }
        }
    }
}
