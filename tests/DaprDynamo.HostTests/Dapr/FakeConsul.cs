using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace DaprDynamo.HostTests.Dapr;

/// <summary>An in-process fake of the one Consul endpoint that sidecars use for name resolution.</summary>
internal sealed class FakeConsul : IAsyncDisposable
{
    private readonly WebApplication _host;
    private readonly ConcurrentDictionary<string, Uri> _registered = new(StringComparer.Ordinal);

    private FakeConsul()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _host = builder.Build();
        _host.MapGet("/v1/health/service/{appId}", (string appId) => Results.Text(
            _registered.TryGetValue(appId, out var sidecar)
                ? $$$$"""[{"Service":{"Address":"{{{{sidecar.Host}}}}","Meta":{"DAPR_PORT":"{{{{sidecar.Port}}}}"}}}]"""
                : "[]",
            "application/json"));
    }

    internal Uri Address => new(_host.Urls.First());

    internal static async Task<FakeConsul> StartAsync()
    {
        var consul = new FakeConsul();
        await consul._host.StartAsync();
        return consul;
    }

    /// <summary>Makes an app ID resolve to the internal address of the app's sidecar.</summary>
    internal void Register(string appId, Uri sidecar) => _registered[appId] = sidecar;

    /// <summary>Removes all registrations.</summary>
    internal void Clear() => _registered.Clear();

    public ValueTask DisposeAsync() => _host.DisposeAsync();
}
